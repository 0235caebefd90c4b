/** What a socket thread lets a client read, compared with the replies of the main thread. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestId } from '../../../../../client/digest-id.ts';
import type { Config } from '../../../../../config/config-type.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import type { ACL, Id } from '../../../../../protocol/generated/data.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../../../protocol/permission.ts';
import type { TcpTransport } from '../../../../../server/io/sockets/tcp-transport.ts';
import { ClientReads } from '../../../../../server/io/threads/client-reads.ts';
import { aclIdOfQuery } from '../../../../../server/io/threads/read-grants.ts';
import { RecordKind } from '../../../../../server/io/threads/records.ts';
import type { ThreadLink } from '../../../../../server/io/threads/thread-link.ts';
import { ThreadReads } from '../../../../../server/io/threads/thread-reads.ts';
import { createGarbagePolicy } from '../../../../../storage/io/garbage-collector.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { handshakeFrame, requestFrame } from '../../../../support/frames.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';
import {
  auth,
  create,
  read,
  remove,
  setAcl,
  setWatches,
} from '../../../../support/vectors/requests.ts';

const { exists, getData, getChildren, getChildren2 } = OpCode;
const SUPER = 'super:secret';
const USERS: readonly string[] = ['ann:a', 'bob:b'];
const ADDRESSES: readonly string[] = ['10.0.0.1', '10.0.1.1'];
const PATHS: readonly string[] = ['/a', '/b', '/c', '/d'];
const IDS: readonly Id[] = [
  { scheme: 'world', id: 'anyone' },
  { scheme: 'ip', id: '10.0.0.0/24' },
  ...USERS.map(idOf),
];
const REQUIRES_DIGEST = { enforceAuth: { enabled: true, schemes: ['digest'] } };
const ERR_AT = 16;

function idOf(credentials: string): Id {
  const [user = '', password = ''] = credentials.split(':');
  return { scheme: 'digest', id: digestId(user, password) };
}

/** Starts a server, and the reading part of a socket thread that has its tree. */
async function start(config: Partial<Config> = {}) {
  const server = await InProcessServer.start({
    config: { superDigest: idOf(SUPER).id, ...config },
  });
  const admin = server.session();
  admin.request(auth('digest', SUPER));
  const onQuery: ((query: Buffer) => void)[] = [];
  const link = {
    isCaughtUp: true,
    send: (id: number, kind: number, bytes: Buffer) => {
      if (kind === RecordKind.MAY_READ) onQuery[id]!(bytes);
    },
  };
  const thread = new ThreadReads(link as unknown as ThreadLink, 0xf_ffff, createGarbagePolicy());
  const { database } = server.recovery;
  const sharing = database.tree.share({ onMemory: (p) => thread.showPart(p), onChange: () => {} });
  thread.showTree(sharing.shared);

  const connect = (remoteAddress: string = ADDRESSES[0]!, onAccepted = (): void => {}) => {
    const output: Buffer[] = [];
    const write = (bytes: Buffer, done: () => void): void => {
      output.push(Buffer.from(bytes));
      done();
    };
    const transport = {
      remoteAddress,
      remotePort: 1,
      isEnding: false,
      write,
      pause() {},
      resume() {},
      end: () => {
        transport.isEnding = true;
      },
      destroy() {},
    };
    const handler = server.peer.accept(transport)!;
    onAccepted();
    const socket = transport as unknown as TcpTransport;
    const reads = new ClientReads(onQuery.length, socket, thread, () => {});
    onQuery.push((query) => {
      if (handler.mayRead?.(aclIdOfQuery(query)) === true) reads.onGrant(query);
    });
    const onMain = (bytes: Buffer): Buffer => {
      handler.onData(bytes);
      server.settle();
      return Buffer.concat(output.splice(0));
    };
    /** Returns whether the thread has answered, which the main thread must do with equal bytes. */
    const send = (bytes: Buffer): { isByThread: boolean; reply: Buffer } => {
      sharing.open(database.lastProcessedZxid);
      const answeredBytes = reads.answer(bytes);
      const reply = Buffer.concat(output.splice(0));
      if (answeredBytes > 0) assert.deepEqual(reply, onMain(bytes.subarray(0, answeredBytes)));
      if (answeredBytes === bytes.length) return { isByThread: true, reply };
      const rest = onMain(bytes.subarray(answeredBytes));
      reads.onReply(rest);
      return { isByThread: false, reply: rest };
    };
    send(handshakeFrame({}));
    /** Returns how the last of three equal reads ends, after which no grant is missing. */
    const outcomeOf = (path: string): string => {
      const frame = requestFrame(read(getData, path), 1);
      const { isByThread, reply } = [1, 2, 3].map(() => send(frame))[2]!;
      return `${isByThread ? 'thread' : 'main'} ${reply.readInt32BE(ERR_AT)}`;
    };
    return { send, outcomeOf, transport, handler };
  };
  return { admin, thread, sharing, connect };
}

