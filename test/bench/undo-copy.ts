/**
 * Copies, deletes and restores a large subtree on the busy ensemble: time, peak memory of the
 * command, and the longest wait of other clients, which read and write on each member.
 *
 *   npm run bench -- undo --nodes 100000,1000000 --fan 1000 --load 0.02 --quiet-seconds 20
 *
 * A znode has a name of 40 characters and 100 B of data. Every tenth has a version, and each parent
 * a counter beyond its children. Each of `--rounds` has a new ensemble.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { connect, type MultiOp, type OkapiClient } from '../../client/index.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { OKAPI_MAIN } from '../support/okapi-server.ts';
import { BusyEnsemble } from '../system/soak/busy-ensemble.ts';
import { record } from './samples.ts';

const REPORT = `data:text/javascript,process.on('exit',()=>console.error(JSON.stringify(process.resourceUsage())))`;
const PROBE_PAUSE_MS = 10;

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '100000,1000000' },
    fan: { type: 'string', default: '1000' },
    load: { type: 'string', default: '0.02' },
    rounds: { type: 'string', default: '1' },
    'quiet-seconds': { type: 'string', default: '20' },
  },
});
const fan = Number(values.fan);

function pathOf(node: number): string {
  return node === 0
    ? '/app'
    : `${pathOf(Math.floor((node - 1) / fan))}/${String(node).padStart(40, 'name-')}`;
}

async function fill(client: OkapiClient, count: number): Promise<void> {
  const ops: MultiOp[] = [];
  for (let node = 0; node < count; node++) {
    const path = pathOf(node);
    ops.push({ kind: 'create', path, data: 'x'.repeat(100), minVersion: node % 10 === 0 ? 77 : 0 });
    if (node * fan + 1 < count) ops.push({ kind: 'raise', path, sequence: 1_000_000 });
    if (ops.length >= 500 || node === count - 1) await client.multi(ops.splice(0));
  }
}

/** Resolves with the longest wait of the probes in ms, while `work` is pending. */
async function longestWait(
  probes: readonly OkapiClient[],
  work: Promise<unknown>,
): Promise<number> {
  let [longest, isDone] = [0, false];
  const probe = async (client: OkapiClient): Promise<void> => {
    for (let isWrite = false; !isDone; isWrite = !isWrite) {
      const startMs = performance.now();
      await (isWrite ? client.setData('/probe', 'x') : client.getData('/probe'));
      longest = Math.max(longest, performance.now() - startMs);
      await delay(PROBE_PAUSE_MS);
    }
  };
  await Promise.all([
    work.finally(() => {
      isDone = true;
    }),
    ...probes.map(probe),
  ]);
  return Math.round(longest);
}

async function measure(busy: BusyEnsemble, probes: OkapiClient[], count: number): Promise<void> {
  const okapi = async (name: string, line: string): Promise<string> => {
    const startMs = performance.now();
    const env = { ...process.env, OKAPI_SERVER: busy.connectString };
    const run = promisify(execFile)(
      process.execPath,
      ['--import', REPORT, OKAPI_MAIN, ...line.split(' ')],
      { env },
    );
    const waitMs = await longestWait(probes, run);
    const { stdout, stderr } = await run;
    const { maxRSS, userCPUTime, systemCPUTime } = JSON.parse(stderr.trim().split('\n').at(-1)!);
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    record([name, 'time'], (performance.now() - startMs) / 1000);
    record([name, 'memory'], maxRSS * 1.024e-3);
    record([name, 'wait'], waitMs);
    const cpu = ((userCPUTime + systemCPUTime) / 1e6).toFixed(1);
    process.stdout.write(
      `  ${name.padEnd(12)} ${seconds} s, ${cpu} s CPU, peak ${Math.round(maxRSS * 1.024e-3)} MB, longest wait ${waitMs} ms\n`,
    );
    return stdout;
  };
  await probes[0]!.create('/probe');
  await fill(probes[0]!, count);
  const quietSeconds = Number(values['quiet-seconds']);
  const quietMs = await longestWait(probes, delay(1000 * quietSeconds));
  record(['none', 'wait'], quietMs);
  process.stdout.write(
    `${count} znodes; longest wait in ${quietSeconds} s without a command: ${quietMs} ms\n`,
  );
  await okapi('cp -r', 'cp -r /app /copy');
  assert.equal(await okapi('diff', 'diff --counters /app /copy'), '');
  const zxid = zxidToString(probes[0]!.lastZxidSeen);
  const [, hint] = /to undo: okapi (.*)/.exec(await okapi('rm -r', 'rm -r /app'))!;
  await okapi('printed undo', `${hint} --yes`);
  await okapi('rm -r', 'rm -r /copy');
  await okapi('plain undo', 'undo /copy --yes');
  // How far a counter exceeds its original depends on the borders of the multis.
  for (const path of ['/app', '/copy'])
    assert.equal(await okapi('diff', `diff --counters ${path} --at ${zxid}`), '');
}

const counts = values.nodes.split(',').map(Number);
for (const count of counts.flatMap((it) => new Array<number>(Number(values.rounds)).fill(it))) {
  // The soak keeps only short logs.
  const config = { 'history.retainSizeInKb': '4194304' };
  const busy = await BusyEnsemble.start({ load: Number(values.load), incidents: [], config });
  const probes = await Promise.all(
    busy.connectString.split(',').map((servers) => connect({ servers })),
  );
  try {
    await busy.run(() => measure(busy, probes, count));
  } finally {
    await Promise.all(probes.map((it) => it.close()));
  }
  await busy.finish();
}
