import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { EnsembleSessions } from '../../../../vip/lease/ensemble-sessions.ts';
import type { ReadResult, WriteResult } from '../../../../vip/lease/ports.ts';
import type {
  ChangeResult,
  NewNode,
  OpenConnection,
  ServerConnection,
} from '../../../../vip/lease/server-connection.ts';
import { SimClock } from '../../../sim/clock.ts';

type Result = WriteResult | ReadResult | ChangeResult;

/** A connection whose replies the test sends. */
class FakeConnection implements ServerConnection {
  readonly onState: Parameters<OpenConnection>[0];
  isConnected: boolean;
  isDialing = false;
  isClosed = false;
  readonly calls: string[] = [];
  readonly watches: (() => void)[] = [];
  readonly #probes: ((isAnswered: boolean) => void)[] = [];
  readonly #replies: ((result: never) => void)[] = [];

  constructor(onState: FakeConnection['onState'], { isConnected }: { isConnected: boolean }) {
    this.onState = onState;
    this.isConnected = isConnected;
  }

  probe(onResult: (isAnswered: boolean) => void): void {
    this.#probes.push(onResult);
  }

  read(path: string, onResult: (result: ReadResult) => void, onChanged: () => void): void {
    this.watches.push(onChanged);
    this.#call(`read ${path}`, onResult);
  }

  list(path: string, onResult: (result: never) => void): void {
    this.#call(`list ${path}`, onResult);
  }

  write(_changes: unknown, onResult: (result: WriteResult) => void): void {
    this.#call('write', onResult);
  }

  create({ path }: NewNode, onResult: (result: ChangeResult) => void): void {
    this.#call(`create ${path}`, onResult);
  }

  setAcl(path: string, _acl: unknown, onResult: (result: ChangeResult) => void): void {
    this.#call(`setAcl ${path}`, onResult);
  }

  close(): void {
    this.isClosed = true;
  }

  answerProbes(): void {
    for (const probe of this.#probes.splice(0)) probe(true);
  }

  /** Replies to the oldest request. */
  reply(result: Result): void {
    if (result.kind !== 'unknown') this.answerProbes();
    this.#replies.shift()?.(result as never);
  }

  enter(state: 'connected' | 'disconnected' | 'expired'): void {
    this.isConnected = state === 'connected';
    this.onState(state);
  }

  #call(call: string, onResult: (result: never) => void): void {
    this.calls.push(call);
    this.#replies.push(onResult);
  }
}

const WRITTEN: WriteResult = { kind: 'written', versions: [5], wallMs: 1 };
const NODE: ReadResult = { kind: 'node', version: 1, data: Buffer.from('') };
const CHANGE = { path: '/x', version: 4, data: Buffer.from('') };

/** Two servers. The first connection with each is open at once. */
class World {
  readonly clock: SimClock = new SimClock();
  readonly connections: FakeConnection[] = [];
  readonly #open: OpenConnection = (onState) => {
    const connection = new FakeConnection(onState, { isConnected: this.connections.length < 2 });
    this.connections.push(connection);
    return connection;
  };
  readonly sessions: EnsembleSessions = new EnsembleSessions(
    [this.#open, this.#open],
    { chroot: '/vips', password: 'secret', requestLimitMs: 2400 },
    this.clock,
  );
  readonly one: FakeConnection = this.connections[0]!;
  readonly two: FakeConnection = this.connections[1]!;
  readonly results: string[] = [];

  /** Number of requests on each connection. */
  get counts(): readonly number[] {
    return this.connections.map(({ calls }) => calls.length);
  }

  write(): void {
    this.sessions.write([CHANGE], ({ kind }) => this.results.push(kind));
  }

  read(): void {
    const onChanged = (): number => this.results.push('changed');
    this.sessions.read('/x', ({ kind }) => this.results.push(kind), onChanged);
  }

  /** Runs a write that takes 800 ms on servers that are alive. */
  writeSlowly(): void {
    const before = this.two.calls.length;
    this.write();
    this.one.answerProbes();
    this.pass(60);
    this.two.answerProbes();
    this.pass(740);
    this.one.reply(WRITTEN);
    if (this.two.calls.length > before) this.two.reply({ kind: 'conflict' });
  }

  pass(ms: number): void {
    for (let i = 0; i < ms; i++) {
      this.clock.pass(1);
      this.clock.fireTimers();
    }
  }
}

