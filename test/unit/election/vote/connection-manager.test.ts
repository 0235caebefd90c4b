import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../election/membership/server-id.ts';
import type {
  ConnectionInput,
  ConnectionOptions,
  ConnectionOutput,
} from '../../../../election/vote/connection-events.ts';
import {
  ConnectionManager,
  MAX_ELECTION_FRAME_BYTES,
} from '../../../../election/vote/connection-manager.ts';
import {
  ANONYMOUS_SID,
  encodeInitialMessage,
  readInitialMessage,
} from '../../../../protocol/election-handshake.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { Random } from '../../../support/random.ts';

/**
 * Server 2 of 1, 2 and 3. It dials server 1, and server 3 dials it. Records its actions as text.
 */
class Manager {
  readonly manager: ConnectionManager;
  readonly warnings: string[] = [];
  now = 1000;

  constructor(options: Partial<ConnectionOptions> = {}) {
    const peers = [1, 2, 3].map(
      (id) => [toServerId(id), [{ host: `zk${id}`, port: 3888 }]] as const,
    );
    const settings = {
      myId: toServerId(2),
      endpoints: [{ host: 'zk2', port: 3888 }],
      peers: new Map(peers),
      handshakeTimeoutMs: 5000,
      maxHandshakeCount: 3,
      maxNonMemberCount: 2,
      ...options,
    };
    this.manager = new ConnectionManager(settings, {
      debug: () => {},
      info: () => {},
      warn: (facts, message) => this.warnings.push(`${message} ${JSON.stringify(facts)}`),
    });
  }

  step(input: ConnectionInput): string[] {
    return this.manager.step(this.now, input).map(shown);
  }

  send(to: number, text: string): string[] {
    return this.step({ kind: 'send', to: toServerId(to), body: Buffer.from(text) });
  }

  opened(link: number): string[] {
    return this.step({ kind: 'opened', link });
  }

  written(link: number): string[] {
    return this.step({ kind: 'written', link });
  }

  closed(link: number): string[] {
    return this.step({ kind: 'closed', link, reason: 'reset' });
  }

  accept(): number {
    const link = this.manager.nextLink();
    deepEqual(this.step({ kind: 'accepted', link, remote: 'somewhere:1' }), []);
    return link;
  }

  receive(link: number, ...chunks: readonly Buffer[]): string[] {
    return chunks.flatMap((chunk) => this.step({ kind: 'received', link, chunk }));
  }
}

function shown(output: ConnectionOutput): string {
  switch (output.kind) {
    case 'dial':
      return `dial ${output.link} ${output.endpoint.host}:${output.endpoint.port}`;
    case 'write': {
      const reading = readInitialMessage(output.bytes);
      const isFrame = output.bytes.readInt32BE(0) === output.bytes.length - 4;
      const text = isFrame ? output.bytes.toString('latin1', 4) : `(${reading.kind})`;
      return `write ${output.link} ${text}`;
    }
    case 'end':
    case 'destroy':
      return `${output.kind} ${output.link}`;
    case 'lost':
    case 'unreached':
      return `${output.kind} ${output.id}`;
    case 'received':
      return `from ${output.from}: ${output.body.toString('latin1')}`;
  }
}

function hello(sid: number, host = `zk${sid}`): Buffer {
  const endpoints = [{ host, port: 3888 }];
  return encodeInitialMessage({ sid: int64FromNumber(sid), endpoints });
}

function frame(text: string): Buffer {
  const bytes = Buffer.alloc(4 + text.length);
  bytes.writeInt32BE(text.length);
  bytes.write(text, 4);
  return bytes;
}

test('a message to the own server is delivered immediately, without a connection', () => {
  deepEqual(new Manager().send(2, 'a'), ['from 2: a']);
});

