import { basename, dirname } from 'node:path';
import type { Int64 } from 'jute-ts';
import { folderOf } from '../../../lib/file-path.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { lockDirectory, unlockDirectory } from '../../../storage/disk/disk-promises.ts';
import { firstBytes, writeNewFile } from '../../../storage/disk/new-file.ts';
import { withOpenFile } from '../../../storage/disk/read-file.ts';
import { zxidOfDataFile } from '../../../storage/files/data-directories.ts';
import { keepBeginning } from '../../../storage/log/truncate-log.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import { readCommitRecord } from '../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import type { Disk } from '../../../storage/ports.ts';
import { parseId } from '../../command/arguments.ts';
import {
  type Arguments,
  type Declaration,
  defineCommand,
  JSON_OPTION,
} from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { hexText } from '../../output/value-text.ts';
import { namesIn } from '../data-source.ts';
import { fileKindOf } from '../file-kind.ts';
import { scanLog } from './txnlog-scan.ts';

const TEXT = {
  name: 'txnlog chop',
  description:
    'Writes a copy of a transaction log, truncated after a given zxid, which the log must ' +
    'contain. Servers ignore the new file under its default name. To use it, replace the log ' +
    'with it, and remove later logs, later snapshots and the checkpoint. --in-place fails while ' +
    'an Okapi server is running. Apache ZooKeeper does not lock its directory, so make sure that ' +
    'it is stopped.',
  operands: { log: { describe: 'a log file' } },
  options: {
    after: {
      value: 'zxid',
      parse: parseId,
      required: true,
      describe: 'the last transaction to keep, as in 0x100000001; required',
    },
    out: {
      value: 'file',
      conflicts: 'in-place',
      describe: 'the new file; default: chopped.<name> beside the log',
    },
    'in-place': { describe: 'truncate the log itself, and keep a copy as before-chop.<name>' },
    ...JSON_OPTION,
  },
  examples: [
    ['txnlog chop log.1 --after 0x3e8', 'writes chopped.log.1'],
    [
      'txnlog chop log.1 --after 0x3e8 --out /restore/version-2/log.1',
      'writes log.1 in another directory',
    ],
    ['txnlog chop log.1 --after 0x3e8 --in-place', 'only while the server is stopped'],
  ],
} as const satisfies Declaration;

export const txnlogChop = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const { log: path, after } = args;
  await checkIsLog(path, ports.disk);
  if (!args['in-place']) {
    const target = args.out ?? beside(path, 'chopped');
    const cut = await findCut(path, after, ports);
    await copy(path, cut.bytes, target, ports);
    return report(cut, { path, target, kept: null }, args, ports);
  }
  const directory = dirname(path);
  await lockDirectory(ports.disk, directory, ({ message }) => {
    const remedy = 'stop it first, or write a new file with --out';
    return new CommandError(`${directory} is in use by a server (${message}); ${remedy}`);
  });
  try {
    const kept = beside(path, 'before-chop');
    const chopped = await findCut(path, after, ports);
    await copy(path, chopped.fileBytes, kept, ports);
    await keepBeginning(path, chopped.bytes, ports.disk);
    return await report(chopped, { path, target: path, kept }, args, ports);
  } finally {
    await unlockDirectory(ports.disk, directory).catch(() => {});
  }
});

type Cut = {
  /** Size in bytes of the kept part. */
  readonly bytes: number;
  readonly fileBytes: number;
  readonly keptCount: number;
  readonly droppedCount: number;
};

