/**
 * An application joins the busy ensemble, and writes while the ensemble's leader is killed. Then
 * its znodes are deleted and put back, and it moves to another ensemble, which is restored.
 */
import type { TestContext } from 'node:test';
import { Ensemble } from '../../support/ensemble.ts';
import { RUN_THREADS } from '../../support/socket-threads.ts';
import { BusyEnsemble } from '../../system/soak/busy-ensemble.ts';
import {
  copyAndSwitch,
  deleteAndUndo,
  REPLICAS,
  type Recovery,
  restoreAndGoOn,
} from './app-accidents.ts';
import type { AppProcess } from './app-process.ts';
import { assertLoopbackOnly } from './loopback-only.ts';
import { eventually, NumberedRecords, type RecordStore } from './numbered-records.ts';
import { placeInZones, seenFrom } from './zones.ts';

export type Application = Recovery & {
  /** Creates a table, topic or collection with two replicas, whose state is in the ensemble. */
  create(name: string): Promise<RecordStore>;
  /**
   * Kills the server that leads a store, and resolves with the other replica. That takes over when
   * the ensemble expires the session. For applications whose writes do not use the ensemble.
   */
  killLeaderOf?(store: RecordStore): Promise<number>;
};

/**
 * Starts an application, with each replica in its own zone. It passes each of its processes through
 * `own`, which ends them.
 */
export type StartApplication = (
  connectStringOf: (replica: number) => string,
  own: <T extends AppProcess>(starting: Promise<T>) => Promise<T>,
) => Promise<Application>;

/** Leaves most of the CPU time to the application. */
const LOAD = 0.05;
const OKAPI = { kind: 'okapi' } as const;
const KILL_COUNT = 2;
/** Records that each replica must acknowledge after each fault. */
const RECORDS_PER_STEP = 15;
/** Lines at the end of each log that a failure shows. */
const LOG_LINES = 60;

/** Rejects if the application loses a record or stops working, or a check of the ensemble fails. */
export async function writeThroughFaults(t: TestContext, start: StartApplication): Promise<void> {
  assertLoopbackOnly();
  const threads = RUN_THREADS === null ? {} : { socketThreads: RUN_THREADS };
  const busy = await BusyEnsemble.start({
    load: LOAD,
    incidents: [],
    prepareLinks: placeInZones,
    ...threads,
  });
  assertLoopbackOnly(busy.members.map(({ pid }) => pid));
  const processes: AppProcess[] = [];
  const other = await Ensemble.make(
    { 1: OKAPI, 2: OKAPI, 3: OKAPI },
    { config: { maxSessionTimeout: '30000' } },
  );
  try {
    await busy.run(async (signal) => {
      const connectStringOf = (replica: number): string => seenFrom(replica, busy.connectString);
      const application = await start(connectStringOf, async (starting) => {
        const started = await starting;
        processes.push(started);
        if (signal.aborted) await started.child.kill('SIGKILL');
        return started;
      });
      const all = await runFaults(busy, application);
      await placeInZones(other.peerPorts);
      await other.startAll();
      await copyAndSwitch(application, { from: busy.connectString, to: other.connectString }, all);
      await restoreAndGoOn(application, other, all);
      for (const records of all) t.diagnostic(records.summary);
    });
  } catch (error) {
    for (const started of processes) t.diagnostic(endOfLog(started));
    throw error;
  } finally {
    await Promise.all(processes.map(({ child }) => child.kill('SIGKILL')));
    await other.remove();
  }
  // This also requires that the application's sessions, ephemerals and watches vanish.
  const { replies } = await busy.finish();
  t.diagnostic(`beside them, ${replies} replies to other clients were checked`);
}

/** Resolves with the records of each store, after it has checked them. */
async function runFaults(busy: BusyEnsemble, application: Application): Promise<NumberedRecords[]> {
  const all: NumberedRecords[] = [];
  let attempt = 0;
  const startStore = async (): Promise<NumberedRecords> => {
    // A creation that loses its session half way cannot be repeated under the same name.
    const store = await eventually(() => application.create(`records${++attempt}`));
    const records = new NumberedRecords(store);
    all.push(records);
    records.start(REPLICAS);
    await records.untilAcknowledged(RECORDS_PER_STEP);
    return records;
  };

  const first = await startStore();
  for (let kill = 1; kill <= KILL_COUNT; kill += 1) {
    await busy.kill(await busy.leader());
    await busy.leader();
    await first.untilAcknowledged(RECORDS_PER_STEP);
    if (kill === KILL_COUNT) await startStore();
    await busy.restart();
  }
  await Promise.all(all.map((records) => records.stop()));
  for (const records of all) {
    for (const replica of REPLICAS) await records.assertKeptBy(replica);
  }

  await deleteAndUndo(application, busy.connectString, all);

  if (application.killLeaderOf === undefined) return all;
  const survivor = await application.killLeaderOf(first.store);
  first.start([survivor]);
  await first.untilAcknowledged(RECORDS_PER_STEP);
  await first.stop();
  await first.assertKeptBy(survivor);
  return all;
}

function endOfLog({ name, child }: AppProcess): string {
  const isFrameOfStack = /^(\d+\. |\tat |$)/;
  const lines = child.log.split('\n').filter((line) => !isFrameOfStack.test(line));
  const state = child.ended ? `has ended (${child.exitText})` : 'runs';
  return [`${name} ${state}:`, ...lines.slice(-LOG_LINES)].join('\n');
}
