import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { EventType } from '../../../../../protocol/watch-event.ts';
import { TurnBudget } from '../../../../../server/turn-budgets.ts';
import type { EncodedTxn } from '../../../../../storage/txn/encoded-txn.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { InProcessServer, simConfig } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { create, read, setData, setWatches } from '../../../../support/vectors/requests.ts';

for (const { count, dataBytes, share } of [
  { count: 900, dataBytes: 1, share: 100 },
  { count: 20, dataBytes: 10_000, share: 4 },
]) {
  test(`another client follows ${share} of ${count} requests with ${dataBytes} bytes`, async () => {
    const server = await InProcessServer.start();
    const [greedy, other] = [server.session(), server.session()];
    const before = other.request(create('/a')).zxid.lo;
    server.advance(TurnBudget.CONTENDED_MS);
    const xids = greedy.sendTogether(Array(count).fill(setData('/a', 'x'.repeat(dataBytes))));
    assert.equal(other.request(create('/b')).zxid.lo - before, share + 1);
    assert.deepEqual(
      greedy.takeNotes(),
      xids.map((xid) => `reply ${xid} 0`),
    );
    assert.equal(greedy.connection.isPaused, false);
  });
}

test('the server executes all received writes when the client leaves before their share', async () => {
  const server = await InProcessServer.start();
  const [leaving, other] = [server.session(), server.session()];
  leaving.sendTogether(Array.from({ length: 900 }, (_, i) => create(`/n${i}`)));
  server.turn();
  assert.equal(leaving.connection.isPaused, true);
  leaving.connection.reset();
  server.settle();
  assert.equal(other.request(read(OpCode.exists, '/n899')).err, 0);
});

test('a client receives the replies to all received reads when it is moved', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.sendTogether(Array(900).fill(read(OpCode.exists, '/')));
  server.turn();
  assert.equal(server.ops.http.commands.shedConnections(100), 1);
  server.settle();
  assert.equal(client.take().length, 900);
  assert.equal(client.ended, 'closed');
});

const { SHARE_REQUESTS, SMALL_SHARE_REQUESTS, CONTENDED_MS, LONG_INPUT_MS } = TurnBudget;
const EXISTS = read(OpCode.exists, '/');

/** Returns a server with two sessions, which have been silent for a while. */
async function twoClients(): Promise<[InProcessServer, NetworkClient, NetworkClient]> {
  const server = await InProcessServer.start();
  const [first, second] = [server.session(), server.session()];
  server.advance(CONTENDED_MS);
  return [server, first, second];
}

/** Runs three turns, and returns the number of requests that the last has processed. */
function requestsInTurn(server: InProcessServer): number {
  server.turn();
  server.turn();
  const before = server.peer.stats.packetsReceived;
  server.turn();
  return server.peer.stats.packetsReceived - before;
}

test('a greedy client has small shares only while another client sends single requests', async () => {
  const [server, greedy, other] = await twoClients();
  const xids = greedy.sendTogether(Array(2000).fill(EXISTS));
  assert.equal(requestsInTurn(server), SHARE_REQUESTS);
  other.ping();
  assert.equal(requestsInTurn(server), SHARE_REQUESTS);
  other.send(EXISTS);
  assert.equal(requestsInTurn(server), SMALL_SHARE_REQUESTS);
  server.clock.pass(CONTENDED_MS);
  assert.equal(requestsInTurn(server), SHARE_REQUESTS);
  server.settle();
  assert.deepEqual(
    greedy.takeNotes(),
    xids.map((xid) => `reply ${xid} 0`),
  );
});

test('a client whose requests fit into a share is not slowed by single requests', async () => {
  const [server, client, other] = await twoClients();
  // A single request ends the greedy state.
  client.sendTogether(Array(500).fill(EXISTS));
  server.settle();
  client.request(EXISTS);
  other.request(EXISTS);
  const before = server.peer.stats.packetsReceived;
  client.sendTogether(Array(SHARE_REQUESTS).fill(EXISTS));
  server.turn();
  assert.equal(server.peer.stats.packetsReceived - before, SHARE_REQUESTS);
});

const MISSING = Array.from({ length: 200 }, (_, i) => `/a-node-that-is-missing-${i}`);
const RESTORE = setWatches({ hi: 0, lo: 0 }, { dataWatches: ['/gone'], existWatches: MISSING });
/** Length of the one event that each client has missed. */
const EVENT_BYTES = 33;

/** A clock on which the restoring of each client's watches takes the budget of a turn. */
class RestoringClock extends SimClock {
  restoredCount: () => number = () => 0;

  override monotonicMs(): number {
    return super.monotonicMs() + this.restoredCount() * LONG_INPUT_MS;
  }
}

/** Returns a server to which 20 clients have sent their watches and a read. */
async function restoringCrowd(): Promise<{
  readonly server: InProcessServer;
  readonly crowd: readonly NetworkClient[];
  readonly other: NetworkClient;
  readonly restoredCount: () => number;
}> {
  const clock = new RestoringClock();
  const server = await InProcessServer.start({ clock });
  const crowd = Array.from({ length: 20 }, () => server.session({ timeOutMs: 4000 }));
  const other = server.session();
  clock.restoredCount = () => server.peer.metrics.watch_bytes.value / EVENT_BYTES;
  for (const client of crowd) client.sendTogether([RESTORE, EXISTS]);
  return { server, crowd, other, restoredCount: clock.restoredCount };
}

for (const [name, operation] of [
  ['a read', EXISTS],
  ['a write', create('/a')],
  ['a write of 3 kB', create('/a', { data: 'x'.repeat(3000) })],
] as const) {
  test(`${name} passes clients that restore their watches, and those keep their order`, async () => {
    const { server, crowd, other, restoredCount } = await restoringCrowd();
    other.send(operation);
    while (other.take().length === 0) assert.ok(server.turn());
    assert.ok(restoredCount() <= 5, `${restoredCount()} clients were served before`);
    server.settle();
    for (const client of crowd) {
      const missed = `event ${EventType.NodeDeleted} /gone`;
      assert.deepEqual(client.takeNotes(), [missed, 'reply 1 0', 'reply 2 0']);
    }
  });
}

test('a client that waits to restore its watches is not read, and keeps its session', async () => {
  const { server, crowd } = await restoringCrowd();
  const last = crowd.at(-1)!;
  server.turn();
  last.ping();
  for (let second = 0; second < 12; second++) {
    server.clock.pass(1000);
    server.turn();
  }
  assert.deepEqual([last.takeNotes(), last.connection.unreadBytes], [[], 12]);
  server.settle();
  assert.deepEqual(last.takeNotes().slice(1), ['reply 1 0', 'reply 2 0', 'reply -2 0']);
  assert.equal(last.request(create('/mine', { flags: 1 })).err, 0);
});

/** Returns a server that has just committed `/a`, and has not ended that turn. `/b` is ready. */
async function readyWrite(
  config: Partial<Config>,
): Promise<[InProcessServer, NetworkClient, NetworkClient]> {
  const server = await InProcessServer.start({ config });
  const [client, other] = [server.session(), server.session()];
  server.isDiskHeld = true;
  client.sendTogether([create('/a'), create('/b')]);
  server.settle();
  const { proposal_count: proposals, commit_count: commits } = server.peer.metrics;
  const [proposed, committed] = [proposals.value, commits.value];
  while (commits.value === committed) assert.ok(server.disk.step());
  assert.equal(proposals.value, proposed, 'no request runs inside the commit');
  server.isDiskHeld = false;
  return [server, client, other];
}

const ONE_AT_A_TIME = { globalOutstandingLimit: 0 };

test('a request that a commit has resumed runs at the end of the same turn', async () => {
  const [server] = await readyWrite(ONE_AT_A_TIME);
  const before = server.peer.metrics.proposal_count.value;
  server.clock.endTurn();
  assert.equal(server.peer.metrics.proposal_count.value, before + 1);
});

test('a request in the ready queue is executed although its client leaves', async () => {
  const [server, client, other] = await readyWrite(ONE_AT_A_TIME);
  client.connection.reset();
  while (client.connection.step());
  server.settle();
  assert.equal(other.request(read(OpCode.exists, '/b')).err, ErrorCode.OK);
});

test('a request in the ready queue is not executed after the server has closed its connection', async () => {
  const [server, , other] = await readyWrite(ONE_AT_A_TIME);
  [...server.peer.clients.connections][0]!.close('for the test');
  server.settle();
  assert.equal(other.request(read(OpCode.exists, '/b')).err, ErrorCode.NONODE);
});

test('a new request does not take the room of one that the throttle has paused', async () => {
  const requestThrottle = { ...simConfig().requestThrottle, maxRequests: 1 };
  const [server, , other] = await readyWrite({ requestThrottle });
  other.send(read(OpCode.exists, '/b'));
  while (other.connection.step());
  server.settle();
  assert.deepEqual(other.takeNotes(), ['reply 1 0']);
});

test('a request that starts while a transaction is applied stops the server', async () => {
  const [server, client] = await twoClients();
  server.peer.clients.onApplying({} as EncodedTxn);
  client.send(EXISTS);
  assert.throws(() => server.settle(), /re-entrant/);
});
