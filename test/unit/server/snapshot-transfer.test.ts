/** The commands `snapshot` and `restore` on a whole server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isAcrossRecovery } from '../../../election/membership/lineage.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { InProcessServer, simConfig } from '../../sim/in-process-server.ts';
import { Random } from '../../support/random.ts';
import { create, remove, setData } from '../../support/vectors/requests.ts';

const { http } = simConfig();
assert.ok(http !== null);
/** Time for which a restored server opens no session. */
const WAIT_MS = simConfig().maxSessionTimeoutMs;
const OFTEN = { http: { ...http, rateLimitMs: -1 } };

/** Runs the server until a promise is settled. */
async function finish<T>(server: InProcessServer, promise: Promise<T>): Promise<T> {
  let isDone = false;
  const done = promise.finally(() => {
    isDone = true;
  });
  done.catch(() => {});
  for (let round = 0; !isDone && round < 100_000; round++) {
    if (!server.turn()) server.advance(1);
    await null;
  }
  assert.ok(isDone, 'the request is not answered');
  return done;
}

/** Takes a snapshot, and returns its file. */
async function download(server: InProcessServer): Promise<Buffer> {
  const snapshot = await finish(server, server.ops.http.commands.transfers.takeSnapshot());
  assert.ok('bytes' in snapshot, JSON.stringify(snapshot));
  const chunks: Uint8Array[] = [];
  const read = async (): Promise<void> => {
    for await (const chunk of snapshot.read()) chunks.push(chunk);
  };
  await finish(server, read());
  const file = Buffer.concat(chunks);
  assert.equal(file.length, snapshot.bytes);
  return file;
}

/** Sends a file in parts of the given size. */
function restore(
  server: InProcessServer,
  file: Buffer,
  { partBytes = 1000, areClientsStopped = false } = {},
): ReturnType<InProcessServer['ops']['http']['commands']['transfers']['restore']> {
  const parts = async function* (): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < file.length; at += partBytes) yield file.subarray(at, at + partBytes);
  };
  return finish(server, server.ops.http.commands.transfers.restore(parts(), { areClientsStopped }));
}

function childrenOf(tree: DataTree): readonly string[] {
  return [...tree.children(tree.find('/'))].filter((name) => name !== 'zookeeper').sort();
}

for (const snapshotCompression of ['none', 'gz', 'snappy'] as const) {
  test(`restore brings the state of a snapshot back, and keeps it over a restart (${snapshotCompression})`, async () => {
    const server = await InProcessServer.start({ config: { ...OFTEN, snapshotCompression } });
    const client = server.session();
    client.request(create('/a', { data: 'old' }));
    const file = await download(server);
    client.request(setData('/a', 'new'));
    client.request(create('/b'));
    const before = server.peer.replica.lastZxid;

    const restored = await restore(server, file);
    assert.deepEqual('zxid' in restored && restored.zxid, { hi: 0, lo: 2 });
    assert.equal(client.ended, 'closed');
    const { database } = server.peer.replica;
    assert.deepEqual(childrenOf(database.tree), ['a']);
    assert.equal(database.tree.data(database.tree.find('/a'))?.toString(), 'old');
    // A client that has seen the last transaction would otherwise be rejected.
    assert.equal(compareInt64(database.lastProcessedZxid, before) > 0, true);
    server.advance(WAIT_MS);
    assert.equal(server.session({ lastZxidSeen: before }).request(create('/c')).err, 0);

    const again = await server.crashAndRestart();
    assert.equal(again.recovery.digestMismatchCount, 0);
    assert.deepEqual(childrenOf(again.recovery.database.tree), ['a', 'c']);
  });
}

