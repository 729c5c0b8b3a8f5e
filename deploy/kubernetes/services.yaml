# For clients: http://hyperbyte:8086. It has the nodes that take writes.
apiVersion: v1
kind: Service
metadata:
  name: hyperbyte
spec:
  selector:
    app.kubernetes.io/name: hyperbyte
    app.kubernetes.io/instance: hyperbyte
  ports:
    - name: http
      port: 8086
      targetPort: http
---
# Gives each node a name of its own, as hyperbyte-0.hyperbyte-nodes. It has all nodes, so queries can use it when none takes writes.
apiVersion: v1
kind: Service
metadata:
  name: hyperbyte-nodes
spec:
  clusterIP: None
  # Nodes have to find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: hyperbyte
    app.kubernetes.io/instance: hyperbyte
  ports:
    - name: http
      port: 8086
      targetPort: http
    - name: cluster
      port: 9086
      targetPort: cluster
