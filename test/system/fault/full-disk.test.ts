import { equal, match, ok } from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { openClient } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { metric } from '../../support/metric.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { FLAT_OUT, SteadyWriter } from '../../support/steady-clients.ts';
import { until } from '../../support/until.ts';
import { OkapiRun } from './okapi-run.ts';
import { SmallDisk, type SmallDiskKind } from './small-disk.ts';

const KINDS: readonly { readonly kind: SmallDiskKind; readonly mib: number }[] = [
  { kind: 'tmpfs', mib: 8 },
  { kind: 'ext4', mib: 16 },
];
const NODE_BYTES = 20_000;
const KIB = 1024;
/** Timeout of a session that must outlast a full disk. Its client tolerates a pause of 4 s. */
const SESSION_MS = 6000;

function openTo(
  t: TestContext,
  port: number,
  options: { readonly sessionTimeoutMs?: number } = {},
): OkapiClient {
  const client = openClient({ servers: `127.0.0.1:${port}`, reconnectMinMs: 20, ...options });
  t.after(() => client.close());
  return client;
}

/** Starts a writer with four writes in flight, and then takes all free space of the disk. */
async function writeAndFill(t: TestContext, port: number, disk: SmallDisk): Promise<SteadyWriter> {
  const client = openTo(t, port, { sessionTimeoutMs: 60_000 });
  const options = { ...FLAT_OUT, concurrency: 4, dataBytes: NODE_BYTES };
  const writer = await SteadyWriter.begin(client, '/nodes', options);
  await writer.untilWritten(20);
  // The log must not compete for the space.
  await writer.pause();
  await disk.leave(0);
  writer.resume();
  return writer;
}

function contentOf(id: number): Buffer {
  return Buffer.alloc(NODE_BYTES, id);
}

for (const { kind, mib } of KINDS) {
  test(`okapi server delays only writes while other programs fill the disk (${kind})`, {
    skip: skipWithoutOkapi(),
  }, async (t) => {
    const disk = await SmallDisk.mount(t, kind, mib);
    if (disk === null) return;
    // Disables the low-water mark, which would reject the writes that must wait.
    const config = {
      preAllocSize: '256',
      tickTime: '200',
      maxSessionTimeout: '60000',
      diskLowWaterInKb: '0',
    };
    const place = { dataDir: disk.path, port: await freePort(), config };
    const run = await OkapiRun.start(t, place);
    await run.whenServing();
    const { port } = place;
    const reader = openTo(t, port, { sessionTimeoutMs: SESSION_MS });
    await reader.create('/before', Buffer.from('here'));
    const states: string[] = [];
    reader.onState((state, reason) => states.push(`${state} (${reason})`));
    const writer = await writeAndFill(t, port, disk);
    await until(
      async () => (await metric(port, 'zk_txn_log_held_count')) > 0,
      'the log waits for room',
    );
    // Replies to these may still be on their way.
    const answered = (await reader.getChildren(writer.folder)).length;
    // Meanwhile the session of the reader would expire if its requests did not count.
    for (
      const end = performance.now() + SESSION_MS + 1000;
      performance.now() < end;
      await delay(50)
    ) {
      equal((await reader.getData('/before')).data?.toString(), 'here');
      equal(await fourLetterWord(port, 'ruok'), 'imok');
      await reader.sync('/before');
    }
    equal(writer.writtenCount, answered, 'nothing is acknowledged that is not written');
    equal(states.join(), '', `the reader stays connected, but was ${states}\n${run.output}`);

    await disk.clear();
    await until(() => writer.writtenCount > answered + 4, 'writes go on');
    await writer.pause();
    equal(await metric(port, 'zk_txn_log_held_time_ms'), 0);
    const { output } = await run.end('SIGKILL');
    match(output, /the disk of the transaction log is full/);
    match(output, /the disk of the transaction log has free space again: this server logs again/);

    const again = await OkapiRun.start(t, place);
    await again.whenServing();
    await writer.check(openTo(t, port));
    equal((await again.end('SIGTERM')).exitCode, 0);
  });
}

/** Tries to create a node, and returns whether the server rejects it because of low disk space. */
async function isRefused(client: OkapiClient, id: number): Promise<boolean> {
  try {
    await client.create(`/n-${id}`, contentOf(id));
    return false;
  } catch (error) {
    ok(isZkError(error, ErrorCode.SYSTEMERROR), String(error));
    return true;
  }
}

