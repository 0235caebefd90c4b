# shellcheck shell=bash
# Read by zkServer.sh and zkCli.sh: sets the variables of Apache ZooKeeper's file of this name, and
# takes --config <directory> from the arguments. Your own settings belong in conf/zookeeper-env.sh.
ZOOBINDIR=$(dirname "$(readlink -f -- "${BASH_SOURCE[0]}")")
export ZOOBINDIR ZOOKEEPER_PREFIX=${ZOOBINDIR%/*}
if [ "${1-}" = --config ] && [ $# -gt 1 ]; then
  ZOOCFGDIR=$2
  shift 2
fi
export ZOOCFGDIR=${ZOOCFGDIR:-$ZOOKEEPER_PREFIX/conf}
