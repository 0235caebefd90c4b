import assert, { deepEqual, equal, match } from 'node:assert/strict';
import { connect, isIP, Server, Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Resolve } from '../../../election/io/peer-names.ts';
import { TcpNetwork } from '../../../election/io/tcp-network.ts';
import type { Link, LinkEvents, ListenEndpoint, Listener } from '../../../election/ports.ts';
import { SimClock } from '../../sim/clock.ts';
import { SimPeerNetwork } from '../../sim/peer-network.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutAddresses } from '../../support/loopback.ts';
import { Random } from '../../support/random.ts';
import { describeNetwork } from './network-conformance.ts';

const WITH_SECOND = { skip: await skipWithoutAddresses('127.0.0.2') };
const WITH_BOTH = { skip: await skipWithoutAddresses('127.0.0.2', '::1') };

describeNetwork('TCP', () => {
  const network = new TcpNetwork();
  return {
    dialler: network,
    acceptor: network,
    host: '127.0.0.1',
    freePort,
    run: (promise) => promise,
  };
});

describeNetwork('the simulated network', () => {
  const clock = new SimClock();
  const network = new SimPeerNetwork({ clock, random: new Random(1) });
  network.setResolvable('no-such-host.invalid', false);
  let port = 1000;
  return {
    dialler: network.startHost('here'),
    acceptor: network.startHost('there'),
    host: 'there',
    freePort: async () => port++,
    run: (promise) => run(clock, promise),
  };
});

/** Returns a resolver that replies when the test calls `answer`. */
function resolver(): { asked: string[]; resolve: Resolve; answer(address: string | null): void } {
  const asked: string[] = [];
  const waiting: ((address: string | null) => void)[] = [];
  return {
    asked,
    resolve: async (host) => {
      asked.push(host);
      const address =
        host === 'local' ? '127.0.0.1' : await new Promise<string | null>((it) => waiting.push(it));
      if (address === null) throw Object.assign(new Error('no such name'), { code: 'ENOTFOUND' });
      return [{ address, family: 4 }];
    },
    answer: (address) => {
      for (const done of waiting.splice(0)) done(address);
    },
  };
}

/** Dials in real time. Resolves with the first event. */
function dialled(
  network: TcpNetwork,
  host: string,
  port: number,
  timeoutMs = 5000,
): Promise<string> {
  return new Promise((resolve) => {
    const link = network.dial({ host, port }, timeoutMs, {
      onOpen: () => {
        link.destroy();
        resolve('open');
      },
      onData: () => {},
      onClosed: resolve,
    });
  });
}

test('TcpNetwork fails a dial at its time limit when the name is not resolved, and delays no other', async (t) => {
  const names = resolver();
  const network = new TcpNetwork({ resolve: names.resolve });
  const port = await freePort();
  const listener = await new Promise<Listener>((resolve) => {
    const made = network.listen([{ host: '127.0.0.1', port }], {
      onListening: () => resolve(made),
      onLink: () => ({ onData: () => {}, onClosed: () => {} }),
      onFailed: (reason) => {
        throw new Error(reason);
      },
    });
  });
  t.after(() => listener.close());
  const lost = dialled(network, 'lost', port, 50);
  equal(await dialled(network, 'local', port), 'open');
  equal(await lost, 'no answer from DNS within 50 ms');

  // Each dial resolves the name again, because its address may have changed.
  for (const [address, result, failure] of [
    [null, 'no such name', 'unknown'],
    ['127.0.0.1', 'open', undefined],
  ] as const) {
    const next = dialled(network, 'lost', port);
    names.answer(address);
    equal(await next, result);
    equal(network.nameFailureOf('lost'), failure);
  }
  deepEqual(names.asked, ['lost', 'local', 'lost', 'lost']);
});

/** Advances virtual time until a promise is settled. */
async function run<T>(clock: SimClock, promise: Promise<T>): Promise<T> {
  const state = { isSettled: false };
  const settle = (): void => {
    state.isSettled = true;
  };
  promise.then(settle, settle);
  await nextTurn();
  while (!state.isSettled) {
    const next = clock.nextTimerMs;
    if (next === undefined) throw new Error('nothing will happen any more');
    clock.pass(next - clock.monotonicMs());
    clock.fireTimers();
    await nextTurn();
  }
  return promise;
}

