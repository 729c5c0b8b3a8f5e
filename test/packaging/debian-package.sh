#!/bin/bash
# The life of the package on a Debian 12 with a running systemd. scripts/test-deb.mjs runs this in a container, with two revisions in /srv.
set -euo pipefail
[ "$(systemd-detect-virt --container)" = systemd-nspawn ] || { echo 'run this with npm run test:release -- deb' >&2; exit 2; }
trap 'echo "FAILED in line $LINENO: $BASH_COMMAND"; journalctl --no-pager -n 30 -u "hyperbyte*"' ERR
export DEBIAN_FRONTEND=noninteractive HOME=/root PAGER=cat
cd /srv
systemctl start basic.target dbus

. /srv/assertions.sh
wait_for_server() { hyperbyte ping --ready --wait 2m --quiet; }
count() { hyperbyte query -d "${1:-db}" --format csv -e 'SELECT count(v) FROM m' | tail -1 | sed 's/.*,//'; }
list_system() { find /etc /usr /var/lib /var/backups -iname '*hyperbyte*' -prune -print | sort | xargs; }

step 'the installation starts nothing'
is "$(command -v node || true)" ''
apt_get install ./hyperbyte_*-1_*.deb
is "$(unit hyperbyte ActiveState) $(unit hyperbyte UnitFileState)" 'inactive disabled'
is "$(unit hyperbyte-backup.timer UnitFileState)" disabled
is "$(stat -c '%U %a' /var/lib/hyperbyte /etc/default/hyperbyte /etc/default/hyperbyte-backup | xargs)" 'hyperbyte 750 root 600 root 600'
is "$(dpkg --verify hyperbyte)" ''

step 'systemd finds no fault in the units'
is "$(systemd-analyze verify hyperbyte.service hyperbyte-backup.service hyperbyte-backup.timer hyperbyte-backup-log.timer 2>&1)" ''
systemd-analyze security --threshold=20 hyperbyte.service | tail -1

step 'man pages and completion are there'
has "$(man hyperbyte-user-token)" --expires
has "$(bash -c '. /usr/share/bash-completion/completions/hyperbyte; COMP_LINE="hyperbyte rest" COMP_POINT=14 _hyperbyte; echo $COMPREPLY')" restore
has "$(fish -c 'complete -C "hyperbyte rest"')" restore
is "$(zsh -fc 'autoload compinit; compinit -D; echo $_comps[hyperbyte]')" _hyperbyte

step 'the service takes writes and answers queries'
systemctl enable --quiet --now hyperbyte
wait_for_server
is "$(stat -c %U "/proc/$(unit hyperbyte MainPID)")" hyperbyte
hyperbyte db create db
is "$(status_of 'http://127.0.0.1:8086/write?db=db' --data-binary 'm v=1 1')" 204
is "$(count)" 1
has "$(hyperbyte query -d db --sql --format csv -e 'SELECT sum(v) + 41 FROM m')" 42
is "$(unit hyperbyte OOMPolicy)" continue

step 'it survives a reload, and comes back after a crash'
pid=$(unit hyperbyte MainPID)
systemctl reload hyperbyte
hyperbyte write -q -d db 'm v=1 2'
is "$(unit hyperbyte MainPID)" "$pid"
kill -KILL "$pid"
wait_for_server
is "$(count)" 2

step 'a wrong configuration does not restart it in a loop'
echo 'bogus = 1' >> /etc/hyperbyte/hyperbyte.toml
is "$(systemctl restart hyperbyte 2> /dev/null || echo $?)" 1
is "$(unit hyperbyte SubState) $(unit hyperbyte ExecMainStatus)" 'failed 2'

step 'the first admin comes from a file, and a token logs in'
sed -i '/^bogus/d; s/^auth-enabled = false/auth-enabled = true/' /etc/hyperbyte/hyperbyte.toml
echo 'first secret' | install -g hyperbyte -m 0640 /dev/stdin /etc/hyperbyte/admin-password
printf '%064d\n' 7 | install -g hyperbyte -m 0640 /dev/stdin /etc/hyperbyte/shared-secret
echo 'HYPERBYTE_HTTP_ADMIN_PASSWORD_FILE=/etc/hyperbyte/admin-password' >> /etc/default/hyperbyte
echo 'HYPERBYTE_HTTP_SHARED_SECRET_FILE=/etc/hyperbyte/shared-secret' >> /etc/default/hyperbyte
systemctl start hyperbyte
wait_for_server
is "$(status_of 'http://127.0.0.1:8086/query?q=SHOW+USERS')" 401
token=$(hyperbyte user token admin --expires 90d --secret-file /etc/hyperbyte/shared-secret)
is "$(status_of -H "Authorization: Bearer $token" 'http://127.0.0.1:8086/query?q=SHOW+USERS')" 200
export HYPERBYTE_USERNAME=admin HYPERBYTE_PASSWORD='first secret'

step 'the backup unit makes a backup that restores'
echo "HYPERBYTE_TOKEN=$(hyperbyte token create nightly --allow backup)" >> /etc/default/hyperbyte-backup
systemctl enable --quiet --now hyperbyte-backup.timer
systemctl start hyperbyte-backup
systemctl start hyperbyte-backup-log
is "$(ls /var/backups/hyperbyte/log/heads | wc -l)" 1
hyperbyte restore -q --repo /var/backups/hyperbyte --host http://127.0.0.1:8086 --database db --to-database copy
is "$(count copy)" 2
systemctl stop hyperbyte
is "$(unit hyperbyte Result)" success
mv /var/lib/hyperbyte /var/lib/before
install -d -o hyperbyte -g hyperbyte -m 0750 /var/lib/hyperbyte
runuser -u hyperbyte -- hyperbyte restore -q --repo /var/backups/hyperbyte --into /var/lib/hyperbyte
systemctl start hyperbyte
wait_for_server
is "$(count)" 2

step 'an upgrade restarts the server, and keeps data and configuration'
hyperbyte write -q -d db 'm v=1 3'
pid=$(unit hyperbyte MainPID)
apt_get install ./hyperbyte_*-2_*.deb
wait_for_server
[ "$(unit hyperbyte MainPID)" != "$pid" ]
is "$(status_of 'http://127.0.0.1:8086/query?q=SHOW+USERS')" 401
is "$(count)" 3
is "$(unit hyperbyte-backup.timer ActiveState)" active

step 'an upgrade obeys policy-rc.d, and the package has a changelog'
printf '#!/bin/sh\n[ "$2" = stop ] || exit 101\n' > /usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
dpkg --install hyperbyte_*-2_*.deb
is "$(unit hyperbyte ActiveState)" inactive
rm /usr/sbin/policy-rc.d
zgrep -q '^hyperbyte (.*-2) ' /usr/share/doc/hyperbyte/changelog.Debian.gz

step 'an upgrade does not start a stopped server'
systemctl stop hyperbyte
dpkg --install hyperbyte_*-2_*.deb
is "$(unit hyperbyte ActiveState)" inactive

step 'a removal stops it, and a purge leaves only data, backups and your own files'
systemctl start hyperbyte
wait_for_server
apt_get remove hyperbyte
is "$(status_of http://127.0.0.1:8086/ping || true)" 000
[ -e /etc/hyperbyte/hyperbyte.toml ]
rm /etc/hyperbyte/{admin-password,shared-secret}
apt_get purge hyperbyte
is "$(list_system)" '/var/backups/hyperbyte /var/lib/hyperbyte'

step 'a new installation finds the data'
apt_get install ./hyperbyte_*-2_*.deb
systemctl start hyperbyte
wait_for_server
is "$(count)" 3

touch /srv/passed
