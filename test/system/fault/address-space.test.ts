/** Checkpoints under `ulimit -v`. */
import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, skipWithoutOkapi } from '../../support/okapi-server.ts';
import { runProgram } from '../../support/program.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { failingFiles } from './failing-files.ts';
import { OkapiRun } from './okapi-run.ts';

const skip = process.platform === 'linux' ? skipWithoutOkapi() : 'needs prlimit and LD_PRELOAD';
const LIMIT = `--as=${4 * 2 ** 30}`;
/** The map of a server without a limit. */
const LARGE_MAP_BYTES = 2 ** 38;
const MAP_SIZE_OFFSET = 40;
/** Znodes that together exceed the first map. */
const COUNT = 200;
const config = { socketThreads: '0', snapCount: '50', stopTimeoutMs: '60000' };

const dataOf = (i: number): Buffer => Buffer.alloc(500_000, i);

/** Checks the first `stored` znodes, and creates more up to `total`. */
async function extend(port: number, { stored, total }: { stored: number; total: number }) {
  const client = await connect(`127.0.0.1:${port}`);
  try {
    for (let i = 0; i < total; i++) {
      if (i >= stored) await client.create(`/n${i}`, dataOf(i));
      else assert(dataOf(i).equals((await client.getData(`/n${i}`)).data!), `znode ${i}`);
    }
  } finally {
    await client.close();
  }
}

test('a checkpoint that records a map of 256 GiB is read and grows within 4 GiB', {
  skip,
}, async (t) => {
  const temp = await makeTempDir('address-space');
  t.after(temp.remove);
  const place = { dataDir: temp.path, port: await freePort(), config };
  const checkpoint = `${temp.path}/version-2/checkpoint`;
  const serve = async (
    counts: { stored: number; total: number },
    wrapper = ['prlimit', LIMIT],
  ): Promise<void> => {
    const run = await OkapiRun.start(t, { ...place, wrapper });
    await run.whenServing();
    await extend(place.port, counts);
    const { exitCode, output } = await run.end('SIGTERM');
    assert.equal(exitCode, 0, output);
    assert.doesNotMatch(output, /unavailable|"level":"error"/);
    const loaded = /"nodes":(\d+).*"loaded the checkpoint"/.exec(output)?.[1] ?? 0;
    assert(Number(loaded) >= counts.stored, output);
  };
  await serve({ stored: 0, total: 10 }, []);
  const file = await readFile(`${checkpoint}/data.mdb`);
  assert.equal(Number(file.readBigUInt64LE(MAP_SIZE_OFFSET)), LARGE_MAP_BYTES);
  await serve({ stored: 10, total: COUNT });
  // After two crashes, another process tests the checkpoint.
  await writeFile(`${checkpoint}/unfinished`, '..');
  await serve({ stored: COUNT, total: COUNT });

  const outputOf = async (...words: string[]): Promise<string> => {
    const args = [LIMIT, process.execPath, OKAPI_MAIN, ...words, temp.path];
    const { exitCode, stdout, stderr } = await runProgram({
      command: 'prlimit',
      args,
      timeoutMs: 60_000,
    });
    assert.equal(exitCode, 0, stdout + stderr);
    return stdout;
  };
  // This reports the result of the probe process.
  assert.doesNotMatch(await outputOf('doctor'), /unavailable/);
  // Without these files, only the checkpoint has the first znodes.
  for (const name of await readdir(`${temp.path}/version-2`)) {
    if (/^snapshot\.|^log\.1$/.test(name)) await rm(`${temp.path}/version-2/${name}`);
  }
  assert.equal((await outputOf('snapshot', 'dump')).match(/^\/n\d+/gm)?.length, COUNT);
});

test('a server continues with snapshots when its checkpoint outgrows the address space', {
  skip,
}, async (t) => {
  const env = await failingFiles(t, 'large-map');
  if (env === null) return;
  const temp = await makeTempDir('address-space');
  t.after(temp.remove);
  const place = { dataDir: temp.path, port: await freePort(), config };
  const limited = await OkapiRun.start(t, { ...place, env });
  await limited.whenServing();
  await extend(place.port, { stored: 0, total: COUNT });
  await until(
    () => /ulimit -v.*checkpoints are unavailable/.test(limited.output),
    () => limited.output,
  );
  assert.equal((await limited.end('SIGTERM')).exitCode, 0, limited.output);
  const next = await OkapiRun.start(t, place);
  await next.whenServing();
  await extend(place.port, { stored: COUNT, total: COUNT });
  assert.doesNotMatch((await next.end('SIGTERM')).output, /damaged|unavailable/);
});