/** Returns the events of a dialled link with their times. */
function heard(clock: SimClock): { log: string[]; events: Parameters<TcpNetwork['dial']>[2] } {
  const log: string[] = [];
  const start = clock.monotonicMs();
  const say = (what: string): void => {
    log.push(`${what} after ${clock.monotonicMs() - start} ms`);
  };
  const events = {
    onOpen: () => say('open'),
    onData: (chunk: Buffer) => say(chunk.toString()),
    onClosed: (reason: string) => say(reason),
  };
  return { log, events };
}

function advance(clock: SimClock, ms: number): void {
  const end = clock.monotonicMs() + ms;
  for (;;) {
    const next = clock.nextTimerMs;
    if (next === undefined || next > end) break;
    clock.pass(next - clock.monotonicMs());
    clock.fireTimers();
  }
  clock.pass(end - clock.monotonicMs());
}

/** Returns a network on which `host` has these addresses. */
function networkWith(host: string, ...addresses: readonly string[]): TcpNetwork {
  const resolve: Resolve = async (asked) => {
    const found = addresses.map((address) => ({ address, family: isIP(address) }));
    if (asked !== host) throw new Error(`${asked} is unknown`);
    return found;
  };
  return new TcpNetwork({ resolve });
}

function listening(
  network: TcpNetwork,
  endpoints: readonly ListenEndpoint[],
): Promise<{ readonly listener: Listener; readonly heard: string }> {
  return new Promise((resolve) => {
    const listener = network.listen(endpoints, {
      onListening: (port) => resolve({ listener, heard: `listening ${port}` }),
      onFailed: (reason) => resolve({ listener, heard: reason }),
      onLink: (link) => {
        link.destroy();
        return { onData: () => {}, onClosed: () => {} };
      },
    });
  });
}

test(
  'TcpNetwork listens at every address of a name, and of several names',
  WITH_BOTH,
  async (t) => {
    const port = await freePort();
    const other = await freePort();
    const network = networkWith('zk1', '::1', '127.0.0.2');
    const { listener, heard } = await listening(network, [
      { host: 'zk1', port },
      { host: '127.0.0.1', port: other },
    ]);
    t.after(() => listener.close());
    equal(heard, `listening ${port}`);
    equal(await dialled(network, '::1', port), 'open');
    equal(await dialled(network, '127.0.0.2', port), 'open');
    equal(await dialled(network, '127.0.0.1', other), 'open');
    match(await dialled(network, '127.0.0.1', port), /ECONNREFUSED/);
    listener.close();
    match(await dialled(network, '127.0.0.2', port), /ECONNREFUSED/);
  },
);

test('TcpNetwork reports the address that is in use', WITH_SECOND, async (t) => {
  const port = await freePort();
  const taken = await listening(new TcpNetwork(), [{ host: '127.0.0.2', port }]);
  t.after(() => taken.listener.close());
  const network = networkWith('zk1', '127.0.0.1', '127.0.0.2');
  const { listener, heard } = await listening(network, [{ host: 'zk1', port }]);
  t.after(() => listener.close());
  match(heard, new RegExp(`EADDRINUSE.* 127\\.0\\.0\\.2:${port}`));
  match(await dialled(network, '127.0.0.1', port), /ECONNREFUSED/);
});

test('TcpNetwork connects to the address of a name on which a server listens', async (t) => {
  const port = await freePort();
  const { listener } = await listening(new TcpNetwork(), [{ host: '127.0.0.1', port }]);
  t.after(() => listener.close());
  for (const others of [['127.0.0.2'], ['::1'], ['::1', '127.0.0.3', '127.0.0.2']]) {
    const network = networkWith('zk1', ...others, '127.0.0.1');
    equal(await dialled(network, 'zk1', port), 'open', others.join());
  }
});

test('TcpNetwork delivers bytes of all lengths in the order in which they were written', async (t) => {
  const network = new TcpNetwork();
  const port = await freePort();
  const random = new Random(1);
  const received: Buffer[] = [];
  let close: () => void = () => {};
  const closed = new Promise<void>((resolve) => {
    close = resolve;
  });
  const listener = await new Promise<Listener>((resolve) => {
    const opened = network.listen([{ host: '127.0.0.1', port }], {
      onListening: () => resolve(opened),
      onFailed: (reason) => assert.fail(reason),
      onLink: () => ({ onData: (chunk) => void received.push(chunk), onClosed: close }),
    });
  });
  t.after(() => listener.close());
  const link = await new Promise<Link>((resolve) => {
    const dialled = network.dial({ host: '127.0.0.1', port }, 5000, {
      onOpen: () => resolve(dialled),
      onData: () => {},
      onClosed: assert.fail,
    });
  });
  const sent: Buffer[] = [];
  for (let i = 0; i < 2000; i += 1) {
    const bytes = Buffer.alloc(random.below(random.pick([50, 2100, 40_000])), i);
    sent.push(bytes);
    if (random.chance(5)) link.write(bytes, () => {});
    else link.write(bytes);
    if (random.chance(2)) await nextTurn();
  }
  link.end();
  await closed;
  deepEqual(Buffer.concat(received), Buffer.concat(sent));
  equal(link.unsentBytes, 0);
});

