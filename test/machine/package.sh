# The Debian package under systemd: an upgrade, signals, a restore, a reboot and power cuts.

upgrade() {
  step 'the last release serves'
  dpkg --install $MADE/released/*.deb
  systemctl enable --quiet --now hyperbyte
  wait_for /ping
  ask 'CREATE DATABASE db'
  write 'm v=1 1'

  step 'the upgrade ends when the new version listens, and keeps the data'
  dpkg --force-confold --install $MADE/package/*.deb
  has "$(curl -sI $SERVER/ping)" "$VERSION"
  has_count 1
}

reload_during_start() {
  step 'a reload right after a restart leaves the server running'
  systemctl restart hyperbyte
  systemctl reload hyperbyte
  has_count 1

  step 'so does a reload during a start'
  systemctl stop hyperbyte
  systemctl start --no-block hyperbyte
  systemctl reload hyperbyte
  wait_for /ping
  is "$(unit hyperbyte NRestarts)" 0
}

restore_from_home() {
  step 'the restore of the manual works in a private home directory'
  systemctl start hyperbyte-backup
  write 'm v=1 2'
  systemctl start hyperbyte-backup-log
  cd /root
  systemctl stop hyperbyte
  mv /var/lib/hyperbyte /var/lib/hyperbyte.old
  install -d -o hyperbyte -g hyperbyte -m 0750 /var/lib/hyperbyte
  sudo -u hyperbyte hyperbyte restore -q --repo /var/backups/hyperbyte --into /var/lib/hyperbyte --at latest
  # With a small memtable, the power cuts also interrupt flushes and merges.
  echo HYPERBYTE_DATA_CACHE_SNAPSHOT_MEMORY_SIZE=1m >> /etc/default/hyperbyte
}

serve_after_boot() {
  step 'the service starts at boot'
  wait_for /ping
  has_count 2
  # On a busy host, the audits after the next boots take longer than the default timeout.
  echo HYPERBYTE_COORDINATOR_QUERY_TIMEOUT=0s >> /etc/default/hyperbyte
  sync
}

start_writer() {
  write_forever "$1" > /dev/null 2>&1 &
}

# Each request is a series of 1,000 points. The list of acknowledged ones is on the host.
write_forever() {
  for ((i = 0; ; i++)); do
    printf "cut,request=$1-$i v=1,w=$RANDOM %d\n" {1..1000} > /run/body
    if write @/run/body; then echo "cut,request=$1-$i,0,1000" >> /jobs/acknowledged; fi
  done
}

audit_writes() {
  wait_for /ping
  ask 'SELECT sum(v) FROM cut GROUP BY request' > /run/stored
  is "$(comm -23 <(sort /jobs/acknowledged) <(sort /run/stored))" ''
  step "after a power cut, all $(wc -l < /jobs/acknowledged) acknowledged requests are stored"
}
