# The operator on a Kubernetes of one machine, with a real control plane, kubelet, containerd and CoreDNS.
# There is no kube-proxy: the machine itself has the addresses of the API and of DNS, and the nodes use their headless service.

API=10.96.0.1
DNS=10.96.0.10
IMAGES=docker.io/library/hyperbyte
export KUBECONFIG=/etc/kubernetes/admin

show_logs() {
  journalctl --no-pager -n 20 -u 'kube*'
  kubectl get --all-namespaces pods,hyperbyteclusters,events
}
daemon() { systemd-run --quiet --unit "$1" --same-dir -p Restart=always -p RestartSec=5 -E GOGC=400 "$@"; }
# kubectl takes many seconds to start.
api() { curl -sf --cacert /etc/kubernetes/cert -H 'Authorization: Bearer admin' "https://$API$1"; }
images() { ctr --namespace k8s.io images "$@"; }

start_kubernetes() {
  step 'containerd has the images'
  cp $MADE/kubernetes/env/bin/{etcd,coredns,kubectl,kubelet,kube-{apiserver,controller-manager,scheduler}} /usr/local/bin
  mkdir -p /etc/kubernetes /etc/cni/net.d
  cd /etc/kubernetes
  write_configuration
  ip link add services type dummy
  for address in $API $DNS; do ip address add $address dev services; done
  ip link set services up
  systemctl start containerd
  for file in $MADE/images/default.tar $MADE/pause/pause.tar; do images import "$file"; done
  images tag "$IMAGES:$VERSION" "$IMAGES:$VERSION-next"

  step 'the control plane starts'
  daemon etcd --data-dir /run/etcd --heartbeat-interval 1000 --election-timeout 5000
  daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --secure-port 443 --advertise-address $API --service-cluster-ip-range 10.96.0.0/24 \
    --tls-cert-file cert --tls-private-key-file key --token-auth-file tokens --authorization-mode RBAC --enable-priority-and-fairness=false \
    --service-account-issuer https://$API --service-account-key-file key --service-account-signing-key-file key --watch-cache=false
  eventually api /readyz
  local client=(--kubeconfig admin --leader-elect=false --secure-port 0)
  daemon kube-controller-manager "${client[@]}" --root-ca-file cert --controllers \
    deployment,replicaset,statefulset,disruption,endpointslice,serviceaccount,root-ca-cert-publisher,persistentvolume-binder,pvc-protection
  daemon kube-scheduler "${client[@]}"
  daemon coredns
  daemon kubelet --kubeconfig admin --config kubelet.yaml --node-ip $API
  eventually api /api/v1/nodes/guest
  # The controller that would do this is left out, because it evicts the pods of a slow machine.
  kubectl taint node guest node.kubernetes.io/not-ready-
  kubectl create --validate=false -f volumes.yaml
}

write_configuration() {
  openssl ecparam -genkey -name prime256v1 -noout -out key
  openssl req -x509 -subj /CN=api -addext subjectAltName=IP:$API -key key -out cert
  echo admin,admin,0,system:masters > tokens
  cat > admin <<EOF
clusters: [{ name: guest, cluster: { server: "https://$API", certificate-authority: cert } }]
users: [{ name: admin, user: { token: admin } }]
contexts: [{ name: guest, context: { cluster: guest, user: admin } }]
current-context: guest
EOF
  cat > kubelet.yaml <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDNS: [$DNS]
clusterDomain: cluster.local
tlsCertFile: cert
tlsPrivateKeyFile: key
makeIPTablesUtilChains: false
localStorageCapacityIsolation: false
EOF
  cat > /etc/containerd/config.toml <<EOF
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/pause:1"
cni = { bin_dir = "/usr/lib/cni", conf_dir = "/etc/cni/net.d" }
EOF
  echo '{"cniVersion": "0.4.0", "name": "pods", "type": "bridge", "isDefaultGateway": true,
    "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}' > /etc/cni/net.d/pods.conf
  printf '%s\n' '. {' "bind $DNS" 'kubernetes cluster.local {' 'kubeconfig admin guest' '}' '}' > Corefile
  for i in 0 1 2; do
    mkdir /srv/volume-$i
    cat <<EOF
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: volume-$i }
spec:
  capacity: { storage: 20Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /srv/volume-$i }
  nodeAffinity: { required: { nodeSelectorTerms: [matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }]] } }
EOF
  done > volumes.yaml
}

wait_until_ready() { kubectl wait --for=condition=Ready --timeout=20m hyperbytecluster/metrics; }
value_of() { sed -n "s/^ *\"$1\": \"\(.*\)\",\?$/\1/p"; }
pod() { api "/api/v1/namespaces/default/pods/metrics-$1"; }

# `on 2 COMMAND` sends the command's requests to that pod.
on() {
  local password
  password=$(api /api/v1/namespaces/default/secrets/metrics-secret | value_of password | base64 -d)
  SERVER=http://admin:$password@$(pod "$1" | value_of podIP):8086 "${@:2}"
}

form_cluster() {
  step 'the operator forms three nodes'
  kubectl apply --validate=false -k /project/deploy/operator
  # Three nodes of the default size do not fit on one processor.
  { cat /project/deploy/operator/example.yaml; echo '  resources: { requests: { cpu: 200m }, limits: { memory: 1Gi } }'; } > /srv/cluster.yaml
  eventually kubectl apply --validate=false -f /srv/cluster.yaml
  wait_until_ready
  eventually on 0 ask 'CREATE DATABASE db'
  eventually on 0 write 'm v=1 1'
  eventually on 2 has_count 1
}

replace_pod() {
  step 'a deleted pod comes back under a new address, and catches up'
  kubectl delete pod metrics-1
  eventually on 0 write 'm v=1 2'
  eventually on 1 has_count 2
  wait_until_ready
}

is_updated() { has "$(pod "$1" | value_of image)" "$VERSION-next"; }

roll_update() {
  step 'a new version reaches each pod, and the points stay'
  kubectl patch hyperbytecluster metrics --type merge --patch "{\"spec\": {\"version\": \"$VERSION-next\"}}"
  for i in 0 1 2; do eventually is_updated $i; done
  wait_until_ready
  for i in 0 1 2; do eventually on $i has_count 2; done
  is "$(kubectl get pods --all-namespaces -o 'jsonpath={..restartCount}')" '0 0 0 0'
}
