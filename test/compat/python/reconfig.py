"""kazoo changes the members of an ensemble, in which it must have the right to do so.

Usage: reconfig.py <host:port> <server line> <server line>

The server lines are those of an observer and of a participant that do not run. Prints `ok - <name>` or
`not ok - <name>: <why>` for each check, and exits with 1 if one failed.
"""

import logging
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import BadArgumentsError, BadVersionError, NewConfigNoQuorumError

logging.basicConfig(level=logging.CRITICAL)

PATIENCE = 60
CONFIG = "/zookeeper/config"


def reconfig(client, joining=None, leaving=None, new_members=None, from_config=-1):
    data, stat = client.reconfig(joining, leaving, new_members, from_config)
    lines = data.decode().split("\n")
    version = int(lines[-1].removeprefix("version="), 16)
    assert version == stat.mzxid, f"version {version:x} and mzxid {stat.mzxid:x}"
    return lines[:-1], version


def assert_raises(error, action):
    try:
        action()
    except error:
        return
    raise AssertionError(f"no {error.__name__}")


def check_observer(client, observer, _):
    changed = threading.Event()
    client.get(CONFIG, watch=lambda event: changed.set())
    before = client.get(CONFIG)[0].decode().split("\n")[:-1]
    members, version = reconfig(client, joining=observer)
    assert members == [*before, observer], members
    assert changed.wait(PATIENCE), "the watch has not fired"
    sid = observer.partition("=")[0].removeprefix("server.")
    members, _ = reconfig(client, leaving=sid, from_config=version)
    assert members == before, members


def check_all_members(client, observer, _):
    before = client.get(CONFIG)[0].decode().split("\n")[:-1]
    members, _ = reconfig(client, new_members=",".join([*before, observer]))
    assert members == [*before, observer], members
    members, _ = reconfig(client, new_members=",".join(before))
    assert members == before, members


def check_errors(client, observer, participant):
    version = client.get(CONFIG)[1].mzxid
    assert_raises(BadVersionError, lambda: reconfig(client, joining=observer, from_config=version + 1))
    assert_raises(BadArgumentsError, lambda: reconfig(client, joining="some thing"))
    assert_raises(NewConfigNoQuorumError, lambda: reconfig(client, new_members=participant))


CHECKS = {
    "an observer is added and removed, and a watch reports it": check_observer,
    "all members are given": check_all_members,
    "changes are rejected": check_errors,
}


def main():
    hosts, *lines = sys.argv[1:]
    client = KazooClient(hosts)
    client.start(PATIENCE)
    failed = False
    for name, check in CHECKS.items():
        try:
            check(client, *lines)
            print(f"ok - {name}")
        except Exception as error:  # each check is reported
            failed = True
            print(f"not ok - {name}: {error!r}")
    client.stop()
    sys.exit(1 if failed else 0)


main()