test('a connection to a smaller sid sends the own sid, then the message', () => {
  const m = new Manager();
  deepEqual(m.send(1, 'a'), ['dial 1 zk1:3888']);
  deepEqual(m.opened(1), ['write 1 (message)']);
  deepEqual(m.written(1), ['write 1 a']);
  deepEqual(m.written(1), []);
  deepEqual(m.receive(1, frame('b')), ['from 1: b']);
  deepEqual(m.manager.connected, [1]);
});

test('a connection to a larger sid sends the own sid, and the peer connects back', () => {
  const m = new Manager();
  deepEqual(m.send(3, 'a'), ['dial 1 zk3:3888']);
  deepEqual(m.opened(1), ['write 1 (message)', 'end 1']);
  deepEqual(m.manager.connected, []);
  const link = m.accept();
  deepEqual(m.receive(link, hello(3)), ['write 2 a']);
  deepEqual(m.receive(link, frame('b')), ['from 3: b']);
});

test('the manager reports peers that are unreachable or close the connection before a reply', () => {
  const m = new Manager();
  m.send(1, 'a');
  deepEqual(m.closed(1), ['unreached 1']);
  m.send(1, 'b');
  m.opened(2);
  m.written(2);
  // The peer has never sent anything. With an immediate reconnect this could repeat forever.
  deepEqual(m.closed(2), []);
  m.send(1, 'c');
  m.opened(3);
  m.written(3);
  m.receive(3, frame('d'));
  m.send(1, 'e');
  deepEqual(m.closed(3), ['lost 1']);
});

test('the manager limits immediate reconnects to a peer that closes each connection after a message', () => {
  const m = new Manager();
  let lostCount = 0;
  for (let link = 1; link <= 100; link++) {
    m.send(1, 'a');
    m.opened(link);
    m.written(link);
    m.receive(link, frame('b'));
    m.send(1, 'c');
    if (m.closed(link).includes('lost 1')) lostCount++;
    m.now += 50;
  }
  equal(lostCount, 5);
});

test('a larger sid is contacted again, after a delay, when it does not connect back', () => {
  const m = new Manager();
  m.send(3, 'a');
  m.opened(1);
  m.now += 199;
  deepEqual(m.send(3, 'b'), []);
  m.now += 1;
  deepEqual(m.send(3, 'c'), ['dial 2 zk3:3888']);
});

test('a larger sid is contacted again immediately when its own connection was lost', () => {
  const m = new Manager();
  m.send(3, 'a');
  m.opened(1);
  const link = m.accept();
  m.receive(link, hello(3), frame('b'));
  m.written(link);
  m.closed(link);
  deepEqual(m.send(3, 'c'), ['dial 3 zk3:3888']);
});

test('the manager connects back to a smaller sid at its configured address', () => {
  const m = new Manager();
  const link = m.accept();
  deepEqual(m.receive(link, hello(1, 'elsewhere')), ['destroy 1', 'dial 2 zk1:3888']);
  deepEqual(m.closed(2), ['dial 3 elsewhere:3888'], 'and then where it says that it is');
  deepEqual(m.opened(3), ['write 3 (message)']);
});

test('the manager replaces the connection when a smaller sid connects again', () => {
  const m = new Manager();
  m.send(1, 'a');
  m.opened(1);
  m.written(1);
  const link = m.accept();
  deepEqual(m.receive(link, hello(1)), ['destroy 2', 'destroy 1', 'dial 3 zk1:3888']);
  m.opened(3);
  deepEqual(m.written(3), ['write 3 a'], 'the last message may have been lost');
});

test('the manager also connects back to a server before 3.5', () => {
  const m = new Manager();
  const link = m.accept();
  const sid = Buffer.from('0000000000000001', 'hex');
  deepEqual(m.receive(link, sid), ['destroy 1', 'dial 2 zk1:3888']);
});

test('a new connection replaces the old one, and the last message is sent again', () => {
  const m = new Manager();
  const first = m.accept();
  m.receive(first, hello(3));
  m.send(3, 'a');
  m.written(first);
  const second = m.accept();
  deepEqual(m.receive(second, hello(3)), ['destroy 1', 'write 2 a']);
  deepEqual(m.receive(first, frame('late')), [], 'of the old nothing is heard');
  deepEqual(m.closed(first), []);
  deepEqual(m.manager.connected, [3]);
});