test('a write is tried on the next server after 60 ms, and that server is first from then on', () => {
  const world = new World();
  world.write();
  world.one.answerProbes();
  world.pass(59);
  deepEqual(world.counts, [1, 0]);
  world.pass(1);
  deepEqual(world.counts, [1, 1]);
  world.two.reply(WRITTEN);
  deepEqual(world.results, ['written']);
  world.write();
  deepEqual(world.counts, [1, 2]);
});

test('a write that fails on a server is tried on the next one at once', () => {
  const world = new World();
  world.write();
  world.one.reply({ kind: 'unknown' });
  deepEqual(world.counts, [1, 1]);
});

test('a conflict counts only if no other copy of the write has caused it', () => {
  const world = new World();
  world.write();
  world.pass(60);
  world.two.reply({ kind: 'conflict' });
  deepEqual(world.results, []);
  world.one.reply(WRITTEN);
  deepEqual(world.results, ['written']);

  world.write();
  world.two.reply({ kind: 'conflict' });
  deepEqual(world.results, ['written', 'conflict']);
});

test('each server gets one copy of a write, which ends as unknown at the limit', () => {
  const world = new World();
  world.write();
  world.pass(60);
  for (const connection of world.connections) connection.answerProbes();
  world.pass(2339);
  deepEqual(world.results, []);
  world.pass(1);
  deepEqual(world.results, ['unknown']);
  deepEqual(world.counts, [1, 1]);
  equal(world.clock.timerCount, 0);
});

test('a slow ensemble gets no copies after two writes, unless the server is silent', () => {
  const world = new World();
  for (let count = 0; count < 5; count++) world.writeSlowly();
  deepEqual(world.counts, [5, 2]);
  equal(world.sessions.writeLatencyMs, 800);
  world.write();
  world.pass(60);
  deepEqual(world.counts, [6, 3]);
});

test('a standby connection replaces a silent one, and gets its request', () => {
  const world = new World();
  world.two.enter('disconnected');
  world.write();
  world.pass(500);
  const standby = world.connections[2]!;
  equal(world.one.isClosed, false);
  standby.enter('connected');
  deepEqual([world.one.isClosed, standby.calls], [true, ['write']]);
  world.one.reply({ kind: 'conflict' });
  standby.reply(WRITTEN);
  deepEqual(world.results, ['written']);
});

test('a late reply counts, and closes the standby connection', () => {
  const world = new World();
  world.two.enter('disconnected');
  world.write();
  world.pass(2000);
  world.one.reply(WRITTEN);
  deepEqual(world.results, ['written']);
  deepEqual([world.one.isClosed, world.connections[2]?.isClosed], [false, true]);
});

test('a request waits for a connection, also for that of a new session', () => {
  const world = new World();
  world.one.enter('expired');
  world.two.enter('disconnected');
  world.write();
  world.pass(1000);
  deepEqual(world.counts, [0, 0, 0]);
  world.connections[2]?.enter('connected');
  deepEqual(world.counts, [0, 0, 1]);
});

test('a watch event counts once, and only after the result', () => {
  const world = new World();
  world.read();
  world.pass(60);
  deepEqual(world.one.calls, ['read /vips/x']);
  world.two.watches[0]?.();
  deepEqual(world.results, []);
  world.one.reply(NODE);
  world.one.watches[0]?.();
  deepEqual(world.results, ['node', 'changed']);
});

test('a watch fires when its connection is lost', () => {
  const world = new World();
  world.read();
  world.one.reply(NODE);
  world.one.enter('disconnected');
  deepEqual(world.results, ['node', 'changed']);
});

test('a node is created with its parents, the chroot included, in one round trip', () => {
  const world = new World();
  world.sessions.create('/site/10.0.0.5', Buffer.from(''), () => {});
  deepEqual(world.one.calls, ['create /vips', 'create /vips/site', 'create /vips/site/10.0.0.5']);
});

test('adopt bypasses a silent server, and returns the nodes that it could not change', async () => {
  const world = new World();
  const failed = world.sessions.adopt(['/x', '/y']);
  world.pass(60);
  world.two.reply({ kind: 'done' });
  world.two.reply({ kind: 'failed' });
  deepEqual(await failed, ['/y']);
});

test('the watch on a server that is removed fires', () => {
  const world = new World();
  let added!: FakeConnection;
  const remove = world.sessions.add((onState) => {
    added = new FakeConnection(onState, { isConnected: true });
    return added;
  });
  world.read();
  world.pass(120);
  equal(added.calls.length, 1);
  remove();
  world.one.reply({ kind: 'missing' });
  deepEqual([world.sessions.connectedCount, world.results], [2, ['missing', 'changed']]);
});
