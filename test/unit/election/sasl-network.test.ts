import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import type { Link, Network } from '../../../election/ports.ts';
import { SaslNetwork } from '../../../election/sasl/sasl-network.ts';
import {
  type PeerPasswords,
  type PeerPort,
  saslPeersOf,
} from '../../../election/sasl/sasl-peers.ts';
import { encodeInitialMessage } from '../../../protocol/election-handshake.ts';
import { AuthStatus, encodeAuthMessage } from '../../../protocol/quorum-auth.ts';
import { SimClock } from '../../sim/clock.ts';
import { SimPeerNetwork } from '../../sim/peer-network.ts';
import { Random } from '../../support/random.ts';
import { describeNetwork } from './network-conformance.ts';

const OWN = { user: 'zk', password: 'secret' };
const PORT = 3888;
const INITIAL = encodeInitialMessage({
  sid: { hi: 0, lo: 1 },
  endpoints: [{ host: 'here', port: PORT }],
});

type Peers = Partial<PeerPasswords>;

/** Two hosts, each with the users of SASL that a test gives it. */
class World {
  readonly clock = new SimClock();
  readonly logs: string[] = [];
  readonly #network = new SimPeerNetwork({ clock: this.clock, random: new Random(1) });
  #nonceCount = 0;

  constructor() {
    this.#network.setResolvable('no-such-host.invalid', false);
  }

  /** Executes what is due next. Returns false if there is nothing. */
  step(): boolean {
    const next = this.clock.nextTimerMs;
    if (next === undefined) return false;
    this.clock.pass(next - this.clock.monotonicMs());
    this.clock.fireTimers();
    return true;
  }

  settle(): void {
    while (this.step());
  }

  /** @param peers null for a server without SASL */
  host(name: string, port: PeerPort, peers: Peers | null = {}): Network {
    const network = this.#network.startHost(name);
    if (peers === null) return network;
    const log = (_: object, message: string): void => void this.logs.push(message);
    const users = new Map([[OWN.user, OWN.password]]);
    const passwords = { users, isRequired: true, own: OWN, ...peers };
    const options = saslPeersOf(passwords, null, () => `${this.#nonceCount++}`);
    const trace = { debug: log, info: log, warn: log };
    return new SaslNetwork(options, port, { network, clock: this.clock, log: trace });
  }
}

describeNetwork('the simulated network with SASL', () => {
  const world = new World();
  let port = 1000;
  return {
    dialler: world.host('here', 'quorum'),
    acceptor: world.host('there', 'quorum'),
    host: 'there',
    freePort: async () => port++,
    run: async (promise) => {
      let isOver = false;
      const end = (): void => {
        isOver = true;
      };
      promise.then(end, end);
      while (!isOver) {
        world.step();
        await new Promise(setImmediate);
      }
      return promise;
    },
  };
});

/** Lets one server write to another. Returns what each side has seen. */
function converse(port: PeerPort, from: Peers | null, to: Peers | null, writes: readonly Buffer[]) {
  const world = new World();
  const here = world.host('here', port, from);
  const there = world.host('there', port, to);
  const seen = { received: '', dialler: [] as string[], acceptor: [] as string[] };
  there.listen([{ host: null, port: PORT }], {
    onListening: () => {},
    onFailed: () => {},
    onLink: (link) => ({
      onData: (chunk) => {
        seen.received += chunk.toString('latin1');
        link.write(Buffer.from('reply'));
      },
      onClosed: (reason) => seen.acceptor.push(reason),
    }),
  });
  world.settle();
  const link: Link = here.dial({ host: 'there', port: PORT }, 1000, {
    onOpen: () => {
      for (const bytes of writes) link.write(bytes);
    },
    onData: (chunk) => seen.dialler.push(chunk.toString()),
    onClosed: (reason) => seen.dialler.push(reason),
  });
  world.settle();
  return { ...seen, logs: world.logs };
}

const VOTE = Buffer.from('a long enough vote');

for (const port of ['election', 'quorum'] as const) {
  const writes = port === 'election' ? [INITIAL, VOTE] : [VOTE];
  const text = Buffer.concat(writes).toString('latin1');

  test(`servers with the right password use the ${port} port`, () => {
    for (const to of [{}, { isRequired: false }]) {
      const { received, dialler, acceptor, logs } = converse(port, {}, to, writes);
      equal(received, text);
      match(dialler.join(''), /^(reply)+$/);
      deepEqual([acceptor, logs], [[], []]);
    }
  });

  test(`servers without SASL use the ${port} port until it is required`, () => {
    for (const from of [null, { own: null }]) {
      equal(converse(port, from, { isRequired: false }, writes).received, text);
      const { received, acceptor, logs } = converse(port, from, {}, writes);
      deepEqual([received, logs.length], ['', 1]);
      match(acceptor[0]!, /^no authentication by SASL: it does not authenticate$/);
    }
  });

  test(`servers with a wrong password cannot use the ${port} port`, () => {
    for (const own of [
      { ...OWN, password: '' },
      { ...OWN, user: 'eve' },
    ]) {
      for (const isRequired of [true, false]) {
        const { received, dialler, logs } = converse(port, { own }, { isRequired }, writes);
        // Both sides log the failure.
        deepEqual([received, logs.length], ['', 2]);
        match(dialler[0]!, /cannot authenticate by SASL: the server rejects the user/);
      }
    }
  });
}

