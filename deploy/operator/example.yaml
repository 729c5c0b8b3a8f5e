apiVersion: hyperbyte.io/v1alpha1
kind: HyperbyteCluster
metadata:
  name: metrics
spec:
  size: 3
  version: 0.10.0
  storage:
    size: 20Gi
