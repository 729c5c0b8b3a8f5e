# One installation on three processors: one without SSE4.1, one without AVX2, and one with both.

refuse_processor() {
  step 'without SSE4.1, release 0.8.0 serves'
  dpkg --install $MADE/released/*.deb
  systemctl enable --quiet --now hyperbyte
  wait_for /ping
  ask 'CREATE DATABASE db'
  write 'm v=1 1'

  step 'the package refuses the upgrade, and the server goes on'
  local pid root=/root/new/usr/lib/hyperbyte
  pid=$(unit hyperbyte MainPID)
  has "$(failure_of dpkg --install $MADE/package/*.deb)" 'needs a processor with SSE4.1'
  has_count 1
  is "$(unit hyperbyte MainPID)" "$pid"

  step 'the program refuses too, before it changes the data directory'
  dpkg --extract $MADE/package/*.deb /root/new
  mkdir /root/data
  has "$(failure_of timeout 300 $root/runtime/bin/node $root/bin/run.js serve --data-dir /root/data --bind 127.0.0.1:0)" 'needs a processor with SSE4.1'
  is "$(ls -A /root/data)" ''
}

install_without_avx2() {
  step 'without AVX2, the package installs over 0.8.0, and keeps the data'
  is "$(grep -c avx2 /proc/cpuinfo || true)" 0
  wait_for /ping
  echo HYPERBYTE_COORDINATOR_QUERY_TIMEOUT=0s >> /etc/default/hyperbyte
  dpkg --force-confold --install $MADE/package/*.deb
  has "$(curl -sI $SERVER/ping)" "$VERSION"
  has_count 1

  step 'version and doctor report the processor'
  has "$(hyperbyte version)" 'without AVX2'
  has "$(hyperbyte doctor --data-dir /root/data --bind 127.0.0.1:0 2>&1)" 'SQL needs a processor with AVX2'
}

query_without_avx2() {
  step 'it takes 600,000 points of six series, and 60,000 series of two points'
  for part in {0..5}; do
    awk -v part="$part" 'BEGIN { for (i = 0; i < 100000; i++) printf "long,host=h%d v=%d %d000000000\n", part, i % 100, i + 1 }' > /run/body
    write @/run/body
  done
  awk 'BEGIN { for (i = 0; i < 120000; i++) printf "many,id=%d v=%d %d000000000\n", i / 2, i % 100, i + 1 }' > /run/body
  write @/run/body
  hyperbyte debug compact -q --yes --wait > /dev/null

  step 'InfluxQL reads them from files'
  is "$(last_cell 'SELECT sum(v) FROM long WHERE v >= 98')" 1182000
  is "$(last_cell 'SELECT percentile(v, 90) FROM long')" 89
  is "$(last_cell 'SELECT sum(v) FROM many')" 5940000
  is "$(ask 'SELECT v FROM many WHERE v = 99' | grep -c ^many)" 1200

  step 'so does Flux'
  has "$(hyperbyte query --flux --format csv 'from(bucket: "db") |> range(start: 0)
    |> filter(fn: (r) => r._measurement == "long" and r._value >= 98.0) |> group() |> sum()')" 1182000

  step 'SQL and Parquet refuse by name'
  has "$(failure_of sql 'SELECT 1')" 'SQL needs a processor with AVX2'
  has "$(failure_of hyperbyte export -d db --format parquet --out /root/export)" 'parquet needs a processor with AVX2'
}

copy_without_avx2() {
  step 'a CSV file is imported'
  printf '%s\n' time,v 2026-01-01T00:00:00Z,1.5 2026-01-01T00:00:01Z,2.5 > /root/table.csv
  hyperbyte import -q /root/table.csv -d db
  is "$(last_cell 'SELECT sum(v) FROM "table"')" 4

  step 'a backup is made, verified and restored'
  systemctl start hyperbyte-backup
  sudo -u hyperbyte hyperbyte backup verify -q --repo /var/backups/hyperbyte
  is "$(unit hyperbyte NRestarts)" 0
  systemctl stop hyperbyte
  rm -r /var/lib/hyperbyte
  install -d -o hyperbyte -g hyperbyte -m 0750 /var/lib/hyperbyte
  sudo -u hyperbyte hyperbyte restore -q --repo /var/backups/hyperbyte --into /var/lib/hyperbyte
  use_influxdb
  systemctl start hyperbyte
  has_count 600000 long

  step "a backfill copies InfluxDB's files"
  hyperbyte backfill run -q --source /var/lib/influxdb --to $SERVER --state /root/backfill
  has_count 2
}

supervise_sql() {
  step 'with AVX2, the same installation runs SQL'
  wait_for /ping
  echo HYPERBYTE_DUCKDB_MEMORY_LIMIT=64m >> /etc/default/hyperbyte
  systemctl restart hyperbyte
  has "$(sql 'SELECT count(*) FROM long')" 600000
  local pid
  pid=$(unit hyperbyte MainPID)

  step 'the service outlives a SQL process that is killed'
  kill -KILL "$(pgrep -P "$pid" -f sql-process.js)"
  eventually has_sql_failures 1
  has "$(sql 'SELECT count(*) FROM long')" 600000

  step 'and one that exceeds its cap'
  has "$(failure_of sql "SELECT length(repeat('x', 2000000000))")" 53200
  eventually has_sql_failures 2

  step 'and one that the kernel kills for lack of memory'
  has "$(sql 'SELECT count(*) FROM long')" 600000
  echo f > /proc/sysrq-trigger
  eventually has_sql_failures 3
  has "$(sql 'SELECT count(*) FROM long')" 600000
  is "$(unit hyperbyte MainPID) $(unit hyperbyte ActiveState)" "$pid active"
}

sql() { curl -sS --fail-with-body "$SERVER/sql?db=db" --data-urlencode "q=$1"; }
last_cell() { local rows; rows=$(ask "$1") && echo "${rows##*,}"; }
has_sql_failures() { has "$(curl -s $SERVER/metrics)" "hyperbyte_sql_process_failures_total $1"; }
# Prints the output of a command only if it fails.
failure_of() { local output; output=$("$@" 2>&1) || echo "$output"; }
