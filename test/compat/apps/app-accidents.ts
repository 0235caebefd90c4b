/** The znodes of an application are deleted and put back, copied, and restored from a backup. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import type { Ensemble } from '../../support/ensemble.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { removeTree, runLine, runUndo } from '../../system/soak/command-line.ts';
import type { AppProcess } from './app-process.ts';
import { eventually, type NumberedRecords, type RecordStore } from './numbered-records.ts';
import { seenFrom } from './zones.ts';

/** What an application needs. docs/history.md tells its operators the same. */
export type Recovery = {
  /** The znode above all of its own. */
  readonly top: string;
  /** The processes that have sessions, by replica. */
  readonly servers: readonly AppProcess[];
  /** If the loss of `top` makes running servers delete their files: a subtree to lose. */
  readonly losable?: string;
  /** Brings a store into the state in which a low counter does the most harm. */
  prepare?(store: RecordStore): Promise<void>;
  /** Makes the servers create their ephemeral znodes again. Default: they are restarted. */
  resume?(store: RecordStore): Promise<unknown>;
  /**
   * For applications whose writes do not use the ensemble: makes a change that a sequential znode
   * announces, and resolves when it has taken effect. No `serial` is used twice.
   */
  announce?(serial: number): Promise<unknown>;
};

export const REPLICAS: readonly number[] = [0, 1];
/** Few, so that numbers that begin again would stay within those that were given. */
const LATER_RECORDS = 3;

/** Runs `okapi rm -r` under the running servers, and then the command that it prints. */
export async function deleteAndUndo(
  app: Recovery,
  ensemble: string,
  all: readonly NumberedRecords[],
): Promise<void> {
  const remove = (top: string): Promise<string> =>
    eventually(async () => (await removeTree(ensemble, top)) ?? assert.fail(`${top} is too busy`));
  await Promise.all(all.map(({ store }) => app.prepare?.(store)));
  const undo = await remove(app.losable ?? app.top);
  // What the application acknowledges without its znodes counts, too.
  for (const records of all) records.start(REPLICAS);
  await runUndo(ensemble, `${undo} --yes`);
  const stopped = Promise.all(all.map((records) => records.stop()));
  if (app.losable !== undefined) {
    await stopped;
    await assertGoesOn(all);
    await whileStopped(app, ensemble, async () =>
      runUndo(ensemble, `${await remove(app.top)} --yes`),
    );
  } else if (app.resume !== undefined) {
    await stopped;
    for (const { store } of all) await app.resume(store);
  } else {
    // A write can be waiting for the restart.
    await Promise.all([stopped, whileStopped(app, ensemble, async () => {})]);
  }
  await assertGoesOn(all);
}

/** Moves the application to the ensemble `to`, with `okapi cp -r`. */
export async function copyAndSwitch(
  app: Recovery,
  { from, to }: { readonly from: string; readonly to: string },
  all: readonly NumberedRecords[],
): Promise<void> {
  await Promise.all(all.map(({ store }) => app.prepare?.(store)));
  await whileStopped(app, to, () => runLine(from, `okapi cp -r ${app.top} ${to}${app.top}`));
  await assertGoesOn(all);
}

/**
 * Restores the ensemble to an earlier state under the running servers, which remember the sequence
 * numbers that they have seen since.
 */
export async function restoreAndGoOn(
  app: Recovery,
  ensemble: Ensemble,
  all: readonly NumberedRecords[],
): Promise<void> {
  const backup = makeFolder('backup');
  const backUp = async (): Promise<string> =>
    JSON.parse(await okapiOutput(['backup', ensemble.member(1).dataDir, backup, '--json']))
      .newestZxid;
  const point = await backUp();
  for (const serial of [1, 2]) await app.announce?.(serial);
  for (const records of all) {
    records.start(REPLICAS);
    await records.untilAcknowledged(3 * LATER_RECORDS);
    await records.stop();
    for (const replica of app.announce ? [] : REPLICAS) await records.assertKeptBy(replica);
  }
  await backUp();
  await ensemble.endAll();
  for (const { dataDir } of ensemble.members.values()) {
    await rm(`${dataDir}/version-2`, { recursive: true });
    await okapiOutput(['restore', backup, dataDir, '--to', point]);
  }
  await ensemble.startAll();
  // The command waits until the servers open sessions.
  await runLine(ensemble.connectString, 'okapi ls /');
  await app.announce?.(3);
  await assertGoesOn(all);
}

/** Kills the servers, and after `work` starts them as clients of `ensemble`. */
async function whileStopped(
  { servers }: Recovery,
  ensemble: string,
  work: () => Promise<unknown>,
): Promise<void> {
  await Promise.all(servers.map(({ child }) => child.kill('SIGKILL')));
  await work();
  await Promise.all(servers.map((server, replica) => server.start(seenFrom(replica, ensemble))));
}

/** Asserts that each replica acknowledges new records, and has them and all earlier ones. */
async function assertGoesOn(all: readonly NumberedRecords[]): Promise<void> {
  await Promise.all(
    all.map(async (records) => {
      records.start(REPLICAS);
      await records.untilAcknowledged(LATER_RECORDS);
      await records.stop();
      for (const replica of REPLICAS) await records.assertKeptBy(replica);
    }),
  );
}
