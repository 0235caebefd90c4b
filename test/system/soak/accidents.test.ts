/** Accidents in the subtree of a running application are taken back, on the busy ensemble. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type OkapiClient } from '../../../client/index.ts';
import type { ApiGap, ApiRow } from '../../../subtree/api/api-types.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { Random } from '../../support/random.ts';
import { Culprit, skipWithoutCulprits } from './accidents/culprit.ts';
import { assertEqualsModel, drawModel, plant } from './accidents/model.ts';
import { rowsOf, undoByButton, undoByCommand } from './accidents/remedies.ts';
import { SEQUENCES, SUPER_DIGEST } from './accidents/sequences.ts';
import { ACCIDENTS, type Accident, COPIES, NODE_COUNT, type Scene } from './accidents/table.ts';
import { TENANT_PATHS, Tenant } from './accidents/tenant.ts';
import { throughGate } from './accidents/write-gate.ts';
import { BusyEnsemble } from './busy-ensemble.ts';
import { runLine, runUndo } from './command-line.ts';
import { PATIENCE_MS } from './members.ts';
import { HOST } from './raw-connection.ts';

type Site = Pick<Scene, 'java' | 'python'> & {
  readonly members: readonly { readonly port: number; readonly client: OkapiClient }[];
};

type Course = {
  readonly home: string;
  /** Whether the application also writes between the transactions of the accident. */
  readonly isDisturbed: boolean;
  /** Unless the accident prints a command. */
  readonly undo: typeof undoByCommand;
  readonly random: Random;
};

/** One seed, or a range such as `1-20`. With the default, Curator retries and `rm` fails. */
const [FIRST_SEED = 2, LAST_SEED = FIRST_SEED] =
  process.env['OKAPI_ACCIDENT_SEEDS']?.split('-').map(Number) ?? [];
/** Longer than the pause that ends a row of unrelated writes. */
const STALL_MS = 2200;
const CONFIG = {
  extendedTypesEnabled: 'true',
  // The models have empty containers.
  'znode.container.checkIntervalMs': '86400000',
  // One accident sets an ACL for an address, which the API must then read.
  'http.ipAcls': 'true',
  'DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
};
const skip = process.platform === 'linux' ? skipWithoutCulprits() : 'needs Linux';

test('a subtree equals its model after an undo, and after a copy', { skip }, async (t) => {
  assert(FIRST_SEED <= LAST_SEED, 'OKAPI_ACCIDENT_SEEDS is no number, and no range such as 1-20');
  const [java, python] = [Culprit.java(), Culprit.python()];
  t.after(() => Promise.all([java, python].map(({ child }) => child.kill('SIGKILL'))));
  const busy = await BusyEnsemble.start({
    seed: FIRST_SEED,
    load: 0.05,
    incidents: [],
    config: CONFIG,
    program: ['--import', new URL('accidents/wrong-clock.js', import.meta.url).href, OKAPI_MAIN],
  });
  await busy.run(async () => {
    const members = await Promise.all(
      busy.members.map(async ({ ports: { client: port } }) => {
        const client = await connect({ servers: `${HOST}:${port}`, sessionTimeoutMs: PATIENCE_MS });
        t.after(() => client.close());
        return { port, client };
      }),
    );
    for (let seed = FIRST_SEED; seed <= LAST_SEED; seed += 1) {
      await runSeed(t, { java, python, members }, seed);
      await runSequences(t, { java, python, members }, busy, seed);
    }
    await Promise.all(members.map(({ client }) => client.close()));
  });
  await busy.finish();
});

async function runSeed(t: TestContext, site: Site, seed: number): Promise<void> {
  const random = new Random(seed);
  // All happen at once, so that their stalls overlap.
  const undos = await Promise.all(
    ACCIDENTS.map(async (accident, at) => {
      // Four seeds in a row have each combination.
      const isDisturbed = !accident.isMove && (seed + at) % 2 === 1;
      const undo = (seed + at) % 4 < 2 ? undoByCommand : undoByButton;
      const course = { home: `/accidents/${seed}-${at}`, isDisturbed, undo, random: random.fork() };
      return { title: `seed ${seed}: ${accident.name}`, undo: await cause(site, accident, course) };
    }),
  );
  for (const { title, undo } of undos) await t.test(title, undo);

  const { port, client } = random.pick(site.members);
  const original = `/accidents/${seed}-original`;
  const model = drawModel(random, [], NODE_COUNT);
  await plant(client, original, model);
  for (const [at, [name, copy]] of Object.entries(COPIES).entries()) {
    await t.test(`seed ${seed}: ${name}`, async () => {
      const to = `/accidents/${seed}-copy-${at}`;
      await copy(port, original, to);
      await runLine(`${HOST}:${port}`, `okapi diff --counters ${original} ${to}`);
      await assertEqualsModel(client, to, model);
    });
  }
}

