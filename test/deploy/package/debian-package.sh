#!/bin/bash
# Installs, upgrades, removes and purges the Debian package, also beside Debian's ZooKeeper.
# It changes the machine: run it as root on a disposable one with systemd.
#
#   debian-package.sh --disposable OKAPI.deb [ZOOKEEPERD.deb]
#
# Without the second file, apt downloads zookeeperd.
set -Eeuo pipefail
if [ $# -lt 2 ] || [ "$1" != --disposable ]; then
  echo "usage, on a machine that you will throw away: $0 --disposable OKAPI.deb [ZOOKEEPERD.deb]" >&2
  exit 2
fi
for path in /etc/okapi /var/lib/okapi {/var/lib,/tmp}/zookeeper/version-2; do
  [ ! -e $path ] || { echo "$path exists; use a new machine" >&2 && exit 2; }
done
package=$(realpath "$2") zookeeperd=${3:+$(realpath "$3")}
export PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive
trap 'echo "FAILED in line $LINENO: $BASH_COMMAND"; journalctl -n 30 -u okapi --no-pager' ERR

step() { echo "== $*"; }
same() { [ "$1" = "$2" ] || { echo "expected '$2', got '$1'" && false; }; }
has() { [[ $1 == *"$2"* ]] || { echo "expected '$2' in '$1'" && false; }; }
property() { systemctl show --value -p "$1" "${2:-okapi}"; }
is_off() { same "$(property ActiveState) $(property UnitFileState)" 'inactive disabled'; }
await_server() { timeout 300 sh -c 'until okapi status localhost >/dev/null; do sleep 5; done'; }

step 'an installation brings user, unit and completion, and starts nothing'
dpkg -i "$package"
is_off
same "$(stat -c '%U %a' /var/lib/okapi)" 'okapi 750'
. /usr/share/bash-completion/completions/okapi
COMP_WORDS=(okapi doc) COMP_CWORD=1
_okapi_yargs_completions
same "${COMPREPLY[*]}" doctor

step 'the service runs as okapi on the Node.js of the package'
cp /etc/okapi/zoo_sample.cfg /etc/okapi/zoo.cfg
echo maxClientCnxns=77 >>/etc/okapi/zoo.cfg
systemctl enable --now okapi
pid=$(property MainPID)
same "$(stat -c %U "/proc/$pid") $(readlink "/proc/$pid/exe")" 'okapi /usr/lib/okapi/lib/node'
okapi create /kept value
has "$(/usr/lib/okapi/bin/zkServer.sh status)" 'Mode: standalone'

step 'an upgrade restarts it, with its configuration and data'
later=$(mktemp -d)
dpkg-deb --raw-extract "$package" "$later/root"
sed -i 's/^Version: .*/&+1/' "$later/root/DEBIAN/control"
echo '# A new line.' >>"$later/root/etc/okapi/zoo_sample.cfg"
package=$later/okapi.deb
dpkg-deb -Znone --build "$later/root" "$package"
dpkg -i "$package"
[ "$(property MainPID)" != "$pid" ]
same "$(property UnitFileState) $(okapi get /kept)" 'enabled value'
same "$(tail -n 1 /etc/okapi/zoo.cfg)" maxClientCnxns=77

step 'a removal stops it, and not even a purge deletes the data'
dpkg --remove okapi
same "$(property ActiveState)" inactive
dpkg --purge okapi
[ ! -e /usr/lib/okapi ]
same "$(ls /etc/okapi)" zoo.cfg

step "beside Debian's ZooKeeper, neither an installation nor systemctl starts it"
apt-get install -qq -y --no-install-recommends "${zookeeperd:-zookeeperd}"
dpkg -i "$package"
is_off
systemctl start okapi
is_off
await_server
okapi create /of-apache value

step 'nor beside one that systemd does not know'
# disable --now does not stop the service of an init script.
systemctl stop zookeeper
systemctl disable zookeeper
runuser -u zookeeper -- okapi start /etc/zookeeper/conf/zoo.cfg
systemctl start okapi
is_off
okapi stop /etc/zookeeper/conf/zoo.cfg
has "$(journalctl -u okapi)" 'okapi is not started'

step 'alone, it serves the data from before the purge'
systemctl start okapi
same "$(okapi get /kept)" value
systemctl stop okapi

step "it takes over ZooKeeper's files, and a removal stops that service too"
systemctl enable zookeeper
output=$(okapi service install /etc/zookeeper/conf/zoo.cfg 2>&1)
has "$output" 'run systemctl disable zookeeper'
same "$(property User) $(okapi get /of-apache)" 'zookeeper value'
dpkg --remove okapi
is_off

step 'the service of another installation is left alone'
sed -i 's|^ExecStart=.*|ExecStart=/bin/sleep infinity|; /^Type=/d' /etc/systemd/system/okapi.service
systemctl enable --now okapi
pid=$(property MainPID)
dpkg -i "$package"
dpkg --purge okapi
same "$(property UnitFileState) $(property MainPID)" "enabled $pid"
step 'all steps passed'
