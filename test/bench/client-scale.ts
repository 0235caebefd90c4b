/**
 * The client, its recipes and the server's client protocol at a usual size and at ten times that.
 * A factor far above 10 shows work that grows faster than the job.
 *
 *   npm run bench -- client --cases "counter,double barrier" --rounds 3
 *
 *   --cases TEXTS   parts of the names of cases, with commas between them; by default all
 *   --rounds 1      the median counts
 *
 * Each case has a new server on loopback, which does not sync its log, and a run at the usual size
 * as a warm-up. All clients are in this process. CPU time is that of the clients and the server.
 */
import { rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { median } from '../../cli/bench/figures.ts';
import { makeFolder } from '../support/temp-dir.ts';
import { BenchServer, OKAPI } from './at-size/servers.ts';
import { RECIPE_CASES } from './client-scale/recipe-cases.ts';
import { REQUEST_CASES } from './client-scale/request-cases.ts';
import { type Case, type Cost, Scene } from './client-scale/scene.ts';
import { record } from './samples.ts';

const CONFIG = {
  maxClientCnxns: '0',
  maxSessionTimeout: '600000',
  forceSync: 'no',
  extendedTypesEnabled: 'true',
  enforceQuota: 'true',
  'znode.container.checkIntervalMs': '100',
  'znode.container.maxPerMinute': '6000000',
};

const { values } = parseArgs({
  options: { cases: { type: 'string', default: '' }, rounds: { type: 'string', default: '1' } },
});

async function measure(name: string, [usual, prepare]: Case): Promise<string> {
  const directory = makeFolder('bench');
  const server = await BenchServer.start(OKAPI, directory, CONFIG);
  let runCount = 0;
  const run = (size: number): Promise<Cost> =>
    new Scene(server, `/run-${runCount++}`).measure((scene) => prepare(scene, size));
  const runRounds = async (size: number): Promise<Cost> => {
    const costs: Cost[] = [];
    while (costs.length < Number(values.rounds)) costs.push(await run(size));
    for (const { ms } of costs) record([name, size], ms);
    const of = (key: keyof Cost): number => median(costs.map((it) => it[key]));
    return { ms: of('ms'), cpuMs: of('cpuMs'), bytes: of('bytes') };
  };
  try {
    await run(usual);
    const [small, large] = [await runRounds(usual), await runRounds(10 * usual)];
    const factor = (key: keyof Cost): string => (large[key] / small[key]).toFixed(1);
    const times = [usual, small.ms.toFixed(1), 10 * usual, large.ms.toFixed(1)];
    return [...times, factor('ms'), factor('cpuMs'), factor('bytes')].join(' | ');
  } catch (error) {
    process.exitCode = 1;
    return `${usual} | failed in run ${runCount}: ${(error as Error).message}`;
  } finally {
    await server.stop();
    rmSync(directory, { recursive: true, force: true });
  }
}

process.stdout.write('| Case | Usual | ms | Ten times | ms | Factor | of CPU time | of bytes |\n');
for (const [name, it] of Object.entries({ ...REQUEST_CASES, ...RECIPE_CASES })) {
  if (!values.cases.split(',').some((part) => name.includes(part))) continue;
  process.stdout.write(`| ${name} | ${await measure(name, it)} |\n`);
}
