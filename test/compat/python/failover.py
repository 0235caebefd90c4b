"""kazoo's recipes while an ensemble loses its leader, again and again.

Usage: failover.py <host:port,...>

Works until there is a node /over. Whoever has the lock raises the number in /plain-kazoo, without any other protection; so
others see how far it is. Prints `ok - <name>` or `not ok - <name>: <why>` for each recipe, and exits with 1 if any failed.
"""

import logging
import sys
import threading

from kazoo.client import KazooClient, KazooState

logging.basicConfig(level=logging.CRITICAL)

# Sessions must outlive every change of the leader, on a loaded machine too.
SESSION_SECONDS = 40
PATIENCE = 120
CLIENTS = 3

PLAIN = "/plain-kazoo"
OVER = "/over"


class Alone:
    """A place where nobody may meet anybody."""

    def __init__(self):
        self.inside = 0
        self.visits = 0
        self.guard = threading.Lock()

    def __enter__(self):
        with self.guard:
            self.inside += 1
            self.visits += 1
            if self.inside > 1:
                raise AssertionError("%d hold it at one time" % self.inside)

    def __exit__(self, *_):
        with self.guard:
            self.inside -= 1


def connected(hosts):
    client = KazooClient(hosts, timeout=SESSION_SECONDS)
    client.start(PATIENCE)
    return client


def is_over(client):
    return client.retry(client.exists, OVER) is not None


def catch_up(client):
    """Lets the next read show what the other clients have written through other servers."""
    client.retry(client.sync, "/")


def lock(clients):
    alone = Alone()

    def work(client):
        mutex = client.Lock("/kazoo-lock")
        while not is_over(client):
            with mutex, alone:
                value = int(client.retry(client.get, PLAIN)[0])
                client.retry(client.set, PLAIN, b"%d" % (value + 1))

    in_threads(clients, work)
    catch_up(clients[0])
    value = int(clients[0].get(PLAIN)[0])
    if value != alone.visits:
        raise AssertionError("%d holders have counted to %d" % (alone.visits, value))


def election(clients):
    alone = Alone()

    def lead():
        with alone:
            pass

    def work(client):
        candidate = client.Election("/kazoo-election")
        while not is_over(client):
            candidate.run(lead)

    in_threads(clients, work)


def counter(clients):
    done = []
    interruptions = []
    for client in clients:
        client.add_listener(
            lambda state: interruptions.append(state) if state == KazooState.SUSPENDED else None
        )

    def work(client):
        number = client.Counter("/kazoo-counter")
        while not is_over(client):
            number += 1
            done.append(1)

    in_threads(clients, work)
    catch_up(clients[0])
    value = clients[0].Counter("/kazoo-counter").value
    # What was not answered is done again, so that it may count twice.
    if not len(done) <= value <= len(done) + len(interruptions):
        raise AssertionError("%d additions have led to %d" % (len(done), value))


def barrier(clients):
    clients[0].Barrier("/kazoo-barrier").create()
    is_removed = threading.Event()

    def work(client):
        if client is clients[0]:
            over = threading.Event()

            @client.DataWatch(OVER)
            def watch(_data, stat):
                if stat is not None:
                    over.set()

            if not over.wait(PATIENCE):
                raise AssertionError("a watch has not told that it is over")
            is_removed.set()
            client.retry(client.Barrier("/kazoo-barrier").remove)
        else:
            # The server of this client can be behind that of the one that has created the barrier.
            client.retry(client.sync, "/kazoo-barrier")
            # A connection that is lost takes the watch of this recipe with it; so it is asked again.
            while not client.retry(client.Barrier("/kazoo-barrier").wait, 1):
                pass
            if not is_removed.is_set():
                raise AssertionError("the barrier let somebody pass before it was removed")

    in_threads(clients, work)


def in_threads(clients, work):
    errors = []

    def run(client):
        try:
            work(client)
        except Exception as error:
            errors.append(error)

    threads = [threading.Thread(target=run, args=(client,), daemon=True) for client in clients]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(PATIENCE)
        if thread.is_alive():
            raise AssertionError("a client does not go on")
    if errors:
        raise errors[0]


def main(hosts):
    first = connected(hosts)
    first.create(PLAIN, b"0")
    failures = []

    def run(recipe):
        clients = [connected(hosts) for _ in range(CLIENTS)]
        try:
            recipe(clients)
            print("ok - " + recipe.__name__, flush=True)
        except Exception as error:
            failures.append(error)
            print("not ok - %s: %r" % (recipe.__name__, error), flush=True)
        for client in clients:
            client.stop()

    recipes = [
        threading.Thread(target=run, args=(recipe,)) for recipe in (lock, election, counter, barrier)
    ]
    for thread in recipes:
        thread.start()
    for thread in recipes:
        thread.join()
    first.stop()
    sys.exit(1 if failures else 0)


if __name__ == "__main__":
    main(sys.argv[1])
