# Functions for the shell tests of the package and the images.
step() { echo "== $* ($SECONDS s)"; }
is() { [ "$1" = "$2" ] || { echo "expected '$2', got '$1'"; return 1; }; }
has() { [[ $1 == *"$2"* ]] || { echo "expected '$2' in '$1'"; return 1; }; }
apt_get() { apt-get -qq -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold "$@"; }
unit() { systemctl show --value -p "$2" "$1"; }
status_of() { curl -s -o /dev/null -w '%{http_code}' "$@"; }
