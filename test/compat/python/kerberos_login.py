"""kazoo with Kerberos: prints the id of the user of the ticket cache, or AUTHFAILED.

Usage: kerberos_login.py <host:port> [authorization id]
"""

import logging
import sys
import threading

from kazoo.client import KazooClient
from kazoo.protocol.states import KeeperState
from kazoo.security import ACL, Id, Permissions

logging.basicConfig(level=logging.CRITICAL)

options = {"mechanism": "GSSAPI", "service": "zookeeper"}
if len(sys.argv) > 2:
    options["authorization_id"] = sys.argv[2]
client = KazooClient(sys.argv[1], timeout=30, sasl_options=options)
refused = threading.Event()
client.add_listener(lambda _: client.client_state == KeeperState.AUTH_FAILED and refused.set())
try:
    client.start(60)
    # The server replaces the scheme auth by the id of the client.
    node = client.create("/who", acl=[ACL(Permissions.ALL, Id("auth", ""))], sequence=True)
except Exception:
    # Which call fails, and how, depends on the moment of the refusal.
    if not refused.wait(5):
        raise
    print("AUTHFAILED")
    sys.exit()
print(" ".join("%s:%s" % acl.id for acl in client.get_acls(node)[0]))
client.stop()
