# Three nodes on this machine, for clients at 127.0.0.1:8086, :8087 and :8088. Make a secret for them first:
#   echo "HYPERBYTE_CLUSTER_SECRET=$(openssl rand -hex 32)" > deploy/.env
#   docker compose -f deploy/compose.yaml up -d
name: hyperbyte

x-node: &node
  image: hyperbyte:0.10.0
  # n1 builds the image. Several builds of one tag at the same time can fail.
  pull_policy: never
  restart: unless-stopped
  # A stopping node waits some seconds until the others have its points.
  stop_grace_period: 1m
  # The server uses three quarters of it. Without a limit, each node would plan with the whole machine.
  mem_limit: 2g
  read_only: true
  # For export, import and restore. It counts as memory.
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, hyperbyte, ping, --ready, --quiet]
    start_period: 1m
    interval: 15s

x-environment: &environment
  HYPERBYTE_CLUSTER_BIND_ADDRESS: ":9086"
  HYPERBYTE_CLUSTER_SECRET: ${HYPERBYTE_CLUSTER_SECRET:?the first lines of deploy/compose.yaml make one}
  # The first node in the list bootstraps the cluster.
  HYPERBYTE_CLUSTER_JOIN: n1:9086,n2:9086,n3:9086
  # No passwords: only this machine reaches the ports below.
  HYPERBYTE_HTTP_INSECURE: "true"

services:
  n1:
    <<: *node
    build: ..
    environment: { <<: *environment, HYPERBYTE_CLUSTER_ADVERTISE_ADDRESS: "n1:9086" }
    ports: ["127.0.0.1:8086:8086"]
    volumes: ["n1:/var/lib/hyperbyte"]
  n2:
    <<: *node
    environment: { <<: *environment, HYPERBYTE_CLUSTER_ADVERTISE_ADDRESS: "n2:9086" }
    ports: ["127.0.0.1:8087:8086"]
    volumes: ["n2:/var/lib/hyperbyte"]
  n3:
    <<: *node
    environment: { <<: *environment, HYPERBYTE_CLUSTER_ADVERTISE_ADDRESS: "n3:9086" }
    ports: ["127.0.0.1:8088:8086"]
    volumes: ["n3:/var/lib/hyperbyte"]

volumes:
  n1:
  n2:
  n3:
