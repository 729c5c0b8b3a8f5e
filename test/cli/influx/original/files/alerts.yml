apiVersion: influxdata.com/v2alpha1
kind: Bucket
metadata: { name: watched }
---
apiVersion: influxdata.com/v2alpha1
kind: CheckDeadman
metadata: { name: silence }
spec:
  every: 1h
  level: CRIT
  query: 'from(bucket: "watched") |> range(start: -1h) |> filter(fn: (r) => r._field == "v")'
  staleTime: 10m
  timeSince: 90s
  statusMessageTemplate: no points