/** Finds the end of the txn `after`. */
async function findCut(path: string, after: Int64, ports: DiskPorts): Promise<Cut> {
  const seen = { count: 0, keptCount: 0, hasAfter: false };
  const zxids: { first?: Int64; last?: Int64; cutAt?: number } = {};
  const end = await scanLog(path, { afterZxid: INT64_MINUS_ONE }, ports, (entry) => {
    seen.count++;
    zxids.first ??= entry.zxid;
    zxids.last = entry.zxid;
    if (equalInt64(entry.zxid, after)) seen.hasAfter = true;
    // A repeated entry belongs to the kept part if no later zxid precedes it.
    if (compareInt64(entry.zxid, after) > 0) zxids.cutAt ??= entry.offset;
    if (zxids.cutAt === undefined) seen.keptCount++;
  });
  if (seen.hasAfter) {
    return {
      bytes: zxids.cutAt ?? end.offset,
      fileBytes: end.fileBytes,
      keptCount: seen.keptCount,
      droppedCount: seen.count - seen.keptCount,
    };
  }
  const { first, last } = zxids;
  const has =
    first === undefined || last === undefined ? 'no txn' : `${hexText(first)} to ${hexText(last)}`;
  const damage = end.kind === 'damaged' ? `. The rest is unreadable: ${end.problem}` : '';
  throw new CommandError(
    `${path} does not contain zxid ${hexText(after)}: it has ${has}; okapi txnlog dump lists all txns${damage}`,
  );
}

async function copy(path: string, bytes: number, target: string, ports: DiskPorts): Promise<void> {
  const { disk } = ports;
  await withOpenFile(disk, path, (file) => writeNewFile(target, firstBytes(file, bytes), disk));
}

async function checkIsLog(path: string, disk: Disk): Promise<void> {
  const kind = await fileKindOf(path, disk);
  if (kind === 'txn log') return;
  if (kind === 'missing') throw new CommandError(`${path} does not exist; name a log file`);
  const what = kind === 'directory' ? 'a directory' : 'not a txn log: it does not begin with ZKLG';
  throw new CommandError(`${path} is ${what}; name a log file, as in log.100000001`);
}

/**
 * Returns a name beside the file that no server reads. Apache ZooKeeper reads any name that begins
 * with `log.<zxid>`.
 */
function beside(path: string, prefix: string): string {
  return `${folderOf(path)}${prefix}.${basename(path)}`;
}

async function report(
  cut: Cut,
  files: { readonly path: string; readonly target: string; readonly kept: string | null },
  args: Arguments<typeof TEXT>,
  ports: DiskPorts,
): Promise<Exit> {
  const { path, target, kept } = files;
  const later = await filesAfter(path, args.after, ports);
  if (args.json) {
    ports.out.json({
      file: target,
      keptTxns: cut.keptCount,
      droppedTxns: cut.droppedCount,
      copy: kept,
      later,
    });
    return Exit.FINE;
  }
  ports.out.line(
    `${target} ends with zxid ${hexText(args.after)}: ${toPlural(cut.keptCount, 'txn')} kept, ${cut.droppedCount} dropped`,
  );
  if (kept !== null) ports.out.line(`${kept} is a copy of the original log`);
  if (later.length > 0) {
    ports.out.line(`These files contain later txns. Move them away before a server starts here:`);
    for (const name of later) ports.out.line(`  ${name}`);
  }
  return Exit.FINE;
}

/**
 * Returns the files beside the log with txns after `after`: later logs, later snapshots, the
 * checkpoint, and the commit record of a standalone server.
 */
async function filesAfter(path: string, after: Int64, ports: DiskPorts): Promise<string[]> {
  const directory = dirname(path);
  const names = (await namesIn(directory, ports)) ?? [];
  const record = validValue(await readCommitRecord(directory, ports.disk));
  const isRecordLater =
    record !== null && record.kind !== 'member' && compareInt64(record.zxid, after) > 0;
  return names
    .filter((name) => {
      if (name === basename(path)) return false;
      if (name === 'checkpoint') return true;
      if (name === METADATA.snapDir.committed) return isRecordLater;
      const zxid = zxidOfDataFile(name);
      return zxid !== null && compareInt64(zxid, after) > 0;
    })
    .sort()
    .map((name) => `${directory}/${name}`);
}
