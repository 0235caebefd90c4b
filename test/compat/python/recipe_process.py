"""Runs kazoo's recipes on command.

Usage: recipe_process.py <host:port,...>

test/compat/recipes/recipe-process.ts describes the commands.
"""

import gc
import json
import logging
import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from kazoo.client import KazooClient
from kazoo.recipe.cache import TreeCache, TreeEvent
from kazoo.recipe.lock import Lock, ReadLock, WriteLock

logging.basicConfig(level=logging.CRITICAL)

# A session must outlive every change of the leader, also on a loaded machine.
SESSION_SECONDS = 120
FOREVER = {"max_tries": -1, "delay": 0.05, "max_delay": 0.5}
ID = "kazoo"

clients = []
states = []
# The function that `release` calls, by key.
held = {}
output = threading.Lock()


# With Curator's names, because Curator cannot sort kazoo's.
class CuratorLock(Lock):
    _NODE_NAME = "-lock-"
    _EXCLUDE_NAMES = ["-lock-"]


class CuratorReadLock(Lock):
    _NODE_NAME = "-__READ__"
    _EXCLUDE_NAMES = ["__WRIT__"]


class CuratorWriteLock(Lock):
    _NODE_NAME = "-__WRIT__"
    _EXCLUDE_NAMES = ["__WRIT__", "__READ__"]


class CuratorLatch(Lock):
    _NODE_NAME = "-latch-"
    _EXCLUDE_NAMES = ["-latch-"]


LOCKS = {
    "lock": Lock,
    "read": ReadLock,
    "write": WriteLock,
    "lock with patterns": partial(Lock, extra_lock_patterns=["-lock-"]),
    "read with patterns": partial(ReadLock, extra_lock_patterns=["__WRIT__"]),
    "write with patterns": partial(WriteLock, extra_lock_patterns=["__WRIT__", "__READ__"]),
    "CuratorLock": CuratorLock,
    "CuratorReadLock": CuratorReadLock,
    "CuratorWriteLock": CuratorWriteLock,
}
# The lock that replaces the one of the election.
ELECTIONS = {
    "election": None,
    "latch": CuratorLatch,
    "selector": CuratorLock,
    "latch with patterns": partial(Lock, extra_lock_patterns=["-latch-"]),
    "selector with patterns": partial(Lock, extra_lock_patterns=["-lock-"]),
}


def op_open(count):
    for client in clients:
        client.stop()
        client.close()
    clients.clear()
    for _ in range(count):
        client = KazooClient(sys.argv[1], SESSION_SECONDS, connection_retry=FOREVER, command_retry=FOREVER)
        client.add_listener(states.append)
        client.start(SESSION_SECONDS)
        clients.append(client)
    return hex(clients[0].client_id[0]) if clients else None


def op_states():
    return states


def op_acquire(key, recipe, path):
    if recipe in ELECTIONS:
        held[key] = elect(election_of(recipe, path))
        return
    lock = LOCKS[recipe](clients[0], path)
    lock.acquire()
    held[key] = lock.release


def election_of(recipe, path):
    election = clients[0].Election(path, ID)
    if ELECTIONS[recipe] is not None:
        election.lock = ELECTIONS[recipe](clients[0], path, ID)
    return election


def elect(election):
    leads, resigns = threading.Event(), threading.Event()

    def lead():
        leads.set()
        resigns.wait()

    threading.Thread(target=election.run, args=(lead,)).start()
    leads.wait()
    return resigns.set


def op_release(key):
    held.pop(key)()


def op_leader(recipe, path):
    clients[0].sync(path)
    return election_of(recipe, path).contenders()[0]


def op_register(key, path, instance):
    node = "%s/%s/%s" % (path, instance["name"], instance["id"])
    record = {**instance, "registrationTimeUTC": int(time.time() * 1000), "serviceType": "DYNAMIC"}
    clients[0].create(node, json.dumps(record).encode(), ephemeral=True, makepath=True)
    held[key] = lambda: clients[0].delete(node)


def op_instances(path, name):
    client, service = clients[0], "%s/%s" % (path, name)
    client.sync(service)
    return [json.loads(client.get("%s/%s" % (service, child))[0]) for child in client.get_children(service)]


def op_put(path, text, priority):
    clients[0].LockingQueue(path).put(text.encode(), priority)


def op_drain(path):
    clients[0].sync(path)
    queue, texts = clients[0].LockingQueue(path), []
    while (data := queue.get(0)) is not None:
        texts.append(data.decode())
        queue.consume()
    return texts


def op_contend(path, ms):
    deadline = time.monotonic() + ms / 1000
    holder, handovers = None, 0

    def contend(client):
        nonlocal holder, handovers
        lock = client.Lock(path)
        while time.monotonic() < deadline:
            with lock:
                handovers += holder is not client
                holder = client

    with ThreadPoolExecutor(len(clients)) as threads:
        list(threads.map(contend, clients))
    return handovers


def op_fill(key, path):
    cache = TreeCache(clients[0], path)
    filled = threading.Event()
    count = 0

    def listen(event):
        nonlocal count
        count += event.event_type == TreeEvent.NODE_ADDED
        if event.event_type == TreeEvent.INITIALIZED:
            filled.set()

    cache.listen(listen)
    cache.start()
    filled.wait()
    held[key] = cache.close
    return count


def op_heap():
    """Adds up the reachable objects. tracemalloc would slow down what is measured."""
    gc.collect()
    sizes = {}
    found = gc.get_objects()
    while found:
        unseen = {id(each): each for each in found if id(each) not in sizes}
        sizes.update((address, sys.getsizeof(each)) for address, each in unseen.items())
        found = gc.get_referents(*unseen.values())
    return sum(sizes.values())


def answer(command):
    reply = {"id": command.pop("id")}
    try:
        reply["result"] = globals()["op_" + command.pop("op")](**command)
    except Exception as error:
        reply["error"] = repr(error)
    with output:
        print(json.dumps(reply), flush=True)


for line in sys.stdin:
    threading.Thread(target=answer, args=(json.loads(line),)).start()
os._exit(0)