test('a new connection after an election gets its result, and not the last vote', () => {
  const m = new Manager();
  const first = m.accept();
  m.receive(first, hello(3));
  m.send(3, 'vote');
  m.written(first);
  deepEqual(m.step({ kind: 'established', body: Buffer.from('result') }), []);
  // A server with SASL waits for the first message.
  deepEqual(m.receive(m.accept(), hello(3)), ['destroy 1', 'write 2 result']);
});

test('the manager cancels a dial when the peer connects meanwhile', () => {
  const m = new Manager();
  m.send(3, 'a');
  const link = m.accept();
  deepEqual(m.receive(link, hello(3)), ['destroy 1', 'write 2 a']);
  deepEqual(m.opened(1), []);
});

test('only the newest message is queued', () => {
  const m = new Manager();
  m.send(1, 'a');
  m.send(1, 'b');
  m.opened(1);
  m.send(1, 'c');
  deepEqual(m.written(1), ['write 1 c']);
  m.send(1, 'd');
  m.send(1, 'e');
  deepEqual(m.written(1), ['write 1 e']);
  deepEqual(m.written(1), []);
});

test('a message that the network has accepted is sent again only when the connection is lost', () => {
  const m = new Manager();
  m.send(1, 'a');
  m.opened(1);
  deepEqual(m.written(1), ['write 1 a']);
  deepEqual(m.send(1, 'b'), []);
  deepEqual(m.closed(1), []);
  deepEqual(m.step({ kind: 'connectAll' }), ['dial 2 zk1:3888']);
  m.opened(2);
  deepEqual(m.written(2), ['write 2 b']);
});

test('a member to which nothing was sent is dialled on request, and once', () => {
  const m = new Manager();
  const connect = (id: number) => m.step({ kind: 'connect', to: toServerId(id) });
  deepEqual(connect(1), ['dial 1 zk1:3888']);
  deepEqual(connect(1), []);
  deepEqual(connect(99), []);
});

test('the manager reconnects for the next message when a peer is silent for five seconds after a write', () => {
  const m = new Manager();
  m.send(1, 'a');
  m.opened(1);
  m.written(1);
  m.now += 4999;
  deepEqual(m.written(1), []);
  deepEqual(m.send(1, 'b'), ['write 1 b']);
  m.written(1);
  m.now += 1;
  deepEqual(m.send(1, 'c'), ['destroy 1', 'dial 2 zk1:3888']);
});

test('the manager reconnects after five seconds without progress of a write, even if the peer sends', () => {
  const m = new Manager();
  m.send(1, 'a');
  m.opened(1);
  m.written(1);
  m.now += 100;
  m.receive(1, frame('its own vote'));
  deepEqual(m.send(1, 'b'), [], 'the network has not taken the first yet');
  m.now += 4999;
  deepEqual(m.step({ kind: 'connectAll' }), []);
  m.now += 1;
  deepEqual(m.step({ kind: 'connectAll' }), ['destroy 1', 'dial 2 zk1:3888']);
  m.opened(2);
  deepEqual(m.written(2), ['write 2 b']);
});

test('the manager does not reconnect to a peer that has replied, however long ago', () => {
  const m = new Manager();
  m.send(1, 'a');
  m.opened(1);
  m.written(1);
  m.written(1);
  m.receive(1, frame('b'));
  m.now += 600_000;
  deepEqual(m.send(1, 'c'), ['write 1 c']);
});

test('hasDelivered returns true when at least one peer has no queued message', () => {
  const m = new Manager();
  equal(m.manager.hasDelivered, false);
  m.send(1, 'a');
  m.send(3, 'a');
  equal(m.manager.hasDelivered, false);
  m.opened(1);
  equal(m.manager.hasDelivered, false);
  m.written(1);
  equal(m.manager.hasDelivered, true);
});

