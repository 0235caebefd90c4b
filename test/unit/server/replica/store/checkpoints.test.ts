import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { ShutdownDeadline } from '../../../../../server/replica/store/shutdown-deadline.ts';
import { Database } from '../../../../../storage/database.ts';
import { writeSnapshotFile } from '../../../../../storage/snapshot/snapshot-file.ts';
import { SimCheckpointStore } from '../../../../sim/checkpoint-store.ts';
import { diskError, SimDisk } from '../../../../sim/disk.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { SIM_GZIP } from '../../../../sim/sim-gzip.ts';
import { encoded, encodeTxn } from '../../../../support/encode-txn.ts';
import { Random } from '../../../../support/random.ts';
import { create, onPath } from '../../../../support/vectors/requests.ts';
import { TREE } from '../../../storage/checkpoint-fixtures.ts';
import * as make from '../../../storage/tree-txns.ts';
import { DIR, logFileOf } from '../../../storage/txn-log-fixtures.ts';

type Fixture = {
  readonly server: InProcessServer;
  readonly store: SimCheckpointStore;
  readonly client: NetworkClient;
};

async function start(config: object = {}): Promise<Fixture> {
  const store = new SimCheckpointStore(new Random(1));
  const server = await InProcessServer.start({
    config: { snapCount: 20, maxSessionTimeoutMs: 1e9, ...config },
    checkpoints: store,
  });
  return { server, store, client: server.session({ timeOutMs: 1e9 }) };
}

function createMany(client: NetworkClient, from: number, to: number): void {
  for (let i = from; i <= to; i++) equal(client.request(create(`/n${i}`)).err, 0);
}

/** Runs the server until a due checkpoint is written. */
async function settle(server: InProcessServer): Promise<void> {
  for (let turns = 0; turns < 20; turns++) {
    server.advance(2);
    await new Promise(setImmediate);
  }
}

function logFiles({ server }: Fixture): string[] {
  return server.disk.paths.map((path) => path.slice(path.lastIndexOf('/') + 1));
}

test('a server writes checkpoints while it serves, and starts a new log file after each', async () => {
  const f = await start();
  createMany(f.client, 1, 25);
  await settle(f.server);
  createMany(f.client, 26, 50);
  await settle(f.server);
  ok(f.store.commitCount >= 2, `${f.store.commitCount} checkpoints`);
  ok(logFiles(f).length >= 3);
  equal(f.server.peer.metrics.checkpoint_time_ms.count, f.store.commitCount);
  equal(f.server.peer.metrics.checkpoint_error_count.value, 0);

  const again = await f.server.crashAndRestart();
  ok(again.recovery.checkpoint !== null, 'it begins with the checkpoint');
  ok(again.recovery.txnCount < 25, `${again.recovery.txnCount} txns replayed`);
  equal(again.session().request(onPath(OpCode.getACL, '/n50')).err, 0);
});

test('a server has nothing to replay after a clean stop, and keeps sessions and ephemerals', async () => {
  const f = await start();
  createMany(f.client, 1, 3);
  equal(f.client.request(create('/ephemeral', { flags: 1 })).err, 0);
  await f.server.stop();
  equal(f.store.commitCount, 1);
  const again = await f.server.restart();
  equal(again.recovery.txnCount, 0);
  deepEqual(again.recovery.database.tree.ephemeralCount, 1);
  deepEqual(again.recovery.database.sessions.size, 1);
  equal(again.session().request(onPath(OpCode.getACL, '/ephemeral')).err, 0);
});