/** Returns both ends of a link to a host whose first address refuses connections. */
async function linkPair(t: TestContext, events: Omit<LinkEvents, 'onOpen'>) {
  const port = await freePort();
  const network = networkWith('zk1', '127.0.0.2', '127.0.0.1');
  let far: Promise<Link> | undefined;
  await new Promise((onListening) => {
    far = new Promise((resolve) => {
      const listener = network.listen([{ host: '127.0.0.1', port }], {
        onListening,
        onFailed: assert.fail,
        onLink: (link) => {
          resolve(link);
          return { onData: () => {}, onClosed: () => {} };
        },
      });
      t.after(() => listener.close());
    });
  });
  const near = network.dial({ host: 'zk1', port }, 5000, { ...events, onOpen: () => {} });
  t.after(() => near.destroy());
  return { near, far: await far! };
}

test('a dialled link delivers chunks that stay intact, and none while it is paused', async (t) => {
  const random = new Random(2);
  const received: Buffer[] = [];
  let [isPaused, pauseCount, earlyCount] = [false, 0, 0];
  let close: (reason: string) => void = () => {};
  const closed = new Promise<string>((resolve) => {
    close = resolve;
  });
  const { near, far } = await linkPair(t, {
    onClosed: close,
    onData: async (chunk) => {
      received.push(chunk);
      if (isPaused) earlyCount++;
      if (random.chance(50)) return;
      // A follower whose log is behind can do this within one turn.
      near.pause();
      near.resume();
      near.pause();
      isPaused = true;
      pauseCount++;
      for (let turn = 0; turn < 3; turn++) await nextTurn();
      isPaused = false;
      near.resume();
    },
  });
  const sent = Array.from({ length: 1000 }, (_, i) =>
    Buffer.alloc(random.below(random.pick([50, 2100, 40_000])), i),
  );
  for (const bytes of sent) {
    far.write(bytes);
    if (random.chance(10)) await nextTurn();
  }
  far.end();
  equal(await closed, 'closed by the other side');
  assert(Buffer.concat(received).equals(Buffer.concat(sent)));
  assert(pauseCount > 10);
  equal(earlyCount, 0);
});

test('a dialled link reports a close while it is paused', async (t) => {
  let close: (reason: string) => void = () => {};
  const closed = new Promise<string>((resolve) => {
    close = resolve;
  });
  const { near, far } = await linkPair(t, {
    onData: () => {
      near.pause();
      far.destroy();
    },
    onClosed: close,
  });
  far.write(Buffer.from('NEWLEADER'));
  equal(await closed, 'closed by the other side');
});

test('a dialled link stops reading while it is paused', async (t) => {
  const { near, far } = await linkPair(t, { onData: () => assert.fail(), onClosed: () => {} });
  t.after(() => far.destroy());
  near.pause();
  // The system buffers some MB. A link that read on would take all bytes.
  const bytes = Buffer.alloc(32 << 10);
  for (let turn = 0; turn < 2048; turn++) {
    far.write(bytes);
    await nextTurn();
  }
  assert(far.unsentBytes > 16 << 20, `${far.unsentBytes} bytes are unsent`);
});

test('a link passes the writes of a turn to the system in one call', async (t) => {
  let receivedBytes = 0;
  const { far } = await linkPair(t, {
    onData: (chunk) => {
      receivedBytes += chunk.length;
    },
    onClosed: () => {},
  });
  // The documented methods by which a stream writes one buffer, or several.
  const stream = Socket.prototype as Required<Socket>;
  const calls = [t.mock.method(stream, '_write'), t.mock.method(stream, '_writev')];
  let sentBytes = 0;
  const turns = [[20], [20, 200, 20], [900, 900, 900], [20, 5000, 20], [20]];
  for (const [turn, lengths] of turns.entries()) {
    for (const length of lengths) far.write(Buffer.alloc(length));
    sentBytes += lengths.reduce((sum, length) => sum + length);
    while (receivedBytes < sentBytes) await nextTurn();
    equal(calls[0]!.mock.callCount() + calls[1]!.mock.callCount(), turn + 1);
  }
});