test('addresses are tried one by one in order, and again only for a new request', () => {
  const two = [
    { host: 'a', port: 1 },
    { host: 'b', port: 2 },
  ];
  const m = new Manager({ peers: new Map([[toServerId(1), two]]) });
  deepEqual(m.send(1, 'x'), ['dial 1 a:1']);
  deepEqual(m.send(1, 'y'), []);
  deepEqual(m.step({ kind: 'connectAll' }), []);
  deepEqual(m.closed(1), ['dial 2 b:2']);
  deepEqual(m.closed(2), ['unreached 1']);
  deepEqual(m.step({ kind: 'connectAll' }), ['dial 3 a:1']);
});

test('the last reachable address is tried first', () => {
  const two = [
    { host: 'a', port: 1 },
    { host: 'b', port: 2 },
  ];
  const m = new Manager({ peers: new Map([[toServerId(1), two]]) });
  m.send(1, 'x');
  deepEqual(m.closed(1), ['dial 2 b:2']);
  m.opened(2);
  m.closed(2);
  deepEqual(m.send(1, 'y'), ['dial 3 b:2']);
  deepEqual(m.closed(3), ['dial 4 a:1']);
});

test('dials to several servers run in parallel', () => {
  const m = new Manager();
  deepEqual([...m.send(1, 'a'), ...m.send(3, 'a')], ['dial 1 zk1:3888', 'dial 2 zk3:3888']);
});

test('the manager connects to a new member when the members change', () => {
  const m = new Manager();
  deepEqual(m.send(9, 'a'), []);
  match(m.warnings[0]!, /cannot send a vote: the server is not a member of the ensemble/);
  const peers = new Map([[toServerId(9), [{ host: 'zk9', port: 3888 }]]]);
  m.step({ kind: 'peersChanged', peers });
  deepEqual(m.send(9, 'a'), ['dial 1 zk9:3888']);
});

// -- non-members and invalid messages

test('a handshake may arrive in pieces and be followed by frames', () => {
  const m = new Manager();
  const link = m.accept();
  const bytes = Buffer.concat([hello(3), frame('a'), frame('b').subarray(0, 3)]);
  const pieces = [...bytes].map((byte) => Buffer.from([byte]));
  deepEqual(m.receive(link, ...pieces), ['from 3: a']);
  deepEqual(m.receive(link, frame('b').subarray(3)), ['from 3: b']);
});

const REFUSED: readonly (readonly [what: string, bytes: Buffer, says: RegExp])[] = [
  ['garbage', Buffer.from('GET / HTTP/1.1\r\n\r\n'), /unknown protocol version|out of range/],
  [
    'an unknown protocol version',
    Buffer.from('ffffffffffff0005', 'hex'),
    /unknown protocol version/,
  ],
  ['our own sid', hello(2), /look for a second server with myid 2/],
  ['a sid out of range', Buffer.from('7ffffffffffffff0', 'hex'), /out of range/],
];

for (const [what, bytes, says] of REFUSED) {
  test(`${what} is rejected with a warning`, () => {
    const m = new Manager();
    const link = m.accept();
    deepEqual(m.receive(link, bytes), ['destroy 1']);
    match(m.warnings[0]!, says);
    match(m.warnings[0]!, /somewhere:1/);
    deepEqual(m.receive(link, frame('a')), []);
    equal(m.manager.deadline, undefined);
  });
}

test('a connection is closed at the time limit when it sends no handshake', () => {
  const m = new Manager();
  m.accept();
  m.now += 100;
  m.accept();
  equal(m.manager.deadline, 6000);
  m.now = 6000;
  deepEqual(m.step({ kind: 'timeout' }), ['destroy 1']);
  equal(m.manager.deadline, 6100);
  m.closed(2);
  equal(m.manager.deadline, undefined);
});

