#!/usr/bin/env bash
# Apache ZooKeeper's zkCli.sh, which `okapi shell` replaces.
[ -n "${BASH_VERSION-}" ] || exec bash "$0" "$@"
. "$(dirname "$(readlink -f -- "$0")")/zkEnv.sh" || exit

# These files can have the login of the client.
for file in zookeeper-env.sh java.env; do
  if [ -f "$ZOOCFGDIR/$file" ]; then . "$ZOOCFGDIR/$file"; fi
done
export CLIENT_JVMFLAGS JVMFLAGS

# The script of the container image does the rest. It takes node from the PATH.
lib=$(dirname "$(readlink -f -- "$0")")/../lib
PATH=$lib:$PATH exec "$lib/cli/container/bin/zkCli.sh" "$@"
