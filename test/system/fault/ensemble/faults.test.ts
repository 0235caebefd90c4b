/**
 * Ensembles of real processes on separate machines, while servers are killed or paused and the
 * network fails. A seed determines the faults. Clients record the replies, and checkers verify that
 * they are consistent.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { skipWithoutApache } from '../../../support/apache-server.ts';
import { usualOrFull } from '../../../support/full-run.ts';
import { contradictionText, findContradiction } from '../../../support/linearizability.ts';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { Random } from '../../../support/random.ts';
import { findStepsBack } from '../../../support/session-order.ts';
import { SmallDisk } from '../small-disk.ts';
import { type ClientReport, PATHS } from './client-report.ts';
import { ClientRun } from './client-run.ts';
import { Ensemble } from './ensemble.ts';
import { drawFault, suffer } from './faults.ts';
import { findDoubleHolders } from './lock-client.ts';
import { MachineNetwork } from './machine-network.ts';

/**
 * OKAPI_ENSEMBLE_SEED: seed of the faults of the first ensemble; each further one has the next.
 * OKAPI_ENSEMBLE_ROUNDS: number of faults of each.
 */
const { OKAPI_ENSEMBLE_SEED, OKAPI_ENSEMBLE_ROUNDS } = process.env;
/** With the default, each kind of fault occurs in at least one of the ensembles. */
const FIRST_SEED = Number(OKAPI_ENSEMBLE_SEED ?? 10);
const ROUNDS = Number(OKAPI_ENSEMBLE_ROUNDS ?? usualOrFull(6, 12));

const CONFIG = {
  // The ticks are short, so that failures are detected soon.
  tickTime: '200',
  initLimit: '25',
  syncLimit: '8',
  maxSessionTimeout: '60000',
  // In KiB. A recovery after a kill reads all of it.
  preAllocSize: '1024',
};
/** No fault with the election after it takes this long, so every session must exist at the end. */
const SESSION_TIMEOUT_MS = 30_000;
const FAULT_MS = { from: 100, to: 4000 };
/** The number is small for busy machines, but large enough for a meaningful result. */
const OPERATIONS_PER_ROUND = 20;
const CLIENTS = 'clients';
/** Enough for the logs and checkpoints of a few minutes. */
const SMALL_DISK_MIB = 128;

const ENSEMBLES: readonly {
  readonly what: string;
  readonly servers: number;
  readonly witness?: number;
  readonly apaches?: readonly number[];
}[] = [
  { what: '3 servers', servers: 3 },
  { what: '5 servers', servers: 5 },
  { what: 'two servers and a witness', servers: 3, witness: 3 },
  // Only server 1 gets a full disk. Apache's server can be unable to start after that.
  { what: 'two servers and one of Apache ZooKeeper', servers: 3, apaches: [2] },
];

for (const [i, { what, servers: serverCount, witness, apaches = [] }] of ENSEMBLES.entries()) {
  const seed = FIRST_SEED + i;
  test(`${what} stay consistent during kills, pauses and network failures`, {
    skip: skipWithoutOkapi() || (apaches.length > 0 && skipWithoutApache()),
  }, async (t) => {
    const machines = Array.from({ length: serverCount }, (_, index) => `server${index + 1}`);
    const network = MachineNetwork.make(t, [...machines, CLIENTS]);
    if (network === null) return;
    const smallDisk = await SmallDisk.mount(t, 'tmpfs', SMALL_DISK_MIB);
    if (smallDisk === null) return;
    const dataDirs = { server1: smallDisk.path };
    const config = { ...CONFIG, ...(witness === undefined ? {} : { witness: String(witness) }) };
    const ensemble = await Ensemble.start(t, network, { machines, config, dataDirs, apaches });
    const story: string[] = [];
    try {
      const place = { ensemble, network, clients: CLIENTS, smallDisk };
      const report = await sufferAll(t, place, { seed, story });
      t.diagnostic(story.join('\n'));
      checkReport(t, report);
    } catch (error) {
      const logs = ensemble.all.map(
        ({ sid, state, log }) => `server ${sid} (${state}):\n${excerpt(log)}`,
      );
      const cause = error instanceof Error ? error.message : String(error);
      const failure = `OKAPI_ENSEMBLE_SEED=${FIRST_SEED}, ${what}: ${cause}`;
      throw new Error([failure, ...story, ...logs].join('\n'), { cause: error });
    }
  });
}

async function sufferAll(
  t: TestContext,
  place: Parameters<typeof drawFault>[1],
  { seed, story }: { readonly seed: number; readonly story: string[] },
): Promise<ClientReport> {
  const { ensemble, network } = place;
  await ensemble.whenWhole();
  const random = new Random(seed);
  const clients = new ClientRun(
    {
      name: 'client',
      servers: ensemble.servers,
      apacheServers: ensemble.all.filter((it) => it.isApache).map((it) => it.address),
      seed: random.next(),
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      registerClients: 8,
      lockClients: 3,
      maxRestMs: usualOrFull(60, 20),
    },
    (program, args) => network.commandOn(CLIENTS, program, args),
  );
  t.after(() => clients.end());
  await clients.whenReady();
  for (let round = 1; round <= ROUNDS; round++) {
    const fault = drawFault(random, place);
    const durationMs = random.between(FAULT_MS.from, FAULT_MS.to);
    story.push(`${new Date().toISOString()} ${fault.name}, ${durationMs} ms`);
    await suffer(fault, durationMs);
    const healedMs = performance.now();
    await ensemble.whenWhole();
    story.push(`  whole after ${Math.round(performance.now() - healedMs)} ms`);
    // A series of faults can block all clients: paused leaders drive them to the remaining server,
    // which is paused next. While they are ahead, the next fault follows at once.
    const workload = { operations: OPERATIONS_PER_ROUND * round, guardedWrites: round };
    await clients.whenExceeded(workload, SESSION_TIMEOUT_MS);
  }
  return clients.finish(SESSION_TIMEOUT_MS);
}

function checkReport(t: TestContext, report: ClientReport): void {
  const { operations, observations, guardedWrites, lost } = report;
  const unanswered = operations.filter(({ completedMs }) => completedMs === null).length;
  t.diagnostic(
    `${operations.length} operations on registers, ${unanswered} without an answer, ` +
      `${guardedWrites.length} writes under a lock`,
  );
  for (const path of PATHS.registers) {
    const own = operations.filter((operation) => operation.path === path);
    const contradiction = findContradiction(own, { value: '', version: 0 });
    if (contradiction !== null) assert.fail(`${path}: ${contradictionText(contradiction)}`);
  }
  assert.deepEqual(findStepsBack(observations).slice(0, 5), []);
  assert.deepEqual(findDoubleHolders(guardedWrites), []);
  assert.deepEqual(lost, [], 'sessions that were lost, or their ephemeral nodes');
  assert.ok(
    operations.length > OPERATIONS_PER_ROUND * ROUNDS,
    `only ${operations.length} operations were answered`,
  );
  assert.ok(guardedWrites.length > ROUNDS, `only ${guardedWrites.length} writes under the lock`);
}

/** Returns the last lines about the ensemble. */
function excerpt(log: string): string {
  return log.trimEnd().split('\n').slice(-40).join('\n');
}
