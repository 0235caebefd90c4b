import { FOUR_LETTER_WORDS } from '../../../../config/four-letter-words.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { speaksHttp } from '../../../../server/ops/http/first-bytes.ts';
import { handshakeFrame, requestFrame, type SentOperation } from '../../../support/frames.ts';
import {
  ANY_STAT,
  encodeRequest,
  extendedHandshakeFrame,
  FLAGS_PATH,
  type KeeperRead,
  type KeeperWrite,
  wideRequestFrame,
} from '../../../support/keeper-requests.ts';
import * as requests from '../../../support/vectors/requests.ts';
import { inChunks, shared, type Target } from '../target.ts';
import { assertUnharmed, startServer } from './sim-server.ts';

const { auth, create, multi, onPath, read } = requests;
const IDS = { world: 'anyone', ip: '10.0.0.0/8', digest: 'ann:aGFzaA==', sasl: 'ann/host@REALM' };
const ACL = Object.entries(IDS).map(([scheme, id]) => ({ perms: 31, id: { scheme, id } }));

const KEEPER_WRITES: readonly KeeperWrite[] = [
  { kind: 'checkNotExists', path: '/a/k', version: -1 },
  { kind: 'createIfNotExists', path: '/a/k', data: 'x', acl: ACL },
  { kind: 'createIfNotExists', path: '/a/k/l', data: '', flags: 1 },
  { kind: 'checkStat', path: '/a/k', version: 0, stat: { ...ANY_STAT, numChildren: 1 } },
  { kind: 'tryRemove', path: '/a/k', version: 0 },
  { kind: 'removeRecursive', path: '/a/k', limit: 2 },
];
const LIST = { path: '/a', watch: true, filter: 'persistent' } as const;
const KEEPER_READS: readonly KeeperRead[] = [
  { kind: 'getData', path: FLAGS_PATH, watch: false },
  { kind: 'exists', path: '/a/k', watch: true },
  { kind: 'getChildren2', path: '/keeper', watch: true },
  { kind: 'filteredList', ...LIST },
  { kind: 'listWithStatAndData', ...LIST, withStat: true, withData: true },
  { kind: 'listRecursive', path: '/', limit: 5 },
];
const KEEPER_REQUESTS = [
  ...[...KEEPER_WRITES, ...KEEPER_READS].map(encodeRequest),
  encodeRequest({ kind: 'multi', ops: KEEPER_WRITES }),
  encodeRequest({ kind: 'multiRead', ops: KEEPER_READS }),
];
const WIDE_HANDSHAKE = extendedHandshakeFrame(11, [false]);

/**
 * The client port of a whole server, from the first byte to the requests of an anonymous session.
 */
export function clientPortTarget(): Target {
  const withServer = shared(500, startServer);
  const send = (input: Buffer, start: 'client' | 'session' | 'wide session') =>
    withServer((server) => {
      const { connection } = start === 'session' ? server.session() : server.client();
      if (start === 'wide session') {
        connection.send(WIDE_HANDSHAKE);
        server.settle();
        connection.take();
      }
      for (const chunk of inChunks(firstFrames(input))) {
        connection.send(chunk);
        server.settle();
      }
      const isAnswered = connection.take().length > 0;
      connection.reset();
      server.settle();
      assertUnharmed(server);
      return isAnswered;
    });
  const framesOf = (...all: SentOperation[]) =>
    Buffer.concat(all.map((it, at) => requestFrame(it, at + 1)));
  const common = { format: 'frames', maxBytes: 2 ** 20 } as const;
  const words = [...FOUR_LETTER_WORDS.filter((it) => it !== 'hash'), 'GET / HTTP/1.1\r\n'];
  return {
    sources:
      /^(protocol\/(client-codec|framing|keeper|multi|path|write)|server\/\w+\/(connection\/(auth|client-connection|keeper|long-lists|request-|wide)|request\/read\/(keeper|filtered|list|check)|auth\/.*-provider|admin\/four|http\/first|session\/handshake))/,
    entries: [
      {
        ...common,
        name: 'first bytes',
        seeds: [...words.map((word) => Buffer.from(`${word}\0\0\0\0\0\0\0\x01`))],
        run: (input) => speaksHttp(input) || send(input, 'client'),
      },
      {
        ...common,
        name: 'connect request',
        seeds: [
          Buffer.concat([handshakeFrame(), framesOf(auth('digest', 'a:b'), { op: OpCode.ping })]),
          Buffer.concat([
            WIDE_HANDSHAKE,
            wideRequestFrame({ op: OpCode.ping }, { hi: -1, lo: -2 }),
          ]),
          handshakeFrame({ readOnly: undefined }),
          handshakeFrame({ sessionId: { hi: 1, lo: 1 }, readOnly: true }),
        ],
        run: (input) => send(input, 'client'),
      },
      {
        ...common,
        name: 'authentication',
        seeds: [
          ...Object.entries({ ...IDS, x509: '', ensemble: 'one' }).map((it) =>
            framesOf(auth(...it), { op: OpCode.whoAmI }),
          ),
          framesOf(onPath(OpCode.sasl, ''), onPath(OpCode.sasl, 'username="ann",response=0')),
        ],
        run: (input) => send(input, 'session'),
      },
      {
        ...common,
        name: 'request',
        seeds: [
          ...Object.values(OpCode)
            .filter((op) => op > 0 && op !== OpCode.auth)
            .map((op) => read(op, '/a', true)),
          create('/a/c', { acl: ACL }),
          create('/a/d', { acl: [{ perms: 1, id: { scheme: 'ip', id: '1::2:3.4.5.6/64' } }] }),
          requests.setAcl('/a/b', ACL),
          requests.addWatch('/a', 1),
          requests.onWatches(OpCode.removeWatches, '/a', 3),
          requests.setWatches2(INT64_ZERO, { dataWatches: ['/a'], persistentWatches: ['/b'] }),
          multi(OpCode.multi, [
            create('/m'),
            requests.setData('/m', 'x'),
            requests.check('/m', 1),
            requests.remove('/m'),
          ]),
          multi(OpCode.multiRead, [read(OpCode.getData, '/a'), read(OpCode.getChildren, '/')]),
        ].map((it) => framesOf(it)),
        run: (input) => send(input, 'session'),
      },
      {
        ...common,
        name: 'request of ClickHouse Keeper',
        seeds: [...KEEPER_REQUESTS.map((it) => framesOf(it)), framesOf(...KEEPER_REQUESTS)],
        run: (input) => send(input, 'session'),
      },
      {
        ...common,
        name: 'request with an xid of 64 bits',
        seeds: [
          ...KEEPER_REQUESTS.map((it, lo) => wideRequestFrame(it, { hi: 1, lo })),
          wideRequestFrame(auth('digest', 'a:b'), { hi: -1, lo: -4 }),
          wideRequestFrame({ op: OpCode.ping }, { hi: -1, lo: -2 }),
          wideRequestFrame({ op: OpCode.closeSession }, { hi: 2 ** 31 - 1, lo: -1 }),
        ],
        run: (input) => send(input, 'wide session'),
      },
    ],
  };
}

/** The limit of time is meant for a few large requests, not for thousands of small ones. */
function firstFrames(input: Buffer): Buffer {
  let end = 0;
  for (let n = 0; n < 100; n++) end += 4 + (end + 4 <= input.length ? input.readUInt32BE(end) : 0);
  return input.subarray(0, end);
}
