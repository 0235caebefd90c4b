#!/usr/bin/env bash
# Apache ZooKeeper's zkServer.sh. Okapi itself reads zookeeper-env.sh and java.env.
ZOOBINDIR=$(dirname "$(readlink -f -- "$0")")
. "$ZOOBINDIR/zkEnv.sh" || exit

# Without this variable, the log is in dataDir.
logs=$ZOOKEEPER_PREFIX/logs
if [ -w "$logs" ] || { [ ! -e "$logs" ] && [ -w "$ZOOKEEPER_PREFIX" ]; }; then
  export ZOO_LOG_DIR=${ZOO_LOG_DIR:-$logs}
fi

case ${1-} in
  start | start-foreground | stop | restart) exec "$ZOOBINDIR/okapi" "$@" ;;
  status) exec "$ZOOBINDIR/okapi" "$@" --own ;;
  version) exec "$ZOOBINDIR/okapi" version ;;
esac
echo "Usage: $0 [--config <conf-dir>] {start|start-foreground|stop|version|restart|status}" >&2
exit 2
