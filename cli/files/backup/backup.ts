import { backUpAuthors, verifyAuthors } from '../../../backup/authors.ts';
import { BackupError, isBackupError } from '../../../backup/backup-error.ts';
import { BackupJob, type BackupRun } from '../../../backup/backup-job.ts';
import { backupMetricsText } from '../../../backup/backup-reports.ts';
import { type Verification, verifyBackup } from '../../../backup/read/verify-backup.ts';
import { FolderStore } from '../../../backup/store/folder-store.ts';
import {
  fileCount,
  handoversText,
  newestZxid,
  piecesText,
} from '../../../backup/store/manifest.ts';
import { hasCode } from '../../../lib/error-code.ts';
import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import {
  closeFile,
  createFile,
  removeIfThere,
  writeBytes,
} from '../../../storage/disk/disk-promises.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import { delay } from '../../../subtree/tree/pace.ts';
import { defineCommand } from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { Exit, InvocationError } from '../../command/exit.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { hexText } from '../../output/value-text.ts';
import { dataDirectoriesOf, treeOptionsOf } from '../load-data.ts';
import { openStore } from './backup-location.ts';
import { type BackupPlan, planFrom } from './backup-plan.ts';
import { type BackupArguments, backupText } from './backup-text.ts';

export const backup = defineCommand(backupText, async (args, context) => {
  const ports = await context.openDisk();
  if (args.verify) return verify(args, ports);
  const plan = await planFrom(args, context, ports);
  const job = new BackupJob(plan, ports);
  const runOnce = async (): Promise<Exit> => {
    try {
      return await once(job, plan, args, ports);
    } finally {
      // Scripts run further backups of a directory into the folder of a continuous one.
      if (plan.source !== null && plan.store.isFolder) await job.close();
    }
  };
  try {
    return await (plan.everyMs === null ? runOnce() : repeat(runOnce, plan.everyMs, ports));
  } finally {
    await job.close();
  }
});

async function verify(args: BackupArguments, ports: DiskPorts): Promise<Exit> {
  if (args.directory !== null) {
    throw new InvocationError(
      '--verify takes only the backup directory or URL, as in okapi backup --verify /backup/zk1',
    );
  }
  const store = await openStore(args.data, ports);
  const ofData = await verifyBackup(store, treeOptionsOf({ config: null }, ports), ports);
  const ofAuthors =
    store instanceof FolderStore ? await verifyAuthors(store.version, ports.disk) : [];
  const found = { ...ofData, problems: [...ofData.problems, ...ofAuthors] };
  const { manifest, files, problems } = found;
  if (args.json) ports.out.json({ files: files.length, pieces: piecesText(manifest), problems });
  else for (const line of verificationLines(found)) ports.out.line(line);
  return problems.length === 0 ? Exit.FINE : Exit.FOUND_PROBLEM;
}

async function once(
  job: BackupJob,
  plan: BackupPlan,
  args: BackupArguments,
  ports: DiskPorts,
): Promise<Exit> {
  const { source, store, report } = plan;
  const done = await job.run();
  const { doubt } = done;
  if (source !== null && store instanceof FolderStore) {
    await backUpAuthors(dataDirectoriesOf(source), store, done.manifest, ports);
  }
  if (args.json) ports.out.json(runJson(done));
  else for (const line of runLines(done)) ports.out.line(line);
  for (const gap of done.gaps) ports.out.error(`gap: ${gap}`);
  for (const problem of done.problems) ports.out.error(problem);
  const isStale = doubt !== null && !args['allow-stale'];
  if (isStale) {
    ports.out.error(
      `cannot confirm that ${args.data} is current: ${doubt}. Its data was copied, but the backup's age is not renewed; to copy a stopped server, add --allow-stale`,
    );
  }
  const metricsFile = args['metrics-file'];
  if (metricsFile !== null && done.isComplete && doubt === null) {
    await writeMetrics(
      metricsFile,
      backupMetricsText({ ...report, ageMs: 0 }, done.manifest.asOfMs!),
      ports,
    );
  }
  return done.problems.length === 0 && !isStale ? Exit.FINE : Exit.FOUND_PROBLEM;
}

/** The collector reads every file that ends with `.prom`, so the temporary name has another end. */
async function writeMetrics(path: string, text: string, { disk }: DiskPorts): Promise<void> {
  const temporary = `${path}.new`;
  await removeIfThere(disk, temporary);
  const file = await createFile(disk, temporary, { synchronous: true, isPublic: true });
  await writeBytes(file, Buffer.from(text), 0).finally(() => closeFile(file));
  await disk.rename(temporary, path);
}

/** Repeats the backup until a signal stops it, or until an error that waiting cannot end. */
async function repeat(
  runOnce: () => Promise<Exit>,
  everyMs: number,
  ports: DiskPorts,
): Promise<Exit> {
  const stop = ports.stopSignal();
  let hasRun = false;
  let retryMs = FIRST_RETRY_MS;
  for (;;) {
    let exit: Exit = Exit.FOUND_PROBLEM;
    let pauseMs = everyMs;
    try {
      const startMs = ports.clock.monotonicMs();
      exit = await runOnce();
      // A whole pause after a long run would let the backup fall two intervals behind.
      pauseMs = Math.max(MIN_PAUSE_MS, everyMs - (ports.clock.monotonicMs() - startMs));
      hasRun = true;
    } catch (error) {
      if (!mayPass(error, { hasRun })) throw error;
      if (isBackupError(error, 'UNAVAILABLE')) pauseMs = Math.min(everyMs, retryMs);
      ports.progress.end();
      ports.out.error(
        `${(error as Error).message}; next attempt in ${toPlural(pauseMs / 1000, 'second')}`,
      );
    }
    retryMs = exit === Exit.FINE ? FIRST_RETRY_MS : 2 * retryMs;
    ports.out.flush();
    await delay(ports.clock, pauseMs, stop);
    if (stop.aborted) return exit;
  }
}

/** A job that was there first outlasts a second writer that has displaced it during an outage. */
function mayPass(error: unknown, { hasRun }: { readonly hasRun: boolean }): boolean {
  if (error instanceof RecoveryError) return true;
  if (error instanceof BackupError)
    return error.code !== 'UNUSABLE' && (hasRun || error.code !== 'OTHER_WRITER');
  return hasCode(error, 'ENOSPC', 'EDQUOT', 'EIO', 'ENOENT', 'ESTALE', 'EROFS');
}

/**
 * Pause after an outage of the servers or the store, so that a failover costs no whole interval.
 */
const FIRST_RETRY_MS = 1000;
/** Keeps runs that outlast their interval from taking a whole CPU. */
const MIN_PAUSE_MS = 1000;

function runLines({ manifest, copied, removed, notes }: BackupRun): string[] {
  const bytes = copied.reduce((sum, file) => sum + file.bytes, 0);
  const newest = hexText(newestZxid(manifest)!);
  return [
    copied.length === 0
      ? `nothing new; the backup is at zxid ${newest}`
      : `backed up to zxid ${newest}: ${toPlural(copied.length, 'file')} written (${toBytesText(bytes)}), ${fileCount(manifest)} in all`,
    ...piecesText(manifest),
    ...notes,
    ...(removed.length === 0 ? [] : [`${toPlural(removed.length, 'old file')} removed`]),
  ];
}

function runJson(run: BackupRun): unknown {
  const { manifest, copied, removed, gaps, notes, problems } = run;
  return {
    newestZxid: hexText(newestZxid(manifest)!),
    digest: manifest.digest === null ? null : hexText(manifest.digest),
    generation: manifest.pieces.at(-1)!.generation,
    pieces: manifest.pieces.map(({ fromZxid, toZxid }) => ({
      from: hexText(fromZxid),
      to: hexText(toZxid),
    })),
    written: copied.map(({ name, bytes }) => ({ name, bytes })),
    removed: removed.map(({ name }) => name),
    gaps,
    notes,
    problems,
    complete: run.isComplete,
    current: run.isComplete && run.doubt === null,
  };
}

function verificationLines({ manifest, files, problems }: Verification): string[] {
  const rows = files.map(({ name, bytes, firstZxid, lastZxid }) => [
    name,
    toBytesText(bytes),
    hexText(firstZxid),
    hexText(lastZxid),
  ]);
  const verdict =
    problems.length === 0 ? 'no problems found' : toPlural(problems.length, 'problem');
  return [
    ...fittedTable([['file', 'size', 'first', 'last'], ...rows], { right: [1] }),
    '',
    ...piecesText(manifest),
    ...handoversText(manifest),
    ...(problems.length === 0 ? [] : ['', 'problems:', ...problems.map((it) => `  ${it}`)]),
    '',
    `${toPlural(files.length, 'file')}: ${verdict}`,
  ];
}
