import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { Xid } from '../../../../../protocol/watch-event.ts';
import { DiskSpaceGuard } from '../../../../../server/replica/store/disk-space-guard.ts';
import { SimCheckpointStore } from '../../../../sim/checkpoint-store.ts';
import { diskError, SimDisk } from '../../../../sim/disk.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { Random } from '../../../../support/random.ts';
import { create, read, remove } from '../../../../support/vectors/requests.ts';

const TOTAL_BYTES = 4 << 20;
const MARK_BYTES = 1 << 20;
const DATA = 'x'.repeat(50_000);
/** Number of nodes that the client keeps. Only the log grows. */
const KEPT = 5;

async function start(): Promise<InProcessServer> {
  return InProcessServer.start({
    disk: new SimDisk({ random: new Random(1), totalBytes: TOTAL_BYTES }),
    config: { diskLowWaterBytes: MARK_BYTES, snapRetainCount: 3, purgeIntervalHours: 1 },
    checkpoints: new SimCheckpointStore(new Random(2)),
  });
}

/** Advances the clock and completes the requests to the disk. */
async function pass(server: InProcessServer, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= 50) {
    server.advance(Math.min(left, 50));
    await new Promise(setImmediate);
  }
}

test('a server rejects growth before the disk is full, frees disk space, and accepts writes again', async () => {
  const server = await start();
  const client = server.session({ timeOutMs: 40_000 });
  let count = 0;
  let err = 0;
  for (; err === 0; count++) {
    err = client.request(create(`/n${count}`, { data: DATA })).err;
    if (count > KEPT) client.request(remove(`/n${count - KEPT}`));
    await pass(server, 50);
  }
  equal(err, -1);
  ok(count > 40, `${count} nodes`);
  ok(server.disk.freeBytes > MARK_BYTES / 2, `${server.disk.freeBytes} bytes were still free`);
  equal(server.peer.metrics.disk_low_refused_count.value, 1);
  equal(server.log.matching('the disk is almost full').length, 1);

  equal(client.request(read(OpCode.getData, '/n0')).err, 0);
  equal(client.request({ op: OpCode.ping }, Xid.PING).err, 0);
  equal(client.request(remove(`/n${count - 2}`)).err, 0);
  const other = server.session({ timeOutMs: 40_000 });
  equal(other.request(read(OpCode.getData, `/n${count - 3}`)).err, 0);

  // The checkpoint and the snapshot that a low disk causes allow the server to remove the logs.
  await pass(server, 15_000);
  equal(server.log.matching('enough disk space is free again').length, 1);
  equal(other.request(create('/again', { data: DATA })).err, 0);
  equal(server.peer.metrics.txn_log_held_count.value, 0, 'it never came to the last byte');
  deepEqual(server.fatals, []);
});

test('a server neither checks nor frees disk space when it is stopped', async () => {
  const server = await start();
  server.session().request(create('/a'));
  await server.stop();
  server.disk.alienBytes = TOTAL_BYTES;
  await pass(server, 40_000);
  equal(server.log.matching('the disk is almost full').length, 0);
});

test('a log that waits for open files names that cause, and frees no disk space', async () => {
  const { config, disk, clock, log, peer } = await InProcessServer.start();
  let freedCount = 0;
  const guard = new DiskSpaceGuard(
    { config, logDir: '/data/version-2' },
    { disk, clock, log, metrics: peer.metrics, freeDiskSpace: () => freedCount++ },
  );
  guard.onPaused(Object.assign(new Error('too many files'), { code: 'EMFILE' }));
  guard.onResumed(5);
  equal(freedCount, 0);
  equal(log.matching('because too many files are open').length, 1);
  equal(log.matching('can be opened again').length, 1);
  guard.onPaused(diskError('ENOSPC', 'write'));
  equal(freedCount, 1);
});
