apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hyperbyte
spec:
  replicas: 3
  serviceName: hyperbyte-nodes
  # All at once: the first node bootstraps the cluster only after it has heard from the others.
  podManagementPolicy: Parallel
  # You restart the pods, see docs/start/kubernetes.md. A rolling update of parallel pods stops a second pod while one is down.
  updateStrategy:
    type: OnDelete
    # Kubernetes refuses to change the type of an existing StatefulSet while this has its default.
    rollingUpdate: null
  # A pod counts as available after it has been ready for this long.
  minReadySeconds: 15
  selector:
    matchLabels:
      app.kubernetes.io/name: hyperbyte
      app.kubernetes.io/instance: hyperbyte
  template:
    metadata:
      labels:
        app.kubernetes.io/name: hyperbyte
        app.kubernetes.io/instance: hyperbyte
    spec:
      # The variables HYPERBYTE_… that Kubernetes would add for the services are not options.
      enableServiceLinks: false
      automountServiceAccountToken: false
      # Stopping takes some seconds: the others get the last points, and rows go from memory to files.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: hyperbyte
              app.kubernetes.io/instance: hyperbyte
      containers:
        - name: hyperbyte
          image: hyperbyte
          args: [serve]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: HYPERBYTE_CLUSTER_BIND_ADDRESS
              value: ":9086"
            - name: HYPERBYTE_CLUSTER_ADVERTISE_ADDRESS
              value: $(POD_NAME).hyperbyte-nodes:9086
            # The first node in the list bootstraps the cluster. More nodes join with the same list.
            - name: HYPERBYTE_CLUSTER_JOIN
              value: hyperbyte-0.hyperbyte-nodes:9086,hyperbyte-1.hyperbyte-nodes:9086,hyperbyte-2.hyperbyte-nodes:9086
            - name: HYPERBYTE_CLUSTER_SECRET
              valueFrom:
                secretKeyRef:
                  name: hyperbyte-cluster-secret
                  key: token
            # The key exists only while the secret changes.
            - name: HYPERBYTE_CLUSTER_SECOND_SECRET
              valueFrom:
                secretKeyRef:
                  name: hyperbyte-cluster-secret
                  key: second-secret
                  optional: true
            - name: HYPERBYTE_HTTP_AUTH_ENABLED
              value: "true"
          ports:
            - name: http
              containerPort: 8086
            - name: cluster
              containerPort: 9086
          # A start replays the WAL, which may take minutes after a crash.
          startupProbe:
            httpGet:
              path: /ping
              port: http
            periodSeconds: 2
            failureThreshold: 1800
          # Ready: the node takes writes and is not behind. A node that is cut off from the others is not ready.
          readinessProbe:
            httpGet:
              path: /health/ready
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
          # Long enough for a node that has copied data: it closes its port, and starts with them.
          livenessProbe:
            httpGet:
              path: /ping
              port: http
            periodSeconds: 20
            timeoutSeconds: 10
            failureThreshold: 15
          # The server uses three quarters of the memory limit.
          resources:
            requests:
              cpu: 500m
              memory: 2Gi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/hyperbyte
            # For export, import and restore in the pod.
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