function randomAcl(random: Random): readonly ACL[] {
  if (random.chance(10)) return OPEN_ACL_UNSAFE;
  return Array.from({ length: 1 + random.below(2) }, () => ({
    perms: random.pick([Permission.READ, Permission.ALL, Permission.WRITE, Permission.ADMIN]),
    id: random.pick(IDS),
  }));
}

for (const [name, config] of Object.entries({ optional: {}, required: REQUIRES_DIGEST })) {
  test(`a socket thread replies as the main thread does while ACLs and identities change, with ${name} authentication`, async () => {
    const outcomes = new Set<string>();
    for (let seed = 1; seed <= seedCount(2, 200); seed++) {
      const random = new Random(seed);
      const { admin, thread, connect } = await start(config);
      const clients = ADDRESSES.map((address) => connect(address));
      const randomRead = (): Buffer => {
        const type = random.pick([exists, getData, getChildren, getChildren2]);
        return requestFrame(read(type, random.pick(PATHS)), 1);
      };
      for (let step = 0; step < 500; step++) {
        const path = random.pick(PATHS);
        if (random.chance(10)) admin.request(create(path, { acl: randomAcl(random) }));
        if (random.chance(5)) admin.request(setAcl(path, randomAcl(random)));
        if (random.chance(3)) admin.request(remove(path));
        if (random.chance(1)) thread.grants.forget();
        const index = random.below(clients.length);
        const isNew = clients[index]!.transport.isEnding || random.chance(2);
        if (isNew) clients[index] = connect(random.pick(ADDRESSES));
        const client = clients[index]!;
        if (random.chance(isNew ? 50 : 2)) {
          const login = auth('digest', random.chance(10) ? SUPER : random.pick(USERS));
          const before = random.chance(30) ? [randomRead()] : [];
          client.send(Buffer.concat([...before, requestFrame(login, -4), randomRead()]));
          continue;
        }
        const { isByThread, reply } = client.send(randomRead());
        outcomes.add(`${isByThread ? 'thread' : 'main'} ${reply.readInt32BE(ERR_AT)}`);
      }
    }
    const byThread = [...outcomes].filter((outcome) => outcome.startsWith('thread'));
    assert.deepEqual(byThread.sort(), [`thread ${ErrorCode.NONODE}`, 'thread 0']);
    assert.ok(outcomes.has(`main ${ErrorCode.NOAUTH}`));
  });
}

test('a grant is for one connection and one ACL', async () => {
  const { admin, connect } = await start();
  const aclOf = (user: string): ACL[] => [{ perms: Permission.READ, id: idOf(user) }];
  admin.request(create('/a', { acl: aclOf('ann:a') }));
  const [ann, other] = [connect(), connect()];
  assert.equal(ann.outcomeOf('/a'), `main ${ErrorCode.NOAUTH}`);
  ann.send(requestFrame(auth('digest', 'ann:a'), -4));
  assert.equal(ann.outcomeOf('/a'), 'thread 0');
  assert.equal(other.outcomeOf('/a'), `main ${ErrorCode.NOAUTH}`);
  // This frees the first ACL, whose id a later one must not get.
  admin.request(setAcl('/a', aclOf('bob:b')));
  admin.request(create('/b', { acl: aclOf('eve:e') }));
  assert.equal(ann.outcomeOf('/a'), `main ${ErrorCode.NOAUTH}`);
  assert.equal(ann.outcomeOf('/b'), `main ${ErrorCode.NOAUTH}`);
});

test('a socket thread tells a client without the required authentication nothing', async () => {
  const { connect } = await start(REQUIRES_DIGEST);
  for (const path of ['/', '/missing']) {
    const client = connect();
    // The scheme `ip` is accepted, and is not the required one.
    client.send(requestFrame(auth('ip', ''), -4));
    const { isByThread, reply } = client.send(requestFrame(read(exists, path), 1));
    assert.equal(isByThread, false);
    assert.equal(reply.readInt32BE(ERR_AT), ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH);
  }
});

test('a socket thread asks again for the grants of another tree', async () => {
  const { admin, thread, sharing, connect } = await start({ skipAcl: true });
  admin.request(create('/a', { acl: [{ perms: Permission.WRITE, id: IDS[0]! }] }));
  const client = connect();
  assert.equal(client.outcomeOf('/a'), 'thread 0');
  thread.showTree(sharing.shared);
  assert.equal(client.send(requestFrame(read(getData, '/a'), 1)).isByThread, false);
});

test('a socket thread answers reads after requests with reserved xids', async () => {
  const { connect } = await start();
  const client = connect();
  for (const xid of [-2, -1, 0]) client.send(requestFrame({ op: OpCode.ping }, xid));
  client.send(requestFrame(setWatches({ hi: 0, lo: 0 }, { dataWatches: ['/missing'] }), -8));
  assert.equal(client.outcomeOf('/'), 'thread 0');
});

test('a socket thread answers the reads of a client that has waited above maxClientCnxns', async () => {
  const { connect } = await start({ maxClientCnxns: 1 });
  const first = connect(ADDRESSES[1]);
  const second = connect(ADDRESSES[1], () => first.handler.onClose());
  assert.equal(second.outcomeOf('/'), 'thread 0');
});