test('TcpNetwork keeps listening when a connection could not be accepted', async (t) => {
  const network = new TcpNetwork();
  const port = await freePort();
  const listen = t.mock.method(Server.prototype, 'listen');
  const failures: string[] = [];
  let accept: (text: string) => void = () => {};
  const accepted = new Promise<string>((resolve) => {
    accept = resolve;
  });
  const listener = await new Promise<Listener>((resolve) => {
    const opened = network.listen([{ host: '127.0.0.1', port }], {
      onListening: () => resolve(opened),
      onFailed: (reason) => failures.push(reason),
      onLink: (link) => {
        accept('accepted');
        link.destroy();
        return { onOpen: () => {}, onData: () => {}, onClosed: () => {} };
      },
    });
  });
  t.after(() => listener.close());
  // Node.js does this when the system has no buffers or files for the connection.
  (listen.mock.calls[0]!.this as Server).emit('error', new Error('accept ENOBUFS'));
  const client = connect(port, '127.0.0.1');
  client.on('error', () => {});
  t.after(() => client.destroy());
  equal(await accepted, 'accepted');
  deepEqual(failures, []);
});

test('the simulated network fails a dial at its time limit when either direction is cut', () => {
  for (const [from, to] of [
    ['a', 'b'],
    ['b', 'a'],
  ] as const) {
    const clock = new SimClock();
    const network = new SimPeerNetwork({ clock, random: new Random(1), latencyMs: [1, 1] });
    const a = network.startHost('a');
    network.startHost('b');
    network.block(from, to);
    const { log, events } = heard(clock);
    a.dial({ host: 'b', port: 1 }, 300, events);
    advance(clock, 1000);
    deepEqual(log, ['no connection within 300 ms after 300 ms']);
  }
});

test('the simulated network fails a dial at its time limit when the reply is delayed', () => {
  const clock = new SimClock();
  const network = new SimPeerNetwork({ clock, random: new Random(1), latencyMs: [5, 5] });
  const a = network.startHost('a');
  const accepted = heard(clock);
  const b = network.startHost('b');
  b.listen([{ host: null, port: 1 }], {
    onListening: () => {},
    onLink: () => accepted.events,
    onFailed: () => {},
  });
  advance(clock, 1);
  const { log, events } = heard(clock);
  a.dial({ host: 'b', port: 1 }, 300, events);
  advance(clock, 6);
  network.block('b', 'a');
  advance(clock, 1000);
  deepEqual(log, ['no connection within 300 ms after 300 ms']);
  deepEqual(accepted.log, ['connection reset after 306 ms']);
});

test('the simulated network delivers bytes only when a cut direction is restored', () => {
  const clock = new SimClock();
  const options = { clock, random: new Random(1), latencyMs: [1, 1] as const, retransmitMs: 0 };
  const network = new SimPeerNetwork(options);
  const a = network.startHost('a');
  const b = network.startHost('b');
  const { log, events } = heard(clock);
  b.listen([{ host: null, port: 1 }], {
    onListening: () => {},
    onLink: () => events,
    onFailed: () => {},
  });
  advance(clock, 1);
  const link = a.dial({ host: 'b', port: 1 }, 300, heard(clock).events);
  advance(clock, 9);
  network.block('a', 'b');
  link.write(Buffer.from('x'), () => {});
  advance(clock, 90);
  deepEqual(log, []);
  network.unblock('a', 'b');
  advance(clock, 10);
  deepEqual(log, ['x after 100 ms']);
  network.reset('a', 'b');
  advance(clock, 10);
  equal(log.length, 2);
  match(log[1]!, /^connection reset/);
});

test('TcpNetwork returns all addresses of a name, and does not look up an IP address', async () => {
  const asked: string[] = [];
  const resolve: Resolve = async (host) => {
    asked.push(host);
    const found = [
      { address: '127.0.0.1', family: 4 },
      { address: '::1', family: 6 },
    ];
    if (host !== 'known') throw new Error('no such host');
    return found;
  };
  const network = new TcpNetwork({ resolve });
  deepEqual(await network.addressesOf('known'), ['127.0.0.1', '::1']);
  deepEqual(await network.addressesOf('::1'), ['::1']);
  await assert.rejects(network.addressesOf('other'), /no such host/);
  deepEqual(asked, ['known', 'other']);
});
