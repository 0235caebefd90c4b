"""Deletes subtrees with kazoo. The command is the path. See culprit.ts."""

import os
import sys
import threading
import traceback

from kazoo.client import KazooClient
from kazoo.exceptions import NotEmptyError


def run(number, server, pulse, path):
    client = KazooClient(server, timeout=120)
    client.start(timeout=120)
    over = threading.Event()

    def beat():
        while not over.wait(0.1):
            client.set(pulse, b"")

    heart = threading.Thread(target=beat)
    heart.start()
    try:
        client.delete(path, recursive=True)
    except NotEmptyError:
        pass  # kazoo gives up halfway if a client creates a child.
    over.set()
    heart.join()
    client.stop()
    client.close()
    os.write(1, f"done {number}\n".encode())


def fail(failure):
    traceback.print_exception(failure.exc_type, failure.exc_value, failure.exc_traceback)
    os._exit(1)


threading.excepthook = fail
for line in sys.stdin:
    threading.Thread(target=run, args=line.split()).start()
