"""Reads a znode and a list of children that are longer than Java clients accept: host:port path-of-data path-of-list."""
import sys

from kazoo.client import KazooClient

server, data_path, list_path = sys.argv[1:]
client = KazooClient(hosts=server)
client.start(timeout=10)
print(len(client.get(data_path)[0]), len(client.get_children(list_path)))
client.stop()