test('a server that only wants to be dialled back authenticates before it closes', () => {
  const world = new World();
  const there = world.host('there', 'election');
  const received: string[] = [];
  there.listen([{ host: null, port: PORT }], {
    onListening: () => {},
    onFailed: () => {},
    onLink: () => ({
      onData: (chunk) => received.push(chunk.toString('latin1')),
      onClosed: () => received.push('closed'),
    }),
  });
  world.settle();
  const link: Link = world.host('here', 'election').dial({ host: 'there', port: PORT }, 1000, {
    onOpen: () => {
      link.write(INITIAL);
      link.end();
    },
    onData: () => received.push('unexpected data'),
    onClosed: () => received.push('unexpected end'),
  });
  world.settle();
  deepEqual(received, [INITIAL.toString('latin1'), 'closed']);
});

/** Lets a server without SASL reply to one that authenticates. Returns the events of the latter. */
function dialPlainServer(reply: Buffer): readonly string[] {
  const world = new World();
  world.host('there', 'quorum', null).listen([{ host: null, port: PORT }], {
    onListening: () => {},
    onFailed: () => {},
    onLink: (link) => ({ onData: () => link.write(reply), onClosed: () => {} }),
  });
  world.settle();
  const events: string[] = [];
  world.host('here', 'quorum').dial({ host: 'there', port: PORT }, 1000, {
    onOpen: () => events.push('open'),
    onData: () => events.push('data'),
    onClosed: (reason) => events.push(reason),
  });
  world.settle();
  return events;
}

test('a server that authenticates takes nothing from one that replies without SASL', () => {
  deepEqual(dialPlainServer(VOTE), [
    'no authentication by SASL: cannot authenticate by SASL: the server does not expect it',
  ]);
});

test('a server that reports success without proof of the password is not believed', () => {
  const events = dialPlainServer(encodeAuthMessage({ status: AuthStatus.SUCCESS, token: null }));
  equal(events.length, 1);
  match(events[0]!, /the server does not know the password$/);
});

test('writes that wait for the authentication count as unsent', () => {
  const world = new World();
  world.host('there', 'election').listen([{ host: null, port: PORT }], {
    onListening: () => {},
    onFailed: () => {},
    onLink: () => ({ onData: () => {}, onClosed: () => {} }),
  });
  world.settle();
  let heldBytes = 0;
  const link: Link = world.host('here', 'election').dial({ host: 'there', port: PORT }, 1000, {
    onOpen: () => {
      link.write(INITIAL);
      const before = link.unsentBytes;
      link.write(VOTE);
      link.write(VOTE);
      heldBytes = link.unsentBytes - before;
    },
    onData: () => {},
    onClosed: () => {},
  });
  world.settle();
  deepEqual([heldBytes, link.unsentBytes], [2 * VOTE.length, 0]);
});

test('an accepted connection delivers nothing while paused, and ends after its writes', () => {
  const world = new World();
  const links: Link[] = [];
  const events: string[] = [];
  world.host('there', 'quorum').listen([{ host: null, port: PORT }], {
    onListening: () => {},
    onFailed: () => {},
    onLink: (link) => {
      links.push(link);
      return { onData: (chunk) => events.push(`there: ${chunk}`), onClosed: () => {} };
    },
  });
  world.settle();
  const dialled = world.host('here', 'quorum').dial({ host: 'there', port: PORT }, 1000, {
    onOpen: () => {},
    onData: (chunk) => events.push(`here: ${chunk}`),
    onClosed: () => events.push('here: closed'),
  });
  const eventsAfter = (act: () => void): string[] => {
    act();
    world.settle();
    return events.splice(0);
  };
  world.settle();
  const accepted = links[0]!;
  accepted.pause();
  deepEqual(
    eventsAfter(() => dialled.write(Buffer.from('a'))),
    [],
  );
  deepEqual(
    eventsAfter(() => accepted.resume()),
    ['there: a'],
  );
  accepted.write(Buffer.from('b'));
  deepEqual(
    eventsAfter(() => accepted.end()),
    ['here: b', 'here: closed'],
  );
});
