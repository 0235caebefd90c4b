import { backUpAuthors, verifyAuthors } from '../../../backup/authors.ts';
import { BackupError, isBackupError } from '../../../backup/backup-error.ts';
import { BackupJob } from '../../../backup/backup-job.ts';
import { backupMetricsText } from '../../../backup/backup-reports.ts';
import { verifyBackup } from '../../../backup/read/verify-backup.ts';
import { FolderStore } from '../../../backup/store/folder-store.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import {
  closeFile,
  createFile,
  removeIfThere,
  writeBytes,
} from '../../../storage/disk/disk-promises.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { Exit, InvocationError } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { DATA_SOURCE_WORD } from '../data-source.ts';
import { dataDirectoriesOf, treeOptionsOf } from '../load-data.ts';
import { OWNER_VARIABLE } from './backup-claim.ts';
import { openStore } from './backup-location.ts';
import { runJson, runLines, verificationJson, verificationLines } from './backup-output.ts';
import { type BackupPlan, planFrom } from './backup-plan.ts';

export const backup: Command = {
  text: {
    name: 'backup',
    description:
      'Makes an incremental backup to a directory or S3: snapshots, and all transactions since ' +
      'the last run. Run it on a schedule, or with --every. okapi restore can restore the state ' +
      'after any of these transactions (point-in-time recovery). If the server is empty, behind, ' +
      'or in another ensemble, the backup is left unchanged.\n\n' +
      'The source is the data directory of an Okapi or Apache ZooKeeper server ' +
      'or, with --server, a running Okapi ensemble. ' +
      `${NEEDS_AUTHORIZATION.replace('It', 'That')} ` +
      'A run fails if it cannot confirm that the source has all committed transactions, as when ' +
      'a member is stopped or cut off.\n\n' +
      'A backup belongs to the deployment that it was made from: the addresses of its servers, or ' +
      `the host and path of its data, unless $${OWNER_VARIABLE} names it. A restored copy in ` +
      'another place is refused without --take-over.\n\n' +
      'For S3, the credentials, region and endpoint come from the standard AWS environment ' +
      'variables and profiles.',
    operands: [
      {
        name: 'data',
        describe: `${DATA_SOURCE_WORD}; with --server or --verify, the backup directory or URL`,
      },
      {
        name: 'directory',
        describe:
          'the backup directory, which is created if it does not exist, or s3://bucket/prefix',
        required: false,
      },
    ],
    options: [
      {
        name: 'keep',
        value: 'count',
        isCount: true,
        describe:
          'keep only this many of the newest snapshots, and all transactions after the oldest of ' +
          'them',
      },
      {
        name: 'keep-days',
        value: 'days',
        isCount: true,
        describe: 'keep only the files needed to restore to any point within this many days',
      },
      {
        name: 'every',
        value: 'seconds',
        isCount: true,
        describe: 'repeat the backup at this interval, until SIGTERM or Ctrl-C',
      },
      {
        name: 'log-dir',
        value: 'directory',
        describe: 'the dataLogDir, if <data> is a data directory with its logs elsewhere',
      },
      {
        name: 'allow-stale',
        value: null,
        describe:
          "succeed even if <data> may lack committed transactions, as that of a stopped server; such a run does not renew the backup's age",
      },
      {
        name: 'verify',
        value: null,
        describe: 'check all files of a backup and restore it in memory, without copying anything',
      },
      {
        name: 'snapshots-only',
        value: null,
        describe: 'with --server: store one snapshot per run, and no transactions',
      },
      {
        name: 'max-age',
        value: 'seconds',
        isCount: true,
        describe:
          'age at which metrics report the backup as stale, or 0 for never; default: unchanged, or with --every, three intervals and at least 60',
      },
      {
        name: 'metrics-file',
        value: 'file',
        describe: 'also write these metrics to a file, for the node_exporter textfile collector',
      },
      {
        name: 'take-over',
        value: 'zxid',
        describe:
          'take the backup from another deployment, or take it back, if it still ends at this zxid; the refusal prints the zxid',
      },
      ...SERVER_OPTIONS,
    ],
    examples: [
      ['backup /etc/zookeeper/conf/zoo.cfg /backup/zk1 --keep-days 14', 'for cron'],
      ['backup -s zk1,zk2,zk3 s3://bucket/prod --every 5', 'as a service, off-site'],
      ['backup --verify /backup/zk1', 'check a backup'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const ports = await context.openDisk();
  if (args.flag('verify')) return verify(args, ports);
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
}

async function verify(args: Arguments, ports: DiskPorts): Promise<Exit> {
  if (args.optionalOperand(1) !== null) {
    throw new InvocationError(
      '--verify takes only the backup directory or URL, as in okapi backup --verify /backup/zk1',
    );
  }
  const store = await openStore(args.operand(0), ports);
  const ofData = await verifyBackup(store, treeOptionsOf({ config: null }, ports), ports);
  const ofAuthors =
    store instanceof FolderStore ? await verifyAuthors(store.version, ports.disk) : [];
  const found = { ...ofData, problems: [...ofData.problems, ...ofAuthors] };
  if (args.flag('json')) ports.out.json(verificationJson(found));
  else for (const line of verificationLines(found)) ports.out.line(line);
  return found.problems.length === 0 ? Exit.FINE : Exit.FOUND_PROBLEM;
}

async function once(
  job: BackupJob,
  plan: BackupPlan,
  args: Arguments,
  ports: DiskPorts,
): Promise<Exit> {
  const { source, store, report } = plan;
  const done = await job.run();
  const { doubt } = done;
  if (source !== null && store instanceof FolderStore) {
    await backUpAuthors(dataDirectoriesOf(source), store, done.manifest, ports);
  }
  if (args.flag('json')) ports.out.json(runJson(done));
  else for (const line of runLines(done)) ports.out.line(line);
  for (const gap of done.gaps) ports.out.error(`gap: ${gap}`);
  for (const problem of done.problems) ports.out.error(problem);
  const isStale = doubt !== null && !args.flag('allow-stale');
  if (isStale) {
    ports.out.error(
      `cannot confirm that ${args.operand(0)} is current: ${doubt}. Its data was copied, but the backup's age is not renewed; to copy a stopped server, add --allow-stale`,
    );
  }
  const metricsFile = args.text('metrics-file');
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
    if (stop.aborted || (await isStopped(pauseMs, stop, ports))) return exit;
  }
}

/** A job that was there first outlasts a second writer that has displaced it during an outage. */
function mayPass(error: unknown, { hasRun }: { readonly hasRun: boolean }): boolean {
  if (error instanceof RecoveryError) return true;
  if (error instanceof BackupError)
    return error.code !== 'UNUSABLE' && (hasRun || error.code !== 'OTHER_WRITER');
  return PASSING_ERRORS.includes(String((error as { code?: unknown }).code));
}

/**
 * Pause after an outage of the servers or the store, so that a failover costs no whole interval.
 */
const FIRST_RETRY_MS = 1000;
/** Keeps runs that outlast their interval from taking a whole CPU. */
const MIN_PAUSE_MS = 1000;
const PASSING_ERRORS: readonly string[] = ['ENOSPC', 'EDQUOT', 'EIO', 'ENOENT', 'ESTALE', 'EROFS'];

/** Waits for `ms`. Resolves with whether a signal arrived meanwhile. */
function isStopped(ms: number, stop: AbortSignal, { clock }: DiskPorts): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.setTimer(ms, () => {
      stop.removeEventListener('abort', onAbort);
      resolve(false);
    });
    const onAbort = (): void => {
      timer.cancel();
      resolve(true);
    };
    stop.addEventListener('abort', onAbort, { once: true });
  });
}