async function runSequences(
  t: TestContext,
  site: Site,
  busy: BusyEnsemble,
  seed: number,
): Promise<void> {
  const random = new Random(~seed);
  for (const [at, [name, play]] of Object.entries(SEQUENCES).entries()) {
    await t.test(`seed ${seed}: ${name}`, async () => {
      const { port, client } = random.pick(site.members);
      const home = `/accidents/${seed}-sequence-${at}`;
      const [top, pulse, server] = [`${home}/top`, `${home}/pulse`, `${HOST}:${port}`];
      const model = drawModel(random, TENANT_PATHS, NODE_COUNT);
      await client.create(pulse, null, { parents: true });
      await plant(client, top, model);
      const tenant = new Tenant(client, top, model);
      await tenant.round();
      await play({ ...site, busy, server, port, client, top, pulse, tenant, model, random });
      await assertEqualsModel(client, top, model);
    });
  }
}

/** Lets an accident happen below `home`. Resolves with the test that takes it back. */
async function cause(
  site: Site,
  accident: Accident,
  { home, isDisturbed, undo, random }: Course,
): Promise<(t: TestContext) => Promise<void>> {
  const { members } = site;
  const syncAll = (): Promise<unknown> => Promise.all(members.map((it) => it.client.sync('/')));
  const { client } = random.pick(members);
  const [top, pulse, elsewhere] = [
    `${home}/${'application.'.repeat(15)}top`,
    `${home}/pulse`,
    `${home}/elsewhere`,
  ];
  const model = drawModel(random, TENANT_PATHS, accident.nodeCount ?? NODE_COUNT);
  await client.create(pulse, null, { parents: true });
  await plant(client, top, model);
  const tenant = new Tenant(client, top, model);
  await tenant.round();
  await syncAll();

  const [stallAt, ...roundsAt] = Array.from(
    { length: isDisturbed ? 4 : 1 },
    () => 1 + random.below(accident.writeCount),
  );
  const { result: printed, session } = await throughGate(
    random.pick(members).port,
    async (writeCount) => {
      if (writeCount === stallAt) await delay(STALL_MS);
      if (roundsAt.includes(writeCount)) await tenant.round();
    },
    (server) => accident.cause({ ...site, server, top, pulse, elsewhere }),
  );
  await tenant.round();

  return async (t) => {
    const clue = { path: accident.isMove ? random.pick([top, elsewhere]) : top, session };
    await syncAll();
    const histories = await Promise.all(members.map(({ port }) => rowsOf(port, clue)));
    const [rows = [], ...others] = histories.map((history) => history.map(summaryOf));
    t.diagnostic(rows.join('; '));
    for (const other of others) assert.deepEqual(other, rows);
    assert.equal(rows.length, 1, 'one action is one row');
    const { port } = random.pick(members);
    const overwrite = accident.isMove === true;
    const takeBack = async (): Promise<void> => {
      if (typeof printed === 'string') await runUndo(`${HOST}:${port}`, `${printed} --yes`);
      else await undo(port, clue, overwrite);
    };
    await (overwrite ? tenant.besideOverwrite(takeBack) : tenant.beside(takeBack));
    await assertEqualsModel(client, top, model);
    assert.equal(await client.exists(elsewhere), null);
  };
}

function summaryOf(row: ApiRow | ApiGap): string {
  assert(row.kind === 'row', 'the history has a gap');
  const { firstZxid, lastZxid, counts, whole } = row;
  return `${firstZxid} to ${lastZxid}: ${JSON.stringify(counts)}${whole ? ', maybe a part' : ''}`;
}
