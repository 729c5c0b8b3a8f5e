# The image that replaces influxdb:1.8, under Docker and Compose.

. /project/test/machine/docker.sh

# Enters a new folder with InfluxDB's files and a Compose file. The arguments are its mounts.
new_stack() {
  cd "$(mktemp -d /srv/stack-XXXX)"
  cp -a /var/lib/influxdb volume
  printf '%s\n' INFLUXDB_HTTP_AUTH_ENABLED=true > settings
  cat > compose.yaml <<EOF
services:
  influxdb:
    image: hyperbyte:influxdb
    container_name: influxdb
    ports: ["8086:8086", "8089:8089/udp"]
    env_file: settings
    healthcheck: { test: [CMD, influx, -execute, exit], interval: 20s, timeout: 5m, start_period: 10m }
    volumes:
EOF
  printf '      - %s\n' "$@" >> compose.yaml
}

refusal() {
  compose up -d
  [ "$(docker wait influxdb)" != 0 ] && docker logs influxdb 2>&1
}

replace_influxdb() {
  local SERVER=http://ada:secret@127.0.0.1:8086
  step 'a stack with authentication and UDP stops once, and prints the lines to add'
  new_stack ./volume:/var/lib/influxdb
  printf '%s\n' INFLUXDB_UDP_ENABLED=true INFLUXDB_UDP_DATABASE=db INFLUXDB_ADMIN_USER=ada INFLUXDB_ADMIN_PASSWORD=secret >> settings
  refusal | tee /dev/stderr | grep -oE 'HYPERBYTE_\w+_INSECURE=true' >> settings

  step 'then its health check, its login, UDP and its backup work'
  compose up -d --wait
  is "$(status_of 'http://127.0.0.1:8086/query?q=SHOW+USERS')" 401
  echo 'm v=1 3' > /dev/udp/127.0.0.1/8089
  eventually has_count 3
  docker exec influxdb influxd backup -portable /var/lib/influxdb/backup

  step 'the backup restores into an erased volume'
  compose down
  rm -r volume/{data,meta,wal,hyperbyte}
  compose up -d
  wait_for /ping
  docker exec influxdb influxd restore -portable /var/lib/influxdb/backup
  has_count 3
  compose down
}

wrap_entry() {
  step "a script of the user can call the scripts of InfluxDB's image"
  docker run -d --name wrapped -p 8086:8086 -e HYPERBYTE_HTTP_INSECURE=true -e INFLUXDB_DB=db hyperbyte:influxdb \
    sh -c '/init-influxdb.sh && exec /entrypoint.sh influxd'
  wait_for /ping
  write 'm v=1'
  docker stop -t 45 wrapped
  is "$(docker wait wrapped)" 0
  docker rm wrapped
}

separate_mounts() {
  local SERVER=http://ada:secret@127.0.0.1:8086
  step 'with separate mounts, the first start asks for one more'
  new_stack ./volume/data:/var/lib/influxdb/data ./volume/wal:/var/lib/influxdb/wal ./volume/meta:/var/lib/influxdb/meta
  has "$(refusal | tee /dev/stderr)" :/var/lib/influxdb/hyperbyte

  step 'with that mount, a new container has the new points'
  echo '      - ./volume/hyperbyte:/var/lib/influxdb/hyperbyte' >> compose.yaml
  compose up -d
  wait_for /ping
  write 'm v=1 3'
  compose down
  compose up -d
  wait_for /ping
  has_count 3
  compose down
}

# Runs two containers in turn, and keeps only /var/lib/influxdb2. The argument is the sum of the values that the volume has.
run_as_influxdb2() {
  local login=(-H 'Authorization: Token short-admin') init=DOCKER_INFLUXDB_INIT round
  for round in 1 2; do
    docker run -d --name two -p 8086:8086 -v "$PWD:/var/lib/influxdb2" -e ${init}_MODE=setup -e ${init}_USERNAME=ada \
      -e ${init}_PASSWORD=secret -e ${init}_ORG=family -e ${init}_BUCKET=home -e ${init}_ADMIN_TOKEN=short-admin hyperbyte:influxdb
    wait_for /ping
    is "$(docker exec two influx ping)" OK
    is "$(status_of "$SERVER/api/v2/write?bucket=home" "${login[@]}" --data-binary "m v=1 1$round")" 204
    has "$(curl -sS "$SERVER/api/v2/query" "${login[@]}" -H 'Content-Type: application/vnd.flux' \
      --data-binary 'from(bucket: "home") |> range(start: 0) |> sum() |> keep(columns: ["_value"])')" ",0,$(($1 + round))"
    docker rm --force --volumes two
  done
}

replace_influxdb2() {
  local SERVER=http://127.0.0.1:8086
  step 'the variables of influxdb:2 set up an empty volume, and its points outlive the container'
  cd "$(mktemp -d /srv/stack-XXXX)"
  run_as_influxdb2 0

  step 'a volume of influxdb:2 keeps its points and its token'
  cd "$(mktemp -d /srv/stack-XXXX)"
  # The archive has the files of directoryOf() in make-version2.ts, without the task.
  tar -xzf /project/test/machine/influxdb2.tar.gz
  chown -R 1000:1000 .
  run_as_influxdb2 1
}