test('the time limit of a handshake stays the same when it arrives in pieces', () => {
  const m = new Manager();
  const link = m.accept();
  m.now = 5999;
  m.receive(link, hello(3).subarray(0, 10));
  equal(m.manager.deadline, 6000);
});

test('the oldest connection without a handshake is closed when there are too many', () => {
  const m = new Manager();
  for (let count = 0; count < 3; count++) m.accept();
  const link = m.manager.nextLink();
  deepEqual(m.step({ kind: 'accepted', link, remote: 'x:1' }), ['destroy 1']);
  deepEqual(m.receive(link, hello(3)), []);
  deepEqual(m.manager.connected, [3]);
});

const BAD_LENGTHS = [0, -1, MAX_ELECTION_FRAME_BYTES + 1, 0x7fffffff];

for (const length of BAD_LENGTHS) {
  test(`a frame of ${length} bytes closes the connection`, () => {
    const m = new Manager();
    const link = m.accept();
    m.receive(link, hello(3), frame('good'));
    const header = Buffer.alloc(4);
    header.writeInt32BE(length);
    deepEqual(m.receive(link, Buffer.concat([frame('last'), header])), [
      'from 3: last',
      'destroy 1',
    ]);
    deepEqual(m.manager.connected, []);
  });
}

test('a frame of the maximum length is accepted', () => {
  const m = new Manager();
  const link = m.accept();
  m.receive(link, hello(3));
  const [received = ''] = m.receive(link, frame('x'.repeat(MAX_ELECTION_FRAME_BYTES)));
  equal(received.length, 'from 3: '.length + MAX_ELECTION_FRAME_BYTES);
});

test('a limited number of non-members is accepted, and a disconnected one no longer counts', () => {
  const m = new Manager();
  const [a, b, c] = [m.accept(), m.accept(), m.accept()] as [number, number, number];
  m.receive(a, hello(8));
  m.receive(b, hello(9));
  deepEqual(m.receive(c, hello(10)), ['destroy 3']);
  match(m.warnings[0]!, /not a member \(sid 10\), and 2 other non-members/);
  m.closed(a);
  const d = m.accept();
  deepEqual(m.receive(d, hello(10), frame('a')), ['from 10: a']);
});

test('the manager connects back to a joining server with a smaller sid at the address that it sent', () => {
  const m = new Manager({ myId: toServerId(7), peers: new Map() });
  const link = m.accept();
  deepEqual(m.receive(link, hello(5, 'joiner')), ['destroy 1', 'dial 2 joiner:3888']);
  deepEqual(m.send(5, 'a'), []);
  m.opened(2);
  deepEqual(m.written(2), ['write 2 a']);
});

test('each observer without an id keeps its own connection', () => {
  const m = new Manager();
  const bytes = encodeInitialMessage({ sid: ANONYMOUS_SID, endpoints: [{ host: 'o', port: 1 }] });
  const [a, b] = [m.accept(), m.accept()] as [number, number];
  deepEqual(m.receive(a, bytes, frame('x')), ['from -1: x']);
  deepEqual(m.receive(b, bytes, frame('y')), ['from -2: y']);
  deepEqual(m.send(-1, 'answer'), ['write 1 answer']);
});

test('members are served when non-members send random bytes', () => {
  const random = new Random(7);
  for (let round = 0; round < 300; round++) {
    const m = new Manager();
    const member = m.accept();
    m.receive(member, hello(3));
    for (let stranger = 0; stranger < 5; stranger++) {
      const link = m.manager.nextLink();
      m.step({ kind: 'accepted', link, remote: 'stranger:1' });
      const start = random.chance(50) ? hello(random.between(4, 9)) : Buffer.alloc(0);
      const bytes = Buffer.concat([start, random.bytes(random.below(60))]);
      m.receive(link, bytes);
    }
    deepEqual(m.receive(member, frame('a')), ['from 3: a']);
    deepEqual(m.send(3, 'b'), ['write 1 b']);
  }
});
