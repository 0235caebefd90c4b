import { withoutSlash, withSlashes } from '../../../lib/file-path.ts';
import type { Arguments } from '../../command/arguments.ts';
import { type Command, JSON_OPTION } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { Exit, InvocationError } from '../../command/exit.ts';
import { toBytesText, toPlural } from '../../output/text-table.ts';
import { hexText } from '../../output/value-text.ts';
import { DATA_SOURCE_WORD, findDataSource } from '../data-source.ts';
import { newestZxid } from './backup-manifest.ts';
import { type BackupOptions, type BackupRun, runBackup } from './backup-run.ts';
import { piecesText, verifyBackup } from './backup-verify.ts';

const DAY_MS = 24 * 3_600_000;
/** Limit of a timer of Node.js; a longer one fires at once. */
const MAX_EVERY_SECONDS = 2_000_000;

export const backup: Command = {
  text: {
    name: 'backup',
    description:
      'Copies what is new in the data directory of a server to a folder: snapshots, and all ' +
      'transactions since the last run. The server can be Okapi or Apache ZooKeeper, running or ' +
      'stopped. Each copy is read again. Damaged files of the server are reported, and never ' +
      'replace a good copy. Run it regularly, or with --every.\n\n' +
      'The folder is also a data directory; okapi-backup.json describes its content. okapi restore ' +
      'restores the state after any of its transactions.',
    operands: [
      { name: 'data', describe: `${DATA_SOURCE_WORD}; with --verify, the backup folder` },
      {
        name: 'folder',
        describe: 'the backup folder; created if it does not exist',
        required: false,
      },
    ],
    options: [
      {
        name: 'keep',
        value: 'count',
        isCount: true,
        describe:
          'keep only this number of the newest snapshots, and all txns after the oldest of them',
      },
      {
        name: 'keep-days',
        value: 'days',
        isCount: true,
        describe: 'keep only the files that are needed to restore any state of this number of days',
      },
      {
        name: 'every',
        value: 'seconds',
        isCount: true,
        describe:
          'repeat the backup after a pause of this number of seconds, until SIGTERM or Ctrl-C',
      },
      {
        name: 'log-dir',
        value: 'directory',
        describe: 'the dataLogDir, if <data> is a data directory with its logs elsewhere',
      },
      {
        name: 'verify',
        value: null,
        describe: 'check all files, checksums and txns of a backup, and copy nothing',
      },
      JSON_OPTION,
    ],
    examples: [
      ['backup /etc/zookeeper/conf/zoo.cfg /backup/zk1 --keep-days 14', 'for cron'],
      ['backup zoo.cfg /backup/zk1 --every 60', 'as a service, once a minute'],
      ['backup --verify /backup/zk1', 'check a backup'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const ports = await context.openDisk();
  const folder = args.optionalOperand(1);
  if (args.flag('verify')) {
    if (folder === null) return verifyBackup(withoutSlash(args.operand(0)), args, ports);
    throw new InvocationError(
      '--verify takes only the backup folder, as in okapi backup --verify /backup/zk1',
    );
  }
  if (folder === null) {
    throw new InvocationError(
      '<folder> is missing; name the backup folder, as in okapi backup zoo.cfg /backup/zk1',
    );
  }
  const everyMs = everyMsFrom(args);
  const sourceArgs = { systemProperties: args.systemProperties, dataLogDir: args.text('log-dir') };
  const options: BackupOptions = {
    source: await findDataSource(args.operand(0), sourceArgs, ports),
    folder: withoutSlash(folder),
    retention: {
      snapshotCount: atLeastOne(args, 'keep'),
      keepMs: daysMs(args),
    },
  };
  checkIsOutside(options);
  if (everyMs === null) return once(options, args, ports);
  return repeat(options, everyMs, args, ports);
}

async function once(options: BackupOptions, args: Arguments, ports: DiskPorts): Promise<Exit> {
  const done = await runBackup(options, ports);
  if (args.flag('json')) ports.out.json(runJson(done));
  else for (const line of report(done)) ports.out.line(line);
  for (const gap of done.gaps) ports.out.error(`gap: ${gap}`);
  for (const problem of done.problems) ports.out.error(problem);
  return done.problems.length === 0 ? Exit.FINE : Exit.FOUND_PROBLEM;
}

/** Repeats the backup until a signal stops it. Errors of the disk can be gone at the next run. */
async function repeat(
  options: BackupOptions,
  everyMs: number,
  args: Arguments,
  ports: DiskPorts,
): Promise<Exit> {
  const stop = ports.stopSignal();
  for (;;) {
    let exit: Exit = Exit.FOUND_PROBLEM;
    try {
      exit = await once(options, args, ports);
    } catch (error) {
      const { code } = error as { code?: unknown };
      if (typeof code !== 'string' || !PASSING_ERRORS.includes(code)) throw error;
      const again = `next attempt in ${toPlural(everyMs / 1000, 'second')}`;
      ports.out.error(`${(error as Error).message}; ${again}`);
    }
    ports.out.flush();
    if (stop.aborted || (await isStopped(everyMs, stop, ports))) return exit;
  }
}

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

function report({ manifest, copied, removed }: BackupRun): string[] {
  const bytes = copied.reduce((sum, file) => sum + file.bytes, 0);
  const newest = newestZxid(manifest);
  const lines = [
    copied.length === 0
      ? `nothing new; the backup is at zxid ${hexText(newest!)}`
      : `backed up to zxid ${hexText(newest!)}: ${toPlural(copied.length, 'file')} written (${toBytesText(bytes)}), ${manifest.files.length} in all`,
    ...piecesText(manifest),
  ];
  if (removed.length > 0) lines.push(`${toPlural(removed.length, 'old file')} removed`);
  return lines;
}

function runJson({ manifest, copied, removed, gaps, problems, isComplete }: BackupRun): unknown {
  const newest = newestZxid(manifest);
  return {
    newestZxid: newest === null ? null : hexText(newest),
    digest: manifest.digest === null ? null : hexText(manifest.digest),
    pieces: manifest.pieces.map(({ fromZxid, toZxid }) => ({
      from: hexText(fromZxid),
      to: hexText(toZxid),
    })),
    written: copied.map(({ name, bytes }) => ({ name, bytes })),
    removed: removed.map(({ name }) => name),
    gaps,
    problems,
    complete: isComplete,
  };
}

/**
 * Rejects a folder within the server's directories, where the server would find the copies among
 * its own files.
 */
function checkIsOutside({ source, folder }: BackupOptions): void {
  for (const dir of [source.dataDir, source.dataLogDir]) {
    const own = withoutSlash(dir);
    if (!withSlashes(`${folder}/`).startsWith(withSlashes(`${own}/`))) continue;
    throw new InvocationError(
      `${folder} is within ${own}, a directory of the server; name a folder elsewhere, if possible on another disk`,
    );
  }
}

function everyMsFrom(args: Arguments): number | null {
  const seconds = atLeastOne(args, 'every');
  if (seconds === null || seconds <= MAX_EVERY_SECONDS)
    return seconds === null ? null : seconds * 1000;
  throw new InvocationError(`--every ${seconds}: the maximum is ${MAX_EVERY_SECONDS}`);
}

function daysMs(args: Arguments): number | null {
  const days = atLeastOne(args, 'keep-days');
  return days === null ? null : days * DAY_MS;
}

function atLeastOne(args: Arguments, name: string): number | null {
  const count = args.count(name);
  if (count === 0) throw new InvocationError(`--${name} 0: the minimum is 1`);
  return count;
}