for (const { kind } of KINDS) {
  test(`okapi server rejects growth before clients fill the disk (${kind}), and frees disk space`, {
    skip: skipWithoutOkapi(),
  }, async (t) => {
    const disk = await SmallDisk.mount(t, kind, 32);
    if (disk === null) return;
    const port = await freePort();
    const config = {
      preAllocSize: '256',
      diskLowWaterInKb: '6144',
      'autopurge.purgeInterval': '1',
      snapSizeLimitInKb: '8192',
    };
    const place = { dataDir: disk.path, port, config };
    const run = await OkapiRun.start(t, place);
    await run.whenServing();
    const client = openTo(t, port);
    // The nodes form a queue: they are created and deleted, and only the log grows.
    const kept: number[] = [];
    let next = 0;
    for (; !(await isRefused(client, next)); next++) {
      kept.push(next);
      if (kept.length > 50) await client.delete(`/n-${kept.shift()}`);
    }
    ok(next > 500, `${next} nodes`);
    ok(disk.freeBytes > 4096 * KIB, `${disk.freeBytes} bytes were still free`);

    const [first = -1] = kept;
    await client.setData(`/n-${first}`, contentOf(first));
    equal((await client.getData('/')).stat.numChildren, 1 + kept.length);
    const other = openTo(t, port);
    await other.whenConnected();
    await other.delete(`/n-${kept.pop()}`);
    await other.close();
    ok((await metric(port, 'zk_disk_low_refused_count')) >= 1);

    await until(async () => !(await isRefused(client, next)), 'the server takes data again');
    kept.push(next);
    equal(await metric(port, 'zk_txn_log_held_count'), 0);
    const { output } = await run.end('SIGKILL');
    match(output, /the disk is almost full/);
    match(output, /purged a/);
    match(output, /enough disk space is free again/);

    const again = await OkapiRun.start(t, place);
    await again.whenServing();
    const after = openTo(t, port);
    for (const id of kept) ok((await after.getData(`/n-${id}`)).data?.equals(contentOf(id)));
    equal((await after.getData('/')).stat.numChildren, 1 + kept.length);
    equal((await again.end('SIGTERM')).exitCode, 0);
  });

  test(`okapi server rejects growth while other programs keep the disk (${kind}) below the low-water mark`, {
    skip: skipWithoutOkapi(),
  }, async (t) => {
    const disk = await SmallDisk.mount(t, kind, 32);
    if (disk === null) return;
    const port = await freePort();
    const config = { preAllocSize: '256', diskLowWaterInKb: '4096' };
    const run = await OkapiRun.start(t, { dataDir: disk.path, port, config });
    await run.whenServing();
    const client = openTo(t, port);
    await client.create('/here', contentOf(1));
    await disk.leave(3000 * KIB);
    let id = 0;
    await until(async () => isRefused(client, id++), 'it is noticed');
    for (const end = performance.now() + 1500; performance.now() < end; await delay(50)) {
      ok(await isRefused(client, id));
      await client.setData('/here', contentOf(2));
    }
    await disk.clear();
    await until(async () => !(await isRefused(client, id)), 'it is noticed');
    equal((await run.end('SIGTERM')).exitCode, 0);
  });
}

test('okapi server stops within seconds when the disk is full, and logs what was not written', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const disk = await SmallDisk.mount(t, 'tmpfs', 8);
  if (disk === null) return;
  const place = {
    dataDir: disk.path,
    port: await freePort(),
    config: { preAllocSize: '256', maxSessionTimeout: '60000', diskLowWaterInKb: '0' },
  };
  const run = await OkapiRun.start(t, place);
  await run.whenServing();
  const writer = await writeAndFill(t, place.port, disk);
  await until(async () => (await metric(place.port, 'zk_txn_log_held_count')) > 0, 'the log waits');
  const outstanding = (): Promise<number> => metric(place.port, 'zk_outstanding_requests');
  await until(async () => (await outstanding()) === 4, 'all writes wait');
  const ended = writer.pause().then(
    () => null,
    (error: Error) => error,
  );
  const { exitCode, output } = await run.end('SIGTERM');
  equal(exitCode, 0, output);
  match(output, /"txns":4,.*discarded pending writes/);
  ok((await ended) !== null, 'the clients were not told that all is well');

  await disk.clear();
  const again = await OkapiRun.start(t, place);
  await again.whenServing();
  await writer.check(openTo(t, place.port));
  equal((await again.end('SIGTERM')).exitCode, 0);
});
