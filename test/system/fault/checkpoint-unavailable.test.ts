import { equal, match, ok } from 'node:assert/strict';
import { readdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../client/io/connect.ts';
import { freePort } from '../../support/free-port.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { damageSize } from '../../unit/storage/damaged-checkpoint.ts';
import { failingFiles } from './failing-files.ts';
import { OkapiRun } from './okapi-run.ts';

const SNAP_COUNT = 200;
const NODES = 1000;
const PATIENCE_MS = 20_000;

async function write(port: number, prefix: string): Promise<void> {
  const client = await connect({ servers: `127.0.0.1:${port}`, reconnectMinMs: 20 });
  const creates = Array.from({ length: NODES }, (_, i) => client.create(`/${prefix}-${i}`));
  await Promise.all(creates);
  await client.close();
}

async function countNodes(port: number): Promise<number> {
  const client = await connect({ servers: `127.0.0.1:${port}`, reconnectMinMs: 20 });
  const names = await client.getChildren('/');
  await client.close();
  return names.length - 1;
}

/** Resolves when there is a snapshot of the last txns. */
async function snapshotWritten(dataDir: string, previous: number): Promise<number> {
  const end = performance.now() + PATIENCE_MS;
  for (;;) {
    const names = await readdir(path.join(dataDir, 'version-2'));
    const zxids = names.filter((name) => name.startsWith('snapshot.')).map(zxidOf);
    const newest = Math.max(...zxids);
    if (newest > previous + NODES - SNAP_COUNT) return newest;
    ok(performance.now() < end, `a new snapshot within ${PATIENCE_MS} ms: ${names.join(' ')}`);
    await delay(20);
  }
}

function zxidOf(name: string): number {
  return Number.parseInt(name.slice('snapshot.'.length), 16);
}

for (const failing of ['lock', 'map'] as const) {
  test(`okapi server continues with logs and snapshots when LMDB cannot ${failing} its file`, {
    skip: process.platform === 'linux' ? skipWithoutOkapi() : 'needs LD_PRELOAD',
  }, async (t) => {
    const env = await failingFiles(t, failing);
    if (env === null) return;
    const temp = await makeTempDir('unavailable');
    t.after(() => temp.remove());
    const config = { snapCount: String(SNAP_COUNT) };
    const place = { dataDir: temp.path, port: await freePort(), config };
    // There is an older checkpoint, which can no longer be opened.
    const first = await OkapiRun.start(t, place);
    await first.whenServing();
    await write(place.port, 'first');
    equal((await first.end('SIGTERM')).exitCode, 0);
    ok((await stat(path.join(temp.path, 'version-2/checkpoint/data.mdb'))).size > 0);

    let newest = 0;
    for (let round = 1; round <= 2; round++) {
      const run = await OkapiRun.start(t, { ...place, env });
      await run.whenServing();
      equal(await countNodes(place.port), round * NODES);
      await write(place.port, `round-${round}`);
      newest = await snapshotWritten(temp.path, newest);
      const { exitCode, output } = await run.end('SIGTERM');
      equal(exitCode, 0, output);
      equal(output.match(/checkpoints are unavailable/g)?.length, 1, output);
      match(output, failing === 'lock' ? /enable file locks/ : /cannot map files/);
    }

    const doctor = await runOkapi(['doctor', temp.path], { env });
    match(doctor.stdout, /warning {2}checkpoints: .* checkpoints are unavailable/);
    equal(doctor.exitCode, 0);

    const last = await OkapiRun.start(t, place);
    await last.whenServing();
    equal(await countNodes(place.port), 3 * NODES);
    equal((await last.end('SIGTERM')).exitCode, 0);
  });
}

test('okapi server starts from other files when a damaged checkpoint has ended two starts', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const temp = await makeTempDir('damaged');
  t.after(() => temp.remove());
  const place = { dataDir: temp.path, port: await freePort() };
  const first = await OkapiRun.start(t, place);
  await first.whenServing();
  for (const prefix of ['a', 'b', 'c', 'd'])
    await write(place.port, `${'long-name-'.repeat(10)}${prefix}`);
  equal((await first.end('SIGTERM')).exitCode, 0);
  damageSize(path.join(temp.path, 'version-2/checkpoint/data.mdb'));
  for (let start = 1; start <= 2; start++) {
    const run = await OkapiRun.start(t, place);
    equal((await run.whenEnded()).exitCode, null, `start ${start} is ended by a signal`);
  }
  const run = await OkapiRun.start(t, place);
  await run.whenServing();
  equal(await countNodes(place.port), 4 * NODES);
  const { exitCode, output } = await run.end('SIGTERM');
  equal(exitCode, 0);
  match(output, /the checkpoint is damaged: LMDB ends its process/);
});
