# The operator for HyperbyteCluster resources: kubectl apply -k deploy/operator
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hyperbyte-system
resources:
  - resource.yaml
  - rights.yaml
  - operator.yaml
images:
  # Put the address of your registry here as newName, and into operator.yaml as --image.
  - name: hyperbyte
    newTag: 0.10.0
