apiVersion: influxdata.com/v2alpha1
kind: Bucket
metadata: { name: garden }
spec:
  retentionRules: [{ type: expire, everySeconds: 3600 }]
---
apiVersion: influxdata.com/v2alpha1
kind: Telegraf
metadata: { name: leftover }
spec: { config: "[[inputs.mem]]" }
---
apiVersion: influxdata.com/v2alpha1
kind: Task
metadata: { name: broken }
spec: { every: 1h, query: "from(bucket: " }
