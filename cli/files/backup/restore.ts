import { withSlashes } from '../../../lib/file-path.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { QUOTA_PATH } from '../../../protocol/path.ts';
import type { Database } from '../../../storage/database.ts';
import { partOfDatabase } from '../../../storage/recovery/part-of-database.ts';
import type { SnapshotFile } from '../../../storage/snapshot/snapshot-file.ts';
import { EphemeralType, ephemeralType, ttlKeyOf } from '../../../storage/txn/ephemeral-type.ts';
import type { Arguments } from '../../command/arguments.ts';
import { type Command, JSON_OPTION } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { toBytesText, toPlural } from '../../output/text-table.ts';
import { hexText } from '../../output/value-text.ts';
import { DATA_SOURCE_WORD, type DataSource, findDataSource } from '../data-source.ts';
import { treeOptionsOf } from '../load-data.ts';
import { pathFrom } from '../path-option.ts';
import { checkIsFree, writeDataDirectory } from '../snapshot/new-data-directory.ts';
import { targetFrom } from './restore-point.ts';
import { loadRestoreSource, type RestoreSource } from './restore-source.ts';

export const restore: Command = {
  text: {
    name: 'restore',
    description:
      'Writes a new data directory with the state after one transaction, from a backup or from ' +
      'another data directory. The state is checked against the digest in the log. The result is ' +
      'one snapshot file, on which Okapi and Apache ZooKeeper start. No existing file is changed.' +
      '\n\nIn an ensemble, stop all servers, restore the same state on each of them, and start them.',
    operands: [
      {
        name: 'backup',
        describe: `the backup folder; a folder version-2/replaced-<time>; or ${DATA_SOURCE_WORD}`,
      },
      { name: 'directory', describe: 'the new data directory; it must be empty or not exist' },
    ],
    options: [
      {
        name: 'to',
        value: 'zxid|time',
        describe:
          'restore the state after this txn, or at this time, as in 1h, "2d ago", 14:05 or ISO 8601 (2d alone is a zxid here); default: the newest state',
      },
      {
        name: 'path',
        value: 'path',
        describe: 'restore only this znode with its descendants, ancestors and quotas',
      },
      {
        name: 'without-ephemerals',
        value: null,
        describe: 'omit sessions and ephemeral znodes, for a server with other clients',
      },
      {
        name: 'data-log-dir',
        value: 'directory',
        describe: 'the new dataLogDir, if it is separate; it must be empty or not exist',
      },
      {
        name: 'log-dir',
        value: 'directory',
        describe: 'the dataLogDir of <backup>, if that is a data directory with its logs elsewhere',
      },
      JSON_OPTION,
    ],
    examples: [
      ['restore /backup/zk1 /var/lib/zookeeper-new', 'newest state of a backup'],
      ['restore /backup/zk1 /tmp/then --to 2026-03-01T12:00:00Z', 'state at noon (UTC)'],
      ['restore /backup/zk1 /tmp/app --to 0x10000a3b --path /app', 'a subtree, after this txn'],
      [
        'restore data/version-2/replaced-20261218T041530Z /tmp/before',
        'files that a leader has replaced',
      ],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const ports = await context.openDisk();
  const path = pathFrom(args);
  const target = targetFrom(args.text('to'), ports);
  const sourceArgs = { systemProperties: args.systemProperties, dataLogDir: args.text('log-dir') };
  const source = await findDataSource(args.operand(0), sourceArgs, ports);
  const directory = args.operand(1);
  const dataLogDir = args.text('data-log-dir');
  await checkIsFree(directory, ports);
  if (dataLogDir !== null) await checkIsFree(dataLogDir, ports);
  const loaded = await loadRestoreSource(target, args, ports);
  const { database } = loaded;
  const withEphemerals = !args.flag('without-ephemerals');
  const part = takePart(database, { path, withEphemerals, source }, ports);
  if (dataLogDir !== null) await ports.disk.makeDirectory(`${dataLogDir}/version-2`);
  const options = { target: directory, source, compression: 'none' } as const;
  const { file, copied } = await writeDataDirectory(part, options, ports);
  const restored = { source, directory, dataLogDir, loaded, part, file, copied };
  report({ ...restored, notes: loaded.notes }, args, ports);
  return Exit.FINE;
}

type PartWanted = {
  readonly path: string | null;
  readonly withEphemerals: boolean;
  readonly source: DataSource;
};

/**
 * Returns the database, or the requested part of it.
 *
 * @throws CommandError if the path does not exist
 */
function takePart(
  database: Database,
  { path, withEphemerals, source }: PartWanted,
  ports: DiskPorts,
): Database {
  if (path === null && withEphemerals) return database;
  const top = path ?? '/';
  if (database.tree.find(top) < 0) throw notThere(top, database);
  const tree = treeOptionsOf(source, ports);
  return partOfDatabase(database, {
    tree,
    keepSessions: withEphemerals,
    keepNode: (node, owner) => {
      const isEphemeral = ephemeralType(owner.hi, owner.lo, tree) === EphemeralType.NORMAL;
      // The configuration may lack the key that enables TTL nodes.
      if (isEphemeral && ttlKeyOf(owner) === null && !withEphemerals) return false;
      return isWanted(node, top);
    },
  });
}

/**
 * Whether a znode is kept: `top`, its descendants and ancestors, and the quotas of `top` and its
 * descendants. Quotas of ancestors are dropped, because their usage has changed.
 */
function isWanted(node: string, top: string): boolean {
  if (isBelow(node, top) || isBelow(top, node)) return true;
  if (SYSTEM_NODES.includes(node)) return true;
  if (!node.startsWith(`${QUOTA_PATH}/`)) return false;
  const limited = node.slice(QUOTA_PATH.length);
  return isBelow(limited, top) || isBelow(top, limited);
}

/** Znodes that every server has. */
const SYSTEM_NODES: readonly string[] = ['/zookeeper', '/zookeeper/config', QUOTA_PATH];

function notThere(path: string, { tree, lastProcessedZxid }: Database): CommandError {
  let above = path;
  while (tree.find(above) < 0) above = above.slice(0, above.lastIndexOf('/')) || '/';
  return new CommandError(
    `${path} does not exist at zxid ${hexText(lastProcessedZxid)}: its nearest ancestor is ${above}, with ${toPlural(tree.children(tree.find(above)).length, 'child', 'children')}; name another path or zxid`,
  );
}

type Restored = {
  readonly source: DataSource;
  readonly directory: string;
  readonly dataLogDir: string | null;
  readonly loaded: RestoreSource;
  readonly part: Database;
  readonly file: SnapshotFile;
  readonly copied: readonly string[];
  readonly notes: readonly string[];
};

function report(restored: Restored, args: Arguments, { out, time }: DiskPorts): void {
  const { directory, dataLogDir, loaded, part, file, copied, notes } = restored;
  const txnTime = loaded.txnMs === null ? null : time.format(loaded.txnMs);
  if (args.flag('json')) {
    out.json({
      directory,
      file: file.path,
      bytes: file.bytes,
      zxid: hexText(file.zxid),
      time: txnTime,
      znodes: file.nodeCount,
      sessions: part.sessions.size,
      digest: part.tree.digestEnabled ? hexText(part.tree.digest) : null,
      verified: loaded.isVerified,
      from: loaded.origin,
      copied,
      notes,
    });
    return;
  }
  for (const note of notes) out.line(note);
  const content = `${toPlural(file.nodeCount, 'znode')}, ${toPlural(part.sessions.size, 'session')}`;
  const when = txnTime === null ? '' : ` of ${txnTime}`;
  out.line(`restored zxid ${hexText(file.zxid)}${when}: ${content}, ${toBytesText(file.bytes)}`);
  out.line(`source: ${loaded.origin}`);
  out.line(
    loaded.isVerified
      ? 'the digest matches that in the log'
      : 'not verified: the log has no digest for this txn',
  );
  if (copied.length > 0) out.line(`also copied: ${copied.join(', ')}`);
  if (copied.includes('myid'))
    out.line('myid is that of the original server; change it for another one');
  const logDir = dataLogDir === null ? '' : ` and dataLogDir=${withSlashes(dataLogDir)}`;
  out.line(`to start a server on it, set dataDir=${withSlashes(directory)}${logDir}`);
}
