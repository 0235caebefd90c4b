/** What operators see of a member that does not serve, and of its repair. */
import assert from 'node:assert/strict';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/index.ts';
import type { ApiEnsemble } from '../../../server/ops/http/api/ensemble-types.ts';
import { DeclaredServers } from '../../support/declared-servers.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { until } from '../../support/until.ts';

const OKAPI = { kind: 'okapi' } as const;

async function started(t: TestContext): Promise<Ensemble> {
  const ensemble = await Ensemble.make({ 1: OKAPI, 2: OKAPI, 3: OKAPI });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  await create(ensemble.connectString);
  return ensemble;
}

async function create(servers: string): Promise<void> {
  const client = await connect({ servers });
  await client.create('/data');
  await client.close();
}

async function get(address: string, path: string): Promise<string> {
  return (await fetch(`http://${address}${path}`)).text();
}

/** Returns what the status of `named` shows of a server, when its own console has `field`. */
async function shown(address: string, named: string, field: 'reason' | 'repairs', says: RegExp) {
  let api: ApiEnsemble | undefined;
  const card = () => api?.members?.find(({ name }) => name === address);
  await until(
    async () => {
      api = await get(address, '/api/v1/ensemble').then(JSON.parse, () => undefined);
      return says.test(JSON.stringify(card()?.[field] ?? null));
    },
    () => JSON.stringify(api),
  );
  const rowOf = async (...args: string[]) =>
    (await runOkapi(['status', '--json', ...args])).stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
      .find(({ server }) => server === address);
  const [all, row, single] = await Promise.all([
    runOkapi(['status', '--all', named]),
    rowOf('--all', named),
    rowOf(address),
  ]);
  assert.deepEqual(single[field], row[field]);
  return { all, row, card: card()!, verdict: api!.verdict };
}

test('a static member shows why it waits for its repair, and then the repair', async (t) => {
  const ensemble = await started(t);
  const two = ensemble.member(2);
  await ensemble.endAll();
  const file = `${two.dataDir}/version-2/currentEpoch`;
  await writeFile(file, '\x1b[31m\0');
  await Promise.all([1, 2].map((id) => ensemble.start(id, { ready: 'answering' })));
  const waiting = await shown(
    two.address,
    ensemble.connectString,
    'reason',
    /no reply from server 3/,
  );
  assert.match(waiting.row.waitsFor, /server 3.*the damage: .*version-2.currentEpoch: expected/);
  assert.match(waiting.all.stdout, /Server 2 waits: .*server 3.*currentEpoch: expected.*\)\./);
  assert(!waiting.all.stdout.includes('\x1b') && !waiting.all.stdout.includes('stalled'));
  assert.equal(waiting.verdict.summary, 'no quorum');
  assert.match(await get(two.address, '/metrics'), /^okapi_repair_pending 1(\.0)?$/m);

  await ensemble.start(3);
  await ensemble.leader();
  const named = ensemble.connectString;
  const { all, row } = await shown(two.address, named, 'repairs', /currentEpoch/);
  assert.match(all.stdout, /^warning: \S+ repaired its data at 2\S+Z; .*currentEpoch: expected/m);
  assert.equal(all.exitCode, 0, all.stdout);
  assert.deepEqual(Object.keys(row.repairs[0]), ['time', 'problem']);
  const metrics = await get(two.address, '/metrics');
  assert.match(metrics, /^okapi_repair_pending 0(\.0)?$/m);
  assert.match(metrics, /^okapi_recent_repairs 1(\.0)?$/m);
});

test('a static member with the data of another ensemble shows its remedy', async (t) => {
  const ensemble = await started(t);
  await ensemble.endAll();
  const [one, two, three] = [ensemble.member(1), ensemble.member(2), ensemble.member(3)];
  for (const { dataDir } of [one, two]) await rm(`${dataDir}/version-2`, { recursive: true });
  await ensemble.startAll([1, 2]);
  await create(one.address);
  await ensemble.start(3, { ready: 'answering' });
  const named = ensemble.connectString;
  const { all, row, card } = await shown(three.address, named, 'reason', /foreign-data/);
  assert.equal(row.reason, 'foreign-data');
  assert.match(row.waitsFor, /version-2/);
  assert.match(card.reason?.text ?? '', /check dataDir on both/);
  assert.match(all.stdout, /Server 3 waits: .*check dataDir on both.*the other server is [12]\)\./);
});

test('the checks of a start let a declared member without its logs repair itself', async (t) => {
  const servers = await DeclaredServers.make(t, ['dataLogDir=%/logs']);
  await servers.declare(3);
  servers.start(1, 2, 3);
  await servers.untilVoters(1, 2, 3);
  await create(servers.address(2));
  await servers.end('SIGTERM', 1, 2, 3);
  const logs = `${servers.directory}/2/logs/version-2`;
  for (const name of await readdir(logs)) await rm(`${logs}/${name}`, { recursive: true });
  servers.start(1, 2);
  const [one, two] = [servers.address(1), servers.address(2)];
  const { all } = await shown(two, one, 'reason', /server 3.*the damage: /);
  assert.match(all.stdout, /Server 2 waits: .*server 3.*the damage: /);
  servers.start(3);
  await servers.untilVoters(1, 2, 3);
  assert.equal((await shown(two, one, 'repairs', /problem/)).all.exitCode, 0);
});
