"""kazoo with TLS: concurrent reads, large data, many clients, and a restart of the server.

Usage: secure.py <host:port> <key> <certificate> <certificate of the authority>

Prints `ok - <name>` or `not ok - <name>: <why>` for each check, and exits with 1 if one failed. When there are 20
ephemeral nodes, the caller must restart the server.
"""

import logging
import os
import sys
import threading

from kazoo.client import KazooClient, KazooState
from kazoo.handlers.threading import KazooTimeoutError

logging.basicConfig(level=logging.CRITICAL)

# Longer than any restart on a loaded machine.
SESSION_SECONDS = 60
PATIENCE = 60
# kazoo sends a ping after more than this time, and would only then find replies that it has overlooked.
REPLY_SECONDS = 15
MANY = int(os.environ.get("MANY_CLIENTS", "200"))


class Clients:
    def __init__(self, hosts, key, certificate, authority):
        self.hosts = hosts
        self.files = {"keyfile": key, "certfile": certificate}
        self.authority = authority

    def new(self, **options):
        retry = {"max_tries": -1, "delay": 0.5, "backoff": 1}
        tls = {"use_ssl": True, "ca": self.authority, **self.files, **options}
        return KazooClient(self.hosts, timeout=SESSION_SECONDS, connection_retry=retry, **tls)


def concurrent_reads(clients):
    client = clients.new()
    client.start(PATIENCE)
    client.create("/small", b"x" * 50)
    for count in (2, 3, 20, 200, 2000):
        replies = [client.get_async("/small") for _ in range(count)]
        for i, reply in enumerate(replies):
            try:
                reply.get(timeout=REPLY_SECONDS)
            except KazooTimeoutError:
                raise AssertionError("no reply to read %d of %d" % (i, count)) from None
    client.stop()


def large_data(clients):
    client = clients.new(verify_certs=False, ca=None)
    client.start(PATIENCE)
    data = b"x" * 1000000
    client.create("/large-kazoo", data)
    replies = [client.get_async("/large-kazoo") for _ in range(10)]
    if any(reply.get(timeout=PATIENCE)[0] != data for reply in replies):
        raise AssertionError("other data")
    client.stop()


def start_all(everybody):
    """Connects all at the same time."""
    started = [client.start_async() for client in everybody]
    for i, event in enumerate(started):
        if not event.wait(PATIENCE):
            raise AssertionError("client %d is not connected" % i)


def many_clients(clients):
    everybody = [clients.new() for _ in range(MANY)]
    start_all(everybody)
    replies = [client.exists_async("/") for client in everybody]
    for reply in replies:
        reply.get(timeout=PATIENCE)
    for client in everybody:
        client.stop()


def restart(clients):
    everybody = [clients.new() for _ in range(20)]
    start_all(everybody)
    resumed = [threading.Event() for _ in everybody]

    def listener(event):
        was_suspended = False

        def listen(state):
            nonlocal was_suspended
            was_suspended = was_suspended or state == KazooState.SUSPENDED
            if state == KazooState.LOST or (was_suspended and state == KazooState.CONNECTED):
                event.set()

        return listen

    for client, event in zip(everybody, resumed):
        client.add_listener(listener(event))
    sessions = [client.client_id[0] for client in everybody]
    for i, client in enumerate(everybody):
        client.create("/mine-%d" % i, ephemeral=True)
    for i, event in enumerate(resumed):
        if not event.wait(PATIENCE):
            raise AssertionError("client %d has not resumed its session" % i)
    stats = [client.exists_async("/mine-%d" % i) for i, client in enumerate(everybody)]
    owners = [stat.get(timeout=PATIENCE).owner_session_id for stat in stats]
    if owners != sessions:
        raise AssertionError("some sessions have ended")
    for client in everybody:
        client.stop()


def main(hosts, key, certificate, authority):
    clients = Clients(hosts, key, certificate, authority)
    failures = 0
    for check in (concurrent_reads, large_data, many_clients, restart):
        try:
            check(clients)
            print("ok - " + check.__name__, flush=True)
        except Exception as error:
            failures += 1
            print("not ok - %s: %r" % (check.__name__, error), flush=True)
    sys.exit(1 if failures else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
