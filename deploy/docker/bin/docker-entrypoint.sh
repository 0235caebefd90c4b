#!/bin/bash
# Not sh: dash removes variables with names such as ZOO_CFG_fips-mode from the environment.
#
# Entry point of the image. As the official one, it writes zoo.cfg and then runs its arguments, if
# there are any. zkServer.sh prepares the files itself, so that it also works without this script.
okapi=$(readlink -f "$(dirname "$(readlink -f "$0")")/../../../dist/cli/main.js")

# Whether the container would end with this script: its parent is the runtime, or an init process.
is_main_process() {
  [ "$PPID" = 0 ] || grep -Eqsx '(.*-)?init|tini(-static)?|catatonit' "/proc/$PPID/comm"
}

if [ $# -eq 0 ]; then
  is_main_process && exec zkServer.sh start-foreground
  echo "${0##*/}: no command, so only the files are written; zkServer.sh start-foreground" \
    'runs the server' >&2
  exec node "$okapi" container-start --prepare
fi
# Without a file, a server listens on the loopback address, which no published port reaches.
[ "$*" = 'okapi server' ] && set -- "$@" -DclientPortAddress=0.0.0.0
case $1 in
  zkServer.sh | zkCli.sh | okapi) ;;
  # The command may need no server, or set the missing variables. A start repeats all checks.
  *) node "$okapi" container-start --draft ;;
esac
# Only for a command or script that names it, because others may test whether the volume is empty.
for word in "$@"; do
  if [[ $word == *bin/zk* ]] || { [ -f "$word" ] && grep -qsI bin/zk -- "$word"; }; then
    link=$OKAPI_ROOT/data/bin
    [ -e "$link" ] || ln -s "$OKAPI_ROOT/opt/okapi/cli/container/bin" "$link" 2> /dev/null
  fi
done
exec "$@"
