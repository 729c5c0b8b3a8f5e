# A drain waits until the last evicted node is back.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hyperbyte
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: hyperbyte
      app.kubernetes.io/instance: hyperbyte
