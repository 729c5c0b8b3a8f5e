# Three nodes in front of two shards of two replicas, for clients at 127.0.0.1:8086, :8087 and :8088. This file is untested.
#   for name in CLUSTER_SECRET CLICKHOUSE_SECRET CLICKHOUSE_PASSWORD; do
#     echo "HYPERBYTE_$name=$(openssl rand -hex 32)"
#   done > deploy/clickhouse/.env
#   docker compose -f deploy/clickhouse/compose.yaml up -d
name: hyperbyte-clickhouse

x-clickhouse: &clickhouse
  image: clickhouse/clickhouse-server:25.8
  restart: unless-stopped
  depends_on: [keeper]
  ulimits: { nofile: 262144 }
  environment:
    HYPERBYTE_CLICKHOUSE_PASSWORD: ${HYPERBYTE_CLICKHOUSE_PASSWORD:?the first lines of deploy/clickhouse/compose.yaml make one}
    HYPERBYTE_CLICKHOUSE_SECRET: ${HYPERBYTE_CLICKHOUSE_SECRET:?the first lines of deploy/clickhouse/compose.yaml make one}
  configs:
    - { source: server, target: /etc/clickhouse-server/config.d/hyperbyte.xml }
    - { source: users, target: /etc/clickhouse-server/users.d/hyperbyte.xml }
  healthcheck:
    # A node makes its tables at its start, which needs the Keeper.
    test: [CMD, clickhouse-client, --query, "SELECT count() FROM system.zookeeper WHERE path = '/'"]
    start_period: 1m
    interval: 5s

x-node: &node
  image: hyperbyte:0.10.0
  # n1 builds the image.
  pull_policy: never
  restart: unless-stopped
  mem_limit: 2g
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  depends_on:
    ch1a: { condition: service_healthy }
    ch1b: { condition: service_healthy }
    ch2a: { condition: service_healthy }
    ch2b: { condition: service_healthy }
  healthcheck:
    test: [CMD, hyperbyte, ping, --ready, --quiet]
    start_period: 1m
    interval: 15s

x-environment: &environment
  HYPERBYTE_STORAGE_ENGINE: clickhouse
  HYPERBYTE_CLICKHOUSE_URL: http://ch1a:8123,http://ch1b:8123,http://ch2a:8123,http://ch2b:8123
  HYPERBYTE_CLICKHOUSE_CLUSTER: hyperbyte
  HYPERBYTE_CLICKHOUSE_USERNAME: hyperbyte
  HYPERBYTE_CLICKHOUSE_PASSWORD: ${HYPERBYTE_CLICKHOUSE_PASSWORD}
  HYPERBYTE_CLUSTER_BIND_ADDRESS: ":9086"
  HYPERBYTE_CLUSTER_SECRET: ${HYPERBYTE_CLUSTER_SECRET:?the first lines of deploy/clickhouse/compose.yaml make one}
  HYPERBYTE_CLUSTER_JOIN: n1:9086,n2:9086,n3:9086
  # No passwords: only this machine reaches the ports below.
  HYPERBYTE_HTTP_INSECURE: "true"

services:
  keeper:
    image: clickhouse/clickhouse-keeper:25.8
    restart: unless-stopped
    hostname: keeper
    configs: [{ source: keeper, target: /etc/clickhouse-keeper/keeper_config.xml }]
    volumes: ["keeper:/var/lib/clickhouse"]
  # Replicas fetch parts from each other by their host names.
  ch1a: { <<: *clickhouse, hostname: ch1a, volumes: ["ch1a:/var/lib/clickhouse"] }
  ch1b: { <<: *clickhouse, hostname: ch1b, volumes: ["ch1b:/var/lib/clickhouse"] }
  ch2a: { <<: *clickhouse, hostname: ch2a, volumes: ["ch2a:/var/lib/clickhouse"] }
  ch2b: { <<: *clickhouse, hostname: ch2b, volumes: ["ch2b:/var/lib/clickhouse"] }
  n1:
    <<: *node
    build: ../..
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

configs:
  keeper: { file: keeper.xml }
  server: { file: server.xml }
  users: { file: users.xml }

volumes:
  keeper:
  ch1a:
  ch1b:
  ch2a:
  ch2b:
  n1:
  n2:
  n3:
