/** Signals, retries and new sessions, with a test that acts as the server. */
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { JuteReader } from 'jute-ts';
import type { ClientOptions } from '../../../client/client-options.ts';
import { connect } from '../../../client/io/connect.ts';
import { OkapiClient } from '../../../client/okapi-client.ts';
import { repeat } from '../../../client/recipes/requests.ts';
import { acrossSessions } from '../../../client/recipes/sessions.ts';
import { readConnectRequest } from '../../../protocol/client-codec.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { readSetWatches2, writeGetChildrenResponse } from '../../../protocol/generated/proto.ts';
import { opCodeName } from '../../../protocol/op-code.ts';
import { EventType, Xid } from '../../../protocol/watch-event.ts';
import { frame } from '../../support/frames.ts';
import { continuations, ScriptedWorld } from './scripted-ports.ts';
import { connectResponse, notification, reply, SESSION_ID } from './server-frames.ts';

const NEW_ID = { hi: 2, lo: 2 };
const LOST = { name: 'CONNECTIONLOSS', mayHaveBeenExecuted: true };
const UNSENT = { name: 'AbortError', mayHaveBeenExecuted: false, message: /was not executed$/ };

/** A connected client, and what its server can do. */
class Stage {
  readonly world = new ScriptedWorld();
  readonly client: OkapiClient;

  constructor(options: Partial<ClientOptions> = {}) {
    const all = { servers: 'a:1', sessionTimeoutMs: 6000, ...options };
    this.client = new OkapiClient(all, this.world.ports);
    this.client.start();
    this.world.connection.events.onOpen();
    this.world.connection.send(connectResponse());
  }

  /** Runs the turns of the event loop until nothing is due. */
  async settle(): Promise<void> {
    do await continuations();
    while (this.world.runDeferred() > 0);
  }

  async cut(): Promise<void> {
    this.world.connection.events.onClosed('reset');
    await this.settle();
  }

  /** Waits for the next attempt, answers its handshake, and returns the delay in ms. */
  async accept(facts: Parameters<typeof connectResponse>[0] = {}): Promise<number> {
    const count = this.world.connections.length;
    let delayMs = 0;
    for (; this.world.connections.length === count; delayMs += 10) {
      assert(delayMs < 5000, 'the client must dial');
      this.world.advance(10);
    }
    this.world.connection.events.onOpen();
    this.world.connection.send(connectResponse(facts));
    await this.settle();
    return delayMs;
  }

  async expire(): Promise<void> {
    await this.cut();
    await this.accept({ timeOut: 0 });
  }

  /** Returns the operations of the present connection, with the paths of the ordinary ones. */
  sent(): string[] {
    return this.world.connection
      .requests()
      .map(({ xid, type, body }) => opCodeName(type) + (xid > 0 ? ` ${body.readString()}` : ''));
  }

  /** Answers the requests of the present connection from index `from` on. */
  async answer(from = 0, err: number = ErrorCode.OK): Promise<void> {
    const { connection } = this.world;
    for (const { xid } of connection.requests().slice(from)) {
      connection.send(
        reply({ xid, err, body: (w) => writeGetChildrenResponse(w, { children: [] }) }),
      );
    }
    await this.settle();
  }
}

test('an aborted request that was not sent is withdrawn, and frees its place', async () => {
  const stage = new Stage({ maxPendingCount: 3 });
  const { client } = stage;
  await stage.cut();
  const stop = new AbortController();
  void client.delete('/a');
  const aborted = client.delete('/b', -1, { signal: stop.signal });
  void client.delete('/c');
  stop.abort('why');
  await assert.rejects(aborted, { ...UNSENT, cause: 'why', path: '/b' });
  await assert.rejects(client.create('/e', null, { signal: stop.signal }), UNSENT);
  await assert.rejects(client.transaction().delete('/e').commit({ signal: stop.signal }), UNSENT);
  await stage.settle();
  void client.delete('/d');
  await stage.accept();
  assert.deepEqual(stage.sent(), ['delete /a', 'delete /c', 'delete /d']);
});

test('an aborted request that was sent rejects at once, and its reply sets no watch', async () => {
  const stage = new Stage();
  const stop = new AbortController();
  const events: unknown[] = [];
  const options = { signal: stop.signal, watch: (event: unknown) => events.push(event) };
  const aborted = stage.client.getChildren('/a', options);
  const next = stage.client.getChildren('/b');
  stop.abort();
  await assert.rejects(aborted, { name: 'AbortError', mayHaveBeenExecuted: true });
  await stage.answer();
  assert.deepEqual(await next, []);
  stage.world.connection.send(notification({ type: EventType.NodeDeleted, path: '/a' }));
  assert.deepEqual(events, []);
});

test('a signal has one listener while requests wait, and none afterwards', async () => {
  const stage = new Stage();
  const { client } = stage;
  const { signal } = new AbortController();
  const count = (): number => getEventListeners(signal, 'abort').length;
  for (let i = 0; i < 20; i++) void client.sync('/', { signal });
  assert.equal(count(), 1);
  await stage.answer();
  assert.equal(count(), 0);
  const lost = assert.rejects(client.sync('/', { signal }), LOST);
  await stage.cut();
  await lost;
  const connected = client.whenConnected({ signal });
  assert.equal(count(), 1);
  await stage.accept();
  await connected;
  assert.equal(count(), 0);
});

test('whenConnected and connect reject when their signal aborts', async () => {
  const stage = new Stage();
  await stage.cut();
  const stop = new AbortController();
  const waiting = stage.client.whenConnected({ signal: stop.signal });
  stop.abort();
  await assert.rejects(waiting, UNSENT);
  await assert.rejects(connect({ servers: '127.0.0.1:1', signal: stop.signal }), UNSENT);
});

test('close with a signal does not wait for a silent server', async () => {
  const { client, world } = new Stage();
  const stop = new AbortController();
  const closed = client.close({ signal: stop.signal });
  stop.abort();
  await closed;
  assert.deepEqual([client.state, world.connection.isClosed], ['closed', true]);
  assert.equal(world.pendingTimerCount, 0);
});

test('wrong options are TypeErrors that say what to write', async () => {
  const { client } = new Stage();
  const { signal } = new AbortController();
  await assert.rejects(client.sync('/', signal as never), /write \{ signal \}/);
  await assert.rejects(client.getData('/', { signal: {} as never }), /must be an AbortSignal/);
  await assert.rejects(client.sync('/', { retry: 3 as never }), /retry must be true or false/);
  for (const [options, message] of [
    [{ retry: { maxRetries: 1 } }, /use retryPolicy/],
    [{ retryPolicy: { retries: 1 } }, /use maxRetries/],
    [{ retryPolicy: { maxRetries: 1.5 } }, /a whole number/],
    [{ reopenSession: 'yes' }, /true or false/],
  ] as const) {
    await assert.rejects(connect({ servers: '', ...(options as object) }), message);
  }
});

test('a timeout says whether the request was sent, also in an earlier attempt', async () => {
  const stage = new Stage({ requestTimeoutMs: 50 });
  const timeout = (mayHaveBeenExecuted: boolean): object => ({
    name: 'REQUESTTIMEOUT',
    mayHaveBeenExecuted,
  });
  const sent = assert.rejects(stage.client.delete('/a', -1, { retry: true }), timeout(true));
  await stage.cut();
  const unsent = assert.rejects(stage.client.delete('/b'), timeout(false));
  stage.world.advance(50);
  await Promise.all([sent, unsent]);
});

test('the retry policy sends reads again, before later requests, and no write', async () => {
  const stage = new Stage({ retryPolicy: true });
  const { client } = stage;
  const reads = [client.getChildren('/a')];
  const lost = [client.delete('/w'), client.sync('/no', { retry: false })].map((request) =>
    assert.rejects(request, LOST),
  );
  reads.push(client.getChildren('/b'));
  await stage.cut();
  await Promise.all(lost);
  void client.delete('/later');
  await stage.accept();
  assert.deepEqual(stage.sent(), ['getChildren /a', 'getChildren /b', 'delete /later']);
  await stage.answer();
  assert.deepEqual(await Promise.all(reads), [[], []]);
});

test('a write with retry is sent again, unless it could follow a later write', async () => {
  const stage = new Stage();
  const { client } = stage;
  const lost = [client.delete('/a', -1, { retry: true }), client.delete('/b')].map((request) =>
    assert.rejects(request, LOST),
  );
  const again = assert.rejects(client.delete('/c', -1, { retry: true }), {
    name: 'NONODE',
    mayHaveBeenExecuted: true,
  });
  await stage.cut();
  const first = assert.rejects(client.delete('/d'), { name: 'NONODE', mayHaveBeenExecuted: false });
  await stage.accept();
  assert.deepEqual(stage.sent(), ['delete /c', 'delete /d']);
  await stage.answer(0, ErrorCode.NONODE);
  await Promise.all([...lost, again, first]);
});

test('retries end at their limit, and their delays double up to a sixth of the timeout', async () => {
  const stage = new Stage({ retryPolicy: { maxRetries: 5 } });
  const lost = assert.rejects(stage.client.sync('/'), LOST);
  const delaysMs: number[] = [];
  for (let i = 0; i < 5; i++) {
    await stage.cut();
    delaysMs.push(await stage.accept());
    assert.deepEqual(stage.sent(), ['sync /']);
  }
  assert.deepEqual(delaysMs, [100, 300, 600, 750, 750]);
  await stage.cut();
  await lost;
});

test('no retry follows an abort, an unreadable reply, or close', async () => {
  const stage = new Stage({ retryPolicy: true });
  const { client } = stage;
  const stop = new AbortController();
  const aborted = { name: 'AbortError', mayHaveBeenExecuted: true };
  const failures = [
    assert.rejects(client.getData('/unreadable'), LOST),
    assert.rejects(client.sync('/aborted', { signal: stop.signal }), aborted),
    assert.rejects(client.sync('/closed'), LOST),
  ];
  stage.world.connection.send(frame((w) => w.writeInt(1)));
  stop.abort();
  await stage.accept();
  assert.deepEqual(stage.sent(), ['sync /closed']);
  const closed = client.close();
  await stage.cut();
  await Promise.all([...failures, closed]);
});

test('the signal of the session aborts at its end, and at the start of close', async () => {
  const expiring = new Stage();
  const signal = expiring.client.sessionSignal;
  await expiring.cut();
  assert.equal(signal.aborted, false);
  await expiring.accept({ timeOut: 0 });
  assert.equal(signal.reason.name, 'SESSIONEXPIRED');
  assert.equal(expiring.client.hasEnded, true);
  assert.equal(expiring.world.pendingTimerCount, 0);

  const closing = new Stage();
  let sentCount = -1;
  closing.client.sessionSignal.onabort = () => {
    sentCount = closing.world.connection.requests().length;
  };
  void closing.client.close();
  assert.equal(sentCount, 0);
});

test('a new session gets identities and persistent watches, and reports what is gone', async () => {
  const stage = new Stage({ reopenSession: true, servers: 'a:1/app' });
  const { client, world } = stage;
  const seen: string[] = [];
  void client.addAuth('digest', 'a:b');
  void client.addWatch('/p', ({ type }) => seen.push(`persistent ${type}`));
  void client.getChildren('/c', { watch: ({ type, path }) => seen.push(`${type} ${path}`) });
  await stage.answer();
  const old = client.sessionSignal;
  old.onabort = () => seen.push('aborted');
  client.onState((state) => seen.push(state));
  client.onNewSession(() => seen.push('new session'));
  await stage.expire();
  assert.equal(client.hasEnded, false);
  assert.equal(client.session, null);
  await stage.accept({ sessionId: NEW_ID });

  const handshake = readConnectRequest(new JuteReader().reset(world.connection.received[0]!, 4));
  assert.deepEqual([handshake.sessionId.lo, handshake.lastZxidSeen.lo], [0, 0]);
  assert.deepEqual(stage.sent(), ['auth', 'setWatches2']);
  const watches = readSetWatches2(world.connection.requests()[1]!.body);
  assert.deepEqual([watches.persistentWatches, watches.childWatches], [['/app/p'], []]);
  world.connection.send(reply({ xid: Xid.AUTH }), reply({ xid: Xid.SET_WATCHES }));
  world.connection.send(notification({ type: EventType.NodeCreated, path: '/app/p' }));
  assert.equal(client.sessionSignal.aborted, false);
  await stage.cut();
  await stage.accept({ sessionId: NEW_ID });
  assert.deepEqual(seen, [
    ...['disconnected', 'aborted', 'expired', 'connecting', 'ChildWatchRemoved /c'],
    ...['connected', 'new session', 'persistent NodeCreated', 'disconnected', 'connected'],
  ]);
});

