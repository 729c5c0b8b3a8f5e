apiVersion: v1
kind: Namespace
metadata:
  name: hyperbyte-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: hyperbyte-operator
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: hyperbyte-operator
rules:
  - apiGroups: [hyperbyte.io]
    resources: [hyperbyteclusters]
    verbs: [get, list, watch]
  - apiGroups: [hyperbyte.io]
    resources: [hyperbyteclusters/status, hyperbyteclusters/finalizers]
    verbs: [patch, update]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, create, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, create, patch]
  - apiGroups: [""]
    resources: [services, configmaps]
    verbs: [get, create, patch]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list, patch, delete]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: hyperbyte-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: hyperbyte-operator
subjects:
  - kind: ServiceAccount
    name: hyperbyte-operator
    namespace: hyperbyte-system
