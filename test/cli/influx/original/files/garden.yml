apiVersion: influxdata.com/v2alpha1
kind: Label
metadata: { name: outdoor }
spec: { color: "#00ff00" }
---
apiVersion: influxdata.com/v2alpha1
kind: Task
metadata: { name: task-1 }
spec:
  name: means of "garden"
  description: one value a day
  every: 24h0m0s
  offset: 90s
  status: inactive
  query: |-
    // The first day of a month is 1.
    import "date"

    from(bucket: "garden") |> range(start: -1d) |> filter(fn: (r) => date.monthDay(t: r._time) > 1) |> mean()
---
apiVersion: influxdata.com/v2alpha1
kind: Bucket
metadata: { name: bucket-1 }
spec:
  name:
    envRef: { key: bucket, default: garden }
  description: soil and air
  retentionRules: [{ type: expire, everySeconds: 604800 }]
  associations: [{ kind: Label, name: outdoor }]
---
apiVersion: influxdata.com/v2alpha1
kind: Telegraf
metadata: { name: probes }
spec:
  config: |
    [[inputs.cpu]]
---
apiVersion: influxdata.com/v2alpha1
kind: Dashboard
metadata: { name: overview }
spec: { charts: [] }
---
apiVersion: influxdata.com/v2alpha1
kind: Variable
metadata: { name: bed }
spec: { type: constant, values: [north, south] }
