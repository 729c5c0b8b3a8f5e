# A cluster of three nodes. Make their secret first, once:
#   openssl rand -hex 32 | tr -d '\n' | kubectl create secret generic hyperbyte-cluster-secret --from-file=token=/dev/stdin
#   kubectl apply -k deploy/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - services.yaml
  - nodes.yaml
  - disruption-budget.yaml
labels:
  - pairs:
      app.kubernetes.io/name: hyperbyte
      app.kubernetes.io/instance: hyperbyte
images:
  # Put the address of your registry here as newName.
  - name: hyperbyte
    newTag: 0.10.0