test('no request for the old session is sent in the new one', async () => {
  const stage = new Stage({ reopenSession: true, retryPolicy: true });
  const { client } = stage;
  const expired = (mayHaveBeenExecuted: boolean): object => ({
    name: 'SESSIONEXPIRED',
    mayHaveBeenExecuted,
  });
  const signal = client.sessionSignal;
  const failures = [assert.rejects(client.delete('/retried', -1, { retry: true }), expired(true))];
  await stage.cut();
  const cleanUp = (): Promise<void> => client.delete('/clean-up');
  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
  failures.push(
    assert.rejects(client.delete('/queued'), expired(false)),
    assert.rejects(client.sync('/').catch(cleanUp), expired(false)),
    assert.rejects(aborted.then(cleanUp), expired(false)),
  );
  const connected = client.whenConnected();
  client.onState((state) => state === 'expired' && void client.delete('/told'));
  await stage.accept({ timeOut: 0 });
  failures.push(assert.rejects(client.delete('/tied', -1, { signal }), expired(false)));
  await stage.accept({ sessionId: NEW_ID });
  await Promise.all([...failures, connected]);
  assert.deepEqual(stage.sent(), ['delete /told']);
});

test('a recipe goes on in the new session only where it asks for that', async () => {
  const stage = new Stage({ reopenSession: true, reconnectMinMs: 0 });
  const { client } = stage;
  const tied = assert.rejects(
    repeat(client, () => client.delete('/tied')),
    { name: 'SESSIONEXPIRED' },
  );
  await stage.answer(0, ErrorCode.THROTTLEDOP);
  await stage.cut();
  const across = acrossSessions(client, async () => {
    client.sessionSignal.throwIfAborted();
    await client.sync('/across');
  });
  await stage.accept({ timeOut: 0 });
  await stage.accept({ sessionId: NEW_ID });
  stage.world.advance(50);
  await stage.settle();
  assert.deepEqual(stage.sent(), ['sync /across']);
  await stage.answer();
  await Promise.all([tied, across]);
});

test('a client that gives up its session itself opens a new one, and keeps trying', async () => {
  const stage = new Stage({ reopenSession: true });
  await stage.cut();
  stage.world.advance(8000);
  await stage.settle();
  assert.equal(stage.client.state, 'connecting');
  stage.world.advance(60_000);
  await stage.accept({ sessionId: NEW_ID });
  assert.equal(stage.client.session?.id.lo, NEW_ID.lo);
});

for (const moment of ['signal', 'state'] as const) {
  test(`close prevents the new session when the ${moment} reports the expiry`, async () => {
    const stage = new Stage({ reopenSession: true });
    const { client, world } = stage;
    if (moment === 'signal') client.sessionSignal.onabort = () => void client.close();
    else client.onState((state) => state === 'expired' && void client.close());
    await stage.expire();
    assert.equal(client.state, 'closed');
    assert.equal(client.sessionSignal.aborted, true);
    assert.equal(world.pendingTimerCount, 0);
    await assert.rejects(client.whenConnected(), { name: 'SESSIONEXPIRED' });
  });
}

test('no new session follows a rejected identity, or replaces a session to resume', async () => {
  const stage = new Stage({ reopenSession: true });
  const rejected = assert.rejects(stage.client.addAuth('x', 'y'), { name: 'AUTHFAILED' });
  await stage.answer(0, ErrorCode.AUTHFAILED);
  await rejected;
  assert.deepEqual([stage.client.hasEnded, stage.world.pendingTimerCount], [true, 0]);

  const world = new ScriptedWorld();
  const resume = { id: SESSION_ID, password: Buffer.alloc(16), lastZxidSeen: NEW_ID };
  const client = new OkapiClient({ servers: 'a:1', resume, reopenSession: true }, world.ports);
  client.start();
  world.connection.events.onOpen();
  world.connection.send(connectResponse({ timeOut: 0 }));
  await assert.rejects(client.whenConnected(), { name: 'SESSIONEXPIRED' });
});
