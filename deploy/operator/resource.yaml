apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: hyperbyteclusters.hyperbyte.io
spec:
  group: hyperbyte.io
  scope: Namespaced
  names:
    kind: HyperbyteCluster
    listKind: HyperbyteClusterList
    plural: hyperbyteclusters
    singular: hyperbytecluster
    shortNames: [hbc]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.size
          statusReplicasPath: .status.size
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - { name: Size, type: integer, jsonPath: .spec.size }
        - { name: Nodes, type: integer, jsonPath: .status.ready }
        - { name: Version, type: string, jsonPath: .status.version }
        - { name: Available, type: string, jsonPath: '.status.conditions[?(@.type=="Available")].status' }
        - { name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status' }
        - { name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason' }
        - { name: Age, type: date, jsonPath: .metadata.creationTimestamp }
      schema:
        openAPIV3Schema:
          description: A HyperbyteDB cluster. Every node has all data.
          type: object
          required: [spec]
          x-kubernetes-validations:
            # Services have no dots in their names, and Kubernetes adds 11 characters for a label of at most 63.
            - rule: self.metadata.name.matches('^[a-z][a-z0-9-]{0,51}$')
              message: the name begins with a letter, and has at most 52 letters, digits and hyphens
          properties:
            spec:
              type: object
              required: [version, storage]
              x-kubernetes-validations:
                - rule: has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)
                  message: secretName cannot change; delete the resource and make it anew, its volumes stay
                - rule: has(self.storage.className) == has(oldSelf.storage.className)
                  message: className cannot change
              properties:
                size:
                  description: Number of nodes. With three, one may fail; with two, none.
                  type: integer
                  minimum: 1
                  maximum: 7
                  default: 3
                version:
                  description: Image tag. A change causes a rolling restart.
                  type: string
                  minLength: 1
                image:
                  description: Image without a tag. Default is that of the operator.
                  type: string
                  pattern: ^(.*/)?[^/:@]+$
                storage:
                  type: object
                  required: [size]
                  properties:
                    size:
                      description: Volume size of each node, such as 20Gi. It can grow when the storage class allows it.
                      type: string
                      pattern: ^[1-9][0-9]*(Mi|Gi|Ti)$
                    className:
                      description: Storage class of the volumes. It applies only when the cluster is created.
                      type: string
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: className cannot change
                secretName:
                  description: >-
                    Secret with the keys cluster-secret (at least 32 characters, which the nodes share), username and password (the admin as
                    whom the operator works). Without it, the operator makes the secret NAME-secret.
                  type: string
                resources:
                  description: Container resources of each node. The server uses three quarters of the memory limit.
                  type: object
                  properties:
                    requests:
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        pattern: ^[0-9]*\.?[0-9]+([KMGTPE]i|[mkMGTPE]|e[0-9]+)?$
                    limits:
                      type: object
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        pattern: ^[0-9]*\.?[0-9]+([KMGTPE]i|[mkMGTPE]|e[0-9]+)?$
                settings:
                  description: Server options, as environment variables. A change causes a rolling restart.
                  type: object
                  maxProperties: 100
                  additionalProperties:
                    type: string
                  x-kubernetes-validations:
                    - rule: self.all(name, name.startsWith('HYPERBYTE_'))
                      message: names are those of variables, such as HYPERBYTE_LOGGING_LEVEL
                    - rule: >-
                        !['DATA_DIR', 'HTTP_BIND_ADDRESS', 'HTTP_AUTH_ENABLED', 'HTTP_HTTPS_ENABLED', 'CLUSTER_BIND_ADDRESS',
                        'CLUSTER_ADVERTISE_ADDRESS', 'CLUSTER_JOIN', 'CLUSTER_SECRET', 'CLUSTER_SECRET_FILE', 'CLUSTER_SECOND_SECRET'
                        ].exists(name, 'HYPERBYTE_' + name in self)
                      message: the operator decides the data directory, addresses, TLS, authentication and the secret
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                size:
                  description: Members of the cluster.
                  type: integer
                ready:
                  description: Members that are up and caught up.
                  type: integer
                version:
                  type: string
                selector:
                  type: string
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum: ["True", "False", Unknown]
                      reason:
                        type: string
                      message:
                        type: string
                      observedGeneration:
                        type: integer
                        format: int64
                      lastTransitionTime:
                        type: string
                        format: date-time