for (const [what, delay, isLocked] of [
  ['is slow', (store: SimCheckpointStore) => Object.assign(store, { queuedBytes: 9 << 20 }), false],
  ['hangs', (store: SimCheckpointStore) => Object.assign(store, { step: () => false }), true],
] as const) {
  test(`a stop ends within its limit without a checkpoint whose disk ${what}`, async () => {
    const { server, store, client } = await start();
    createMany(client, 1, 3);
    delay(store);
    const limit = new ShutdownDeadline(8000, server.clock);
    let isStopped = false;
    void server.peer.stop(limit).then(() => {
      isStopped = true;
    });
    while (!isStopped && limit.leftMs() > 0) {
      server.advance(100);
      await new Promise(setImmediate);
    }
    ok(isStopped, `it waits for ${limit.waitingFor}`);
    equal(store.commitCount, 0);
    ok(server.log.lines.some(({ message }) => message.includes('no time for a checkpoint')));
    const locking = server.disk.lockDirectory(DIR);
    equal(
      await locking.then(
        () => false,
        () => true,
      ),
      isLocked,
    );
    const again = await server.crashAndRestart();
    equal(again.session().request(onPath(OpCode.getACL, '/n3')).err, 0);
  });
}

test('a standalone server writes its checkpoint before it disconnects its clients', async () => {
  const f = await start();
  createMany(f.client, 1, 3);
  const prepared = f.server.peer.prepareStop();
  await settle(f.server);
  await prepared;
  equal(f.store.commitCount, 1);
  equal(f.client.request(onPath(OpCode.getACL, '/n1')).err, 0);
  await f.server.stop();
  equal(f.store.commitCount, 1);
});

test('a server counts, logs and retries a checkpoint when it fails, and continues to serve', async () => {
  const f = await start();
  f.store.failure = diskError('ENOSPC', 'checkpoint');
  createMany(f.client, 1, 20);
  await settle(f.server);
  equal(f.server.peer.metrics.checkpoint_error_count.value, 1);
  equal(f.server.log.matching('cannot write a checkpoint').length, 1);
  f.server.advance(31_000);
  await settle(f.server);
  equal(f.store.commitCount, 1);
  equal(f.server.fatals.length, 0);
});

test('a server writes no checkpoint when it has no data', async () => {
  const store = new SimCheckpointStore(new Random(1));
  const server = await InProcessServer.start({ checkpoints: store });
  await server.stop();
  equal(store.commitCount, 0);
});

/**
 * Creates the directory of another server, log and snapshot, with a node of a session that does not
 * exist.
 */
async function diskWithOrphan(): Promise<SimDisk> {
  const disk = new SimDisk({ random: new Random(1) }, ['', '/data', DIR]);
  const database = new Database(TREE);
  const txns = [
    make.txn(1, make.create('/kept')),
    make.txn(2, make.create('/orphan', { ephemeral: true }), { hi: 0x0200_0000, lo: 7 }),
  ];
  const entries = txns.map((txn) => {
    database.apply(encoded(txn));
    const writer = new JuteWriter().reset(Buffer.alloc(4096));
    encodeTxn(writer, txn, database.tree.digest);
    return Buffer.from(writer.buffer.subarray(0, writer.offset));
  });
  disk.putFile(`${DIR}/log.1`, logFileOf(entries));
  const options = { dir: DIR, compression: 'none', namesLastZxid: true } as const;
  await disk.run(writeSnapshotFile(database, options, { disk, gzip: SIM_GZIP }));
  return disk;
}

for (const how of ['without a checkpoint', 'with one', 'with one that is damaged'] as const) {
  test(`a server deletes ephemerals without a session by txns, which the next start replays, ${how}`, async () => {
    const store = new SimCheckpointStore(new Random(1));
    const disk = await diskWithOrphan();
    const stores = how === 'without a checkpoint' ? {} : { checkpoints: store };
    let server = await InProcessServer.start({ disk, ...stores });
    await server.stop();
    server = await server.restart();
    const client = server.session({ timeOutMs: 1e6 });
    equal(client.request(create('/orphan', { data: 'new' })).err, 0);
    await server.stop();
    if (how === 'with one that is damaged') store.damage = 'rotten';
    server = await server.restart();
    const { database, digestMismatchCount, checkpoint } = server.recovery;
    equal(checkpoint !== null, how === 'with one');
    equal(database.tree.data(database.tree.find('/orphan'))?.toString(), 'new');
    equal(digestMismatchCount, 0);
    deepEqual(database.deadSessions(), []);
  });
}