test('restore starts a new history, also twice, and in an emptied server', async () => {
  const server = await InProcessServer.start({ config: OFTEN });
  const owner = server.session();
  owner.request(create('/a'));
  owner.request(create('/lock', { flags: CreateMode.EPHEMERAL }));
  const file = await download(server);
  const epochAfterRestore = async (target: InProcessServer): Promise<number> => {
    assert.ok('zxid' in (await restore(target, file)));
    const { tree, sessions } = target.peer.replica.database;
    assert.deepEqual(childrenOf(tree), ['a']);
    target.advance(WAIT_MS - 100);
    const early = target.client();
    early.handshake();
    assert.equal(early.ended, 'closed');
    target.advance(100);
    assert.equal(sessions.size, 0);
    assert.equal(target.session().request(create('/b')).err, 0);
    return target.peer.replica.lastZxid.hi;
  };
  const first = await epochAfterRestore(server);
  assert.ok(isAcrossRecovery(0, first));
  const second = await epochAfterRestore(server);
  assert.ok(second > first && isAcrossRecovery(first, second));
  for (let [count, last] = [2, second]; count < 15; count++) {
    const next = await epochAfterRestore(server);
    assert.ok(next > last && Number.isSafeInteger(next * 2 ** 32), `restore ${count}: ${next}`);
    last = next;
  }

  const emptied = await InProcessServer.start({ config: OFTEN });
  emptied.advance(60_000);
  assert.ok((await epochAfterRestore(emptied)) > first);
});

test('restore waits for the sessions of the server, also through a restart, unless told', async () => {
  const longMs = 300_000;
  const config = { ...OFTEN, maxSessionTimeoutMs: longMs };
  let server = await InProcessServer.start({ config });
  server.session().request(create('/saved'));
  const file = await download(server);
  server.session({ timeOutMs: longMs });
  await restore(server, file);
  server.advance(longMs - 1000);
  server = await server.crashAndRestart();
  const waitOf = (): unknown => {
    const status = server.ops.http.commands.status();
    return status.serving && status.restoreWaitSeconds;
  };
  assert.equal(waitOf(), 300);
  server.advance(longMs - 1000);
  assert.equal(waitOf(), 1);
  server.advance(1000);
  assert.equal(server.session().request(create('/a')).err, 0);

  await restore(server, file, { areClientsStopped: true });
  assert.equal(server.session().request(create('/a')).err, 0);
});

test('restore repeats no sequence number, and many resets do not use them up', async () => {
  const server = await InProcessServer.start({ config: OFTEN });
  server.session().request(create('/a'));
  const file = await download(server);
  for (let count = 0; count < 3; count++) {
    await restore(server, file, { areClientsStopped: true });
    server.session().request(create('/a/n-', { flags: CreateMode.PERSISTENT_SEQUENTIAL }));
    const { tree } = server.peer.replica.database;
    assert.deepEqual(tree.children(tree.find('/a')), [`n-002000000${count}`]);
  }
});

test('a later start on restored data opens sessions at once', async () => {
  const server = await InProcessServer.start({ config: OFTEN });
  server.session().request(create('/a'));
  await restore(server, await download(server));
  server.advance(WAIT_MS);
  server.session().request(create('/b'));
  server.advance(60_000);
  assert.equal(server.peer.replica.database.sessions.size, 0);
  assert.equal((await server.crashAndRestart()).session().request(create('/c')).err, 0);
});

test('restore changes nothing when the snapshot does not fit into memory', async () => {
  let [availableBytes, garbageBytes] = [900 << 20, 0];
  const limitBytes = 1000 << 20;
  const memory = {
    totalBytes: limitBytes,
    collectGarbage: () => {
      availableBytes += garbageBytes;
      garbageBytes = 0;
    },
    levels: async () => [
      { limitedBy: 'cgroup /g', limitBytes, availableBytes, lowWaterBytes: null },
    ],
  };
  const config = { ...OFTEN, snapshotCompression: 'gz', memoryLowWaterBytes: 100 << 20 } as const;
  const server = await InProcessServer.start({ memory, config });
  const client = server.session();
  for (const path of ['/a', '/b']) client.request(create(path, { data: 'x'.repeat(600_000) }));
  const file = await download(server);
  client.request(remove('/b'));

  availableBytes = 49 << 20;
  const refusal = await restore(server, file);
  assert.ok('reason' in refusal);
  assert.equal(refusal.status, 507);
  assert.match(refusal.reason, /does not fit.*cgroup \/g: 1000 MiB\); give the server more memory/);
  assert.equal(client.ended, undefined);
  assert.deepEqual(childrenOf(server.peer.replica.database.tree), ['a']);

  garbageBytes = 2 << 20;
  assert.ok('zxid' in (await restore(server, file)));
  assert.deepEqual(childrenOf(server.peer.replica.database.tree), ['a', 'b']);
});

