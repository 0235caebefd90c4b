#!/bin/sh
# Apache ZooKeeper's zkCli.sh, which `okapi shell` replaces.
okapi=$(readlink -f "$(dirname "$(readlink -f "$0")")/../../../dist/cli/main.js")

# zkCli refuses these forms: rmr and ls without a path, which scripts for other images use, and long
# options of okapi after a path.
run_earlier_form() {
  server=localhost:2181
  configuration=${OKAPI_CLIENT_CONFIGURATION-}
  while [ $# -gt 1 ]; do
    case $1 in
      -server) server=$2 && shift ;;
      -client-configuration) configuration=$2 && shift ;;
      -timeout) shift ;;
      -r | -waitforconnection) ;;
      *) break ;;
    esac
    shift
  done
  case "$#:${1-} ${2-}" in
    '1:ls ' | '2:ls -R' | '2:ls -s') set -- shell -server "$server" "$@" / ;;
    '2:rmr '*) set -- shell -server "$server" deleteall "$2" ;;
    *:'ls /'* | *:'get /'* | *:'set /'* | *:'create /'* | *:'delete /'*)
      for word in "$@" --; do
        case $word in --) return ;; --?*) break ;; esac
      done
      set -- "$@" --server "$server"
      ;;
    *) return ;;
  esac
  OKAPI_CLIENT_CONFIGURATION=$configuration exec node "$okapi" "$@"
}
run_earlier_form "$@"

# Apache's client gets both variables, and goes on without a JAAS file that it cannot read.
set -f
for flag in ${JVMFLAGS-}; do
  case $flag in -Djava.security.auth.login.config=*) [ -r "${flag#*=}" ] || continue ;; esac
  export CLIENT_JVMFLAGS="${CLIENT_JVMFLAGS-} $flag"
done

# A probe must reach this server, whatever OKAPI_SERVER says. A later -server replaces this one.
exec node "$okapi" shell -server localhost:2181 "$@"
