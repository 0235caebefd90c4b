"""kazoo, which resumes its session while a write is pending, and begins with the same xids again.

Usage: resume.py <host:port> <pid>

The first is a server, the second the process without which the ensemble has no quorum. Prints `ok - <name>` or
`not ok - <name>: <why>`, and exits with 1 if it failed.
"""

import logging
import os
import re
import signal
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, NodeExistsError
from kazoo.protocol.connection import _CONNECTION_DROP

logging.basicConfig(level=logging.CRITICAL)

SESSION_SECONDS = 40
PATIENCE = 60


def connected(hosts):
    client = KazooClient(hosts, timeout=SESSION_SECONDS)
    client.start(PATIENCE)
    return client


def wait_for_pending_request(client):
    deadline = time.monotonic() + PATIENCE
    while not re.search("^Outstanding: [1-9]", client.command(b"srvr"), re.MULTILINE):
        if time.monotonic() > deadline:
            raise AssertionError("the request has not reached the server")


def wait_until_sent(client, request):
    """The server does not read it, and so does not count it, while an earlier write is pending."""
    deadline = time.monotonic() + PATIENCE
    while not (client._pending or request.ready()):
        if time.monotonic() > deadline:
            raise AssertionError("the request was not sent")
    client.command(b"srvr")


def reconnect(client):
    suspended, resumed = threading.Event(), threading.Event()

    def listen(state):
        if state == KazooState.SUSPENDED:
            suspended.set()
        elif suspended.is_set():
            resumed.set()

    client.add_listener(listen)
    client._call(_CONNECTION_DROP, client.handler.async_result())
    if not resumed.wait(PATIENCE):
        raise AssertionError("the session is not resumed")
    client.remove_listener(listen)


def check_lock(hosts, pid):
    holder, client = connected(hosts), connected(hosts)
    holder.create("/lock", ephemeral=True)
    os.kill(pid, signal.SIGSTOP)
    try:
        pending = client.create_async("/pending")
        wait_for_pending_request(client)
        reconnect(client)
        lock = client.create_async("/lock", ephemeral=True)
        wait_until_sent(client, lock)
    finally:
        os.kill(pid, signal.SIGCONT)
    try:
        pending.get(timeout=PATIENCE)
        raise AssertionError("a lost request was answered")
    except ConnectionLoss:
        pass
    try:
        raise AssertionError("create returned %s" % lock.get(timeout=PATIENCE))
    except NodeExistsError:
        pass
    if client.exists("/pending") is None:
        raise AssertionError("the pending write was not carried out")
    client.stop()
    holder.stop()


def check_read(hosts, pid):
    client = connected(hosts)
    os.kill(pid, signal.SIGSTOP)
    try:
        client.create_async("/unread")
        wait_for_pending_request(client)
        reconnect(client)
        read = client.exists_async("/unread")
        wait_until_sent(client, read)
    finally:
        os.kill(pid, signal.SIGCONT)
    if read.get(timeout=PATIENCE) is None:
        raise AssertionError("the read has passed the write")
    client.stop()


CHECKS = {
    "a lock that another session holds is not taken after a reconnect": check_lock,
    "a read after a reconnect sees the pending write": check_read,
}


def main(hosts, pid):
    for name, check in CHECKS.items():
        try:
            check(hosts, int(pid))
            print("ok - " + name)
        except Exception as error:
            print("not ok - %s: %r" % (name, error))
            sys.exit(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