test('restore is refused while another one replaces the data, and after a stop', async () => {
  const server = await InProcessServer.start({ config: OFTEN });
  server.session().request(create('/a'));
  const file = await download(server);
  const { transfers } = server.ops.http.commands;
  const whole = async function* (): AsyncGenerator<Uint8Array> {
    yield file;
  };
  const both = [1, 2].map(() => transfers.restore(whole(), { areClientsStopped: false }));
  const [first, second] = await finish(server, Promise.all(both));
  assert.ok('zxid' in first!);
  const reason = 'nothing has changed: another snapshot is being restored';
  assert.deepEqual(second, { status: 503, reason });
  server.advance(WAIT_MS);
  assert.equal(server.session().request(create('/b')).err, 0);

  await finish(server, server.peer.stop());
  const stopping = { status: 503, reason: 'nothing has changed: the server is stopping' };
  assert.deepEqual(await restore(server, file), stopping);
});

test('restore changes nothing when the snapshot is damaged or truncated', async () => {
  const server = await InProcessServer.start({ config: OFTEN });
  const client = server.session();
  for (const path of ['/a', '/b']) client.request(create(path, { data: 'data' }));
  const file = await download(server);
  client.request(remove('/b'));
  const random = new Random(7);
  for (let i = 0; i < 60; i++) {
    const at = random.below(file.length);
    const damaged = i % 2 === 0 ? file.subarray(0, at) : Buffer.from(file);
    if (i % 2 === 1) damaged[at]! ^= 1 + random.below(255);
    const refusal = await restore(server, damaged, { partBytes: 1 + random.below(100) });
    assert.ok('reason' in refusal, `byte ${at}`);
    assert.match(refusal.reason, /^nothing has changed: the received snapshot.*; /s);
    assert.equal(refusal.status, 500);
  }
  assert.equal(client.request(create('/c')).err, 0);
  assert.deepEqual(childrenOf(server.peer.replica.database.tree), ['a', 'c']);
  assert.equal(server.peer.metrics.restore_error_count.value, 60);
});

test('snapshot and restore are refused when a key disables them, or too soon after the last', async () => {
  const disabled = { http: { ...http, snapshotEnabled: false, restoreEnabled: false } };
  const off = await InProcessServer.start({ config: disabled });
  const { transfers } = off.ops.http.commands;
  assert.deepEqual(await transfers.takeSnapshot(), {
    status: 503,
    reason: 'admin.snapshot.enabled is false',
  });
  assert.deepEqual(await restore(off, Buffer.alloc(0)), {
    status: 503,
    reason: 'admin.restore.enabled is false',
  });

  const limited = await InProcessServer.start();
  const statusOf = async (): Promise<number> => {
    const refusal = await restore(limited, Buffer.alloc(0));
    return 'status' in refusal ? refusal.status : 200;
  };
  assert.deepEqual([await statusOf(), await statusOf()], [500, 429]);
  limited.advance(300_001);
  assert.equal(await statusOf(), 500);
  assert.equal(limited.peer.metrics.restore_rate_limited_count.value, 1);
  await download(limited);
  // As in Apache ZooKeeper, the interval between snapshots is a thousandth.
  assert.equal('status' in (await limited.ops.http.commands.transfers.takeSnapshot()), true);
  limited.advance(301);
  await download(limited);
});
