"""kazoo with SASL and DIGEST-MD5: identities, ACLs, and a session that is resumed on another server.

Usage: sasl.py <host:port> <host:port>

Both servers belong to one ensemble, or are the same. Their users include bob and super, which passes every ACL, and
`anyone` in an ACL stands for every user. Prints `ok - <name>` or `not ok - <name>: <why>` for each check, and exits with
1 if one failed.
"""

import logging
import queue
import sys
import threading
import traceback

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import AuthFailedError, InvalidACLError, NoAuthError
from kazoo.protocol.connection import _CONNECTION_DROP
from kazoo.protocol.states import KeeperState
from kazoo.security import ACL, Id, Permissions

logging.basicConfig(level=logging.CRITICAL)

PATIENCE = 60
PASSWORDS = {"bob": "b0b", "super": 'sup3r "secret"', "анна": "пароль"}
FIRST, SECOND = sys.argv[1:]


def new_client(user=None, password=None):
    options = None
    if user is not None:
        options = {
            "mechanism": "DIGEST-MD5",
            "username": user,
            "password": PASSWORDS.get(user) if password is None else password,
        }
    return KazooClient(FIRST, timeout=30, sasl_options=options)


def connected(user=None):
    client = new_client(user)
    client.start(PATIENCE)
    return client


def only(user, perms=Permissions.ALL):
    return [ACL(perms, Id("sasl", user))]


def raises(error, function, *args, **kwargs):
    try:
        result = function(*args, **kwargs)
    except error:
        return
    raise AssertionError("got %r, expected %s" % (result, error.__name__))


def protects(bob, anonymous):
    bob.create("/bob", b"1", acl=only("bob"))
    assert bob.get("/bob")[0] == b"1"
    raises(NoAuthError, anonymous.get, "/bob")
    raises(NoAuthError, anonymous.set, "/bob", b"2")


def expands_auth(bob, _):
    bob.create("/auth", acl=[ACL(Permissions.ALL, Id("auth", ""))])
    assert bob.get_acls("/auth")[0] == only("bob"), bob.get_acls("/auth")


def lets_super_pass(bob, _):
    bob.create("/super", acl=only("nobody"))
    raises(NoAuthError, bob.get, "/super")
    client = connected("super")
    client.get("/super")
    client.delete("/super")
    client.stop()


def lets_any_user_pass(bob, anonymous):
    bob.create("/any", acl=only("anyone", Permissions.READ))
    bob.get("/any")
    raises(NoAuthError, anonymous.get, "/any")


def checks_names(bob, _):
    for name in ["bob", "a/b", "bob@REALM", "zk/host@REALM", "@"]:
        bob.delete(bob.create("/name", acl=only(name) + only("bob")))
    for name in ["a@b@c", "a/b/c@d", "a@b/c"]:
        raises(InvalidACLError, bob.create, "/name", acl=only(name))


def rejects_wrong_passwords(*_):
    for user, password in [("bob", "bobo"), ("eve", "b0b")]:
        client = new_client(user, password)
        reasons = queue.Queue()

        def listen(state, client=client, reasons=reasons):
            if state == KazooState.LOST:
                reasons.put(client.client_state)

        client.add_listener(listen)
        # The client is connected for a moment, before it authenticates. `start` can miss that.
        client.start_async()
        reason = reasons.get(timeout=PATIENCE)
        assert reason == KeeperState.AUTH_FAILED, reason


def accepts_no_auth_packet(*_):
    client = connected()
    raises(AuthFailedError, client.add_auth, "sasl", "bob:b0b")
    client.stop()


def authenticates_again(bob, _):
    resumed = threading.Event()
    suspended = threading.Event()

    def listen(state):
        if state == KazooState.SUSPENDED:
            suspended.set()
        elif suspended.is_set():
            resumed.set()

    session = bob.client_id
    bob.add_listener(listen)
    bob.set_hosts(SECOND)
    bob._call(_CONNECTION_DROP, bob.handler.async_result())
    assert resumed.wait(PATIENCE), "the session is not resumed"
    assert bob.client_id == session
    assert bob.get("/bob")[0] == b"1"


CHECKS = {
    "an ACL for one user protects from others": protects,
    "the scheme auth stands for the user": expands_auth,
    "the super user passes every ACL": lets_super_pass,
    "letAnySaslUserDoX stands for every user": lets_any_user_pass,
    "ACLs accept names of Kerberos": checks_names,
    "a wrong password and an unknown user are rejected": rejects_wrong_passwords,
    "an auth packet does not authenticate": accepts_no_auth_packet,
    "a session that is resumed elsewhere authenticates again": authenticates_again,
}

failed = False
clients = connected("bob"), connected()
for name, check in CHECKS.items():
    try:
        check(*clients)
        print("ok - " + name)
    except Exception as error:
        failed = True
        print("not ok - %s: %r" % (name, error))
        traceback.print_exc()
for client in clients:
    client.stop()
sys.exit(failed)
