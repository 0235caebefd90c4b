#!/usr/bin/env bash
# Apache ZooKeeper's zkServer.sh. Okapi itself reads zookeeper-env.sh and java.env.
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"
. "$(dirname "$(readlink -f -- "$0")")/zkEnv.sh" || exit

# Init scripts pass "$ZOOCFG", which can be empty.
if [ $# = 2 ] && [ -z "$2" ]; then set -- "$1"; fi

case ${1-} in
  start | start-foreground | stop | restart) exec "$ZOOBINDIR/okapi" "$@" ;;
  status) exec "$ZOOBINDIR/okapi" "$@" --own ;;
  version) exec "$ZOOBINDIR/okapi" version ;;
esac
echo "Usage: $0 [--config <conf-dir>] {start|start-foreground|stop|version|restart|status}" >&2
exit 2
