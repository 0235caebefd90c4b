#!/bin/bash
# Not sh: dash removes variables with names such as ZOO_CFG_fips-mode from the environment.
#
# What containers call of Apache ZooKeeper's zkServer.sh. The scripts of Bitnami's and Confluent's
# images that prepare, start or check a server are links to this file.
okapi=$(readlink -f "$(dirname "$(readlink -f "$0")")/../../../dist/cli/main.js")

case ${0##*/} in
  run.sh | run | launch) set -- start-foreground ;;
  zookeeper-server-start) set -- start-foreground "$@" ;;
  configure | ensure) exec node "$okapi" container-start --prepare ;;
  healthcheck.sh) exec node "$okapi" container-start --live ;;
esac
if [ "${1-}" = --config ] && [ $# -gt 2 ]; then
  export ZOOCFGDIR="$2"
  shift 2
fi
command=${1-}
[ $# -eq 0 ] || shift

# Whether the arguments are none, or a configuration file. Others are for okapi itself.
is_config() {
  case $#:${1-} in
    0: | 1:*.cfg | 1:*.properties) true ;;
    1:*) [ -f "$1" ] || [ -f "${ZOOCFGDIR:-/conf}/$1" ] ;;
    *) false ;;
  esac
}

is_up() { "$0" health "$@" > /dev/null 2>&1; }

case $command in
  start-foreground)
    trap '' QUIT USR1 USR2
    options=$(node "$okapi" container-start --node-options) || exit
    if is_config "$@"; then set -- container-start "$@"; else set -- server "$@"; fi
    # Replaces this shell, so that the server receives the signals of the container. There are no
    # options, or one.
    # shellcheck disable=SC2086
    exec node $options "$okapi" "$@"
    ;;
  start)
    if is_config "$@" && ! is_up "$@"; then
      "$0" start-foreground "$@" &
      until is_up "$@"; do
        kill -0 $! 2> /dev/null || { echo 'Starting zookeeper ... FAILED TO START' && exit 1; }
        sleep 0.2
      done
      echo 'Starting zookeeper ... STARTED'
    else
      echo 'zkServer.sh start: the server is already running, or the argument is no zoo.cfg;' \
        'see zkServer.sh status' >&2
      exit 1
    fi
    ;;
  status)
    if is_config "$@"; then exec node "$okapi" container-start --status "$@"; fi
    exec node "$okapi" status "$@"
    ;;
  health) exec node "$okapi" container-start --health "$@" ;;
  version) exec node "$okapi" version ;;
  *)
    echo "zkServer.sh $command: this image has start-foreground, start, status, health and version;" \
      'stop or restart the container instead' >&2
    exit 2
    ;;
esac
