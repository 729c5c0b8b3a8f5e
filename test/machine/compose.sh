# The default image under Docker: the Compose files, and a real memory limit.

. /project/test/machine/docker.sh

compose_cluster() {
  step 'the three nodes of deploy/compose.yaml become healthy, and replicate'
  cd /project/deploy
  export HYPERBYTE_{CLUSTER_SECRET,CLICKHOUSE_SECRET,CLICKHOUSE_PASSWORD}="$(openssl rand -hex 32)"
  compose up -d --no-build --wait
  eventually ask 'CREATE DATABASE db'
  eventually write 'm v=1 1'
  SERVER=http://127.0.0.1:8088 eventually has_count 1
  compose down

  step 'Compose accepts the file for ClickHouse'
  compose -f clickhouse/compose.yaml config --quiet
}

limit_memory() {
  step 'under a limit of 512 MiB, the server takes the load fleet'
  . $MADE/fleet/facts
  local id
  id=$(docker run -d --network host --memory 512m --memory-swap 512m -e HYPERBYTE_HTTP_INSECURE=true "$IMAGE")
  local group=/sys/fs/cgroup/system.slice/docker-$id.scope client=(curl --no-progress-meter --fail --fail-early --retry 20 --parallel --parallel-max 4)
  is "$(< "$group/memory.max")" $((512 << 20))
  wait_for /ping
  ask 'CREATE DATABASE db'
  "${client[@]}" -X POST -H Expect: -T "$MADE/fleet/[00000-$LAST_FILE].lp" "$SERVER/write?db=db"

  step 'it answers the panels, and is not killed'
  "${client[@]}" --config $MADE/fleet/panels
  is "$(grep -L '"values"' /tmp/panel-*.json; grep -ho '"error".*' /tmp/panel-*.json || true)" ''
  has_count "$CPU_ROWS" cpu usage_idle
  is "$(grep -w oom_kill "$group/memory.events")" 'oom_kill 0'
  for pid in $(< "$group/cgroup.procs"); do grep VmHWM "/proc/$pid/status"; done
  docker rm -f "$id"
}
