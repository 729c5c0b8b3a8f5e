# A processor without AVX2, on which DuckDB cannot load.

refuse_processor() {
  step 'a release that needs no AVX2 serves'
  dpkg --install $MADE/released/*.deb
  systemctl enable --quiet --now hyperbyte
  wait_for /ping
  ask 'CREATE DATABASE db'
  write 'm v=1 1'

  step 'the package refuses the upgrade, and the server goes on'
  has "$(dpkg --install $MADE/package/*.deb 2>&1 || true)" 'needs a processor with AVX2'
  has_count 1

  step 'the program refuses too, before it changes the data directory'
  dpkg --extract $MADE/package/*.deb /root/new
  local root=/root/new/usr/lib/hyperbyte
  has "$($root/runtime/bin/node $root/bin/run.js serve --data-dir /root/data --bind 127.0.0.1:0 2>&1 || true)" 'needs a processor with AVX2'
  is "$(ls -A /root/data)" ''
}
