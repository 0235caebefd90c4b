import { type NewHistory, tokenWarningOf } from '../../../backup/restore/new-history.ts';
import { checkTarget, recordJoin, wasRestored } from '../../../backup/restore/restore-target.ts';
import { type WrittenRestore, writeRestore } from '../../../backup/restore/write-restore.ts';
import { withoutSlash, withSlashes } from '../../../lib/file-path.ts';
import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { QUOTA_PATH } from '../../../protocol/path.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import { partOfDatabase } from '../../../storage/recovery/part-of-database.ts';
import type { DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import { EphemeralType, ephemeralType, ttlKeyOf } from '../../../storage/txn/ephemeral-type.ts';
import {
  type Arguments,
  type CommonArguments,
  type Declaration,
  defineCommand,
  JSON_OPTION,
} from '../../command/command.ts';
import { NO_TARGET } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { CLIENT_CONFIGURATION } from '../../connect/tls/client-configuration-option.ts';
import { firstWithQuorum } from '../../connect/with-quorum.ts';
import { hexText } from '../../output/value-text.ts';
import { DATA_SOURCE_WORD, findDataSource, namesIn } from '../data-source.ts';
import { pathFrom } from '../path-option.ts';
import { isBackup } from './backup-location.ts';
import { CLIENTS_STOPPED } from './clients-stopped-option.ts';
import { targetFrom } from './restore-point.ts';
import { loadRestoreSource, type RestoreSource } from './restore-source.ts';

const TEXT = {
  name: 'restore',
  description:
    'Writes a new data directory with a state from a backup or another data directory ' +
    '(point-in-time recovery). Both Okapi and Apache ZooKeeper can start from it. The state is ' +
    'verified against the digest in the log, and no existing file is changed.\n\n' +
    'A restore starts a new history: all sessions expire, their ephemeral znodes are removed, ' +
    'and zxids and sequence numbers jump ahead. Data versions are those of the restored ' +
    'state.\n\n' +
    'In an ensemble, stop all servers, restore the same state on each, and only then start them. ' +
    'Okapi then opens no session for one session timeout, because a client may still trust its ' +
    'lock. Before starting Apache ZooKeeper, wait that long yourself.',
  operands: {
    backup: {
      describe: `the backup directory or s3://bucket/prefix; a version-2/replaced-<time> directory; or ${DATA_SOURCE_WORD}`,
    },
    directory: {
      describe:
        'the dataDir to write, or the zoo.cfg that names it; it must have no data, and keeps its myid',
    },
  },
  options: {
    to: {
      value: 'zxid|time',
      describe:
        'restore the state after this transaction, or at this time, as in 1h, "2d ago", 14:05 or ISO 8601 (2d alone is a zxid here); default: the newest state',
    },
    path: {
      value: 'path',
      describe: 'restore only this znode with its descendants, ancestors and quotas',
    },
    myid: {
      value: 'id',
      isCount: true,
      describe:
        'write this server ID; default: the one in <directory>, or else the one in the backup',
    },
    once: {
      describe:
        'succeed without a change if <directory> was already restored from this backup with these options',
    },
    server: {
      value: 'host:port',
      describe:
        'with --once: the members of the new ensemble; if they already have a quorum, leave <directory> empty to synchronize from them. No myid is written',
    },
    join: {
      describe:
        'with --once: leave an empty <directory> to synchronize from the member that restores; with --server, exit with 3 while those members have no quorum',
    },
    ...CLIENT_CONFIGURATION,
    'after-epoch': {
      value: 'epoch',
      isCount: true,
      describe:
        'also jump past this epoch, from an earlier restore or recovery that the backup does not contain',
    },
    ...CLIENTS_STOPPED,
    exact: {
      describe:
        'keep sessions, zxid and epochs, for inspection; clients would not notice that writes are lost',
    },
    'without-ephemerals': { describe: 'omit sessions and ephemeral znodes even with --exact' },
    'data-log-dir': {
      value: 'directory',
      describe: 'the new dataLogDir, if it is separate; it must have no data',
    },
    'log-dir': {
      value: 'directory',
      describe: 'the dataLogDir of <backup>, if that is a data directory with its logs elsewhere',
    },
    ...JSON_OPTION,
  },
  examples: [
    ['restore /backup/zk1 /var/lib/zookeeper-new', 'newest state of a backup'],
    ['restore /backup/zk1 /var/lib/zookeeper --myid 2', 'the same, for member 2'],
    ['restore /backup/zk1 ./then --to 2026-03-01T12:00:00Z', 'state at noon (UTC)'],
    ['restore /backup/zk1 ./app --to 0x10000a3b --path /app', 'a subtree, after this transaction'],
    [
      'restore data/version-2/replaced-20261218T041530Z ./before',
      'files that a leader has replaced',
    ],
  ],
} as const satisfies Declaration;

/** Exit code of `--join`, after which a script can try again. */
const NO_QUORUM = 3;

type Args = Arguments<typeof TEXT>;

export const restore = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const path = pathFrom(args);
  const to = targetFrom(args.to, ports);
  const isExact = args.exact;
  const afterEpoch = args['after-epoch'];
  if (isExact && afterEpoch !== null) {
    throw new InvocationError(
      '--after-epoch cannot be used with --exact, which keeps the epochs; omit one of them',
    );
  }
  const hasMembers = args.server !== null;
  const joins = args.join;
  if ((hasMembers || joins) && (!args.once || args.myid !== null)) {
    throw new InvocationError(
      `${joins ? '--join' : '--server'} is for a command that all members run before each start; use it with --once and without --myid, or omit it`,
    );
  }
  const { directory, dataLogDir } = await directoriesFrom(args, ports);
  const target = { dataDir: directory, dataLogDir: dataLogDir ?? directory, myid: args.myid };
  const request = requestOf(args);
  if (args.once && (await wasRestored(directory, request, ports.disk))) {
    if (args.json) ports.out.json({ directory, alreadyRestored: true });
    else ports.out.line(`${directory} was already restored; nothing has changed`);
    return Exit.FINE;
  }
  await checkTarget(target, ports.disk);
  // A member that has lost its disk must not bring another history to the running ensemble.
  const running = hasMembers
    ? (await firstWithQuorum(await context.openTarget({ ...NO_TARGET, ...args }))).server
    : null;
  if (running !== null || joins) {
    const mustWait = hasMembers && running === null;
    if (!mustWait) await recordJoin(directory, request, ports.disk);
    const sender = running === null ? 'the ensemble' : `${running} has a quorum, which`;
    const why = mustWait ? 'no member has a quorum yet' : `${sender} will send its data`;
    if (args.json) ports.out.json({ directory, joins: running });
    else ports.out.line(`nothing was restored: ${why}`);
    return mustWait ? NO_QUORUM : Exit.FINE;
  }
  const loaded = await loadRestoreSource(to, args, ports);
  // A new history removes them itself, with the same result on members with and without the option.
  const withEphemerals = !(isExact && args['without-ephemerals']);
  const part = takePart(loaded.database, { path, withEphemerals, tree: loaded.tree });
  const zxid = part.lastTxnZxid;
  const { highestEpoch, newestMs, later } = loaded;
  const known = { highestEpoch, newestMs, later, lostEpoch: afterEpoch ?? 0 };
  const history = isExact
    ? ({ kind: 'exact', epochs: loaded.epochs } as const)
    : ({ kind: 'new', ...known, areClientsStopped: args['clients-stopped'] } as const);
  const options = { ...target, request, originalMyid: hasMembers ? null : loaded.myid, history };
  const written = await writeRestore(part, options, ports);
  report({ ...written, directory, dataLogDir, loaded, part, zxid }, args, ports);
  return Exit.FINE;
});

/** Returns the arguments that select a state as they were typed, so that no backup is needed. */
function requestOf(args: Args): string {
  const options = (['to', 'path', 'after-epoch'] as const).flatMap((name) => {
    const value = args[name];
    return value === null ? [] : [`--${name}`, value];
  });
  if (args.exact) options.push('--exact');
  return [withoutSlash(args.backup), ...options].join(' ');
}

type PartWanted = {
  readonly path: string | null;
  readonly withEphemerals: boolean;
  readonly tree: DataTreeOptions;
};

/**
 * Returns the database, or the requested part of it.
 *
 * @throws CommandError if the path does not exist
 */
function takePart(database: Database, { path, withEphemerals, tree }: PartWanted): Database {
  if (path === null && withEphemerals) return database;
  const top = path ?? '/';
  if (database.tree.find(top) < 0) throw notThere(top, database);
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

type Restored = WrittenRestore & {
  readonly directory: string;
  readonly dataLogDir: string | null;
  readonly loaded: RestoreSource;
  readonly part: Database;
  /** zxid of the state in the history that it is from. */
  readonly zxid: Zxid;
};

const REPEAT_WARNING = 'data versions that were issued after this state of the backup can repeat';
const EXACT_WARNING =
  'this exact copy is for inspection: sessions continue, and zxids, versions and sequential numbers can repeat';

function report(restored: Restored, args: Args, { out, time }: DiskPorts): void {
  const { directory, dataLogDir, loaded, part, file, copied, zxid, history, myid } = restored;
  const notes = loaded.notes.concat(
    loaded.later.damaged.map(
      (name) => `${name} is damaged, so only the margin skips the sequence numbers in it`,
    ),
    tokenWarningOf(history?.epoch ?? 0) ?? [],
  );
  // The session that makes servers wait is not a client's.
  const sessionCount = history === null ? part.sessions.size : 0;
  const txnTime = loaded.txnMs === null ? null : time.format(loaded.txnMs);
  const warning = history === null ? EXACT_WARNING : REPEAT_WARNING;
  if (args.json) {
    out.json({
      directory,
      file: file.path,
      bytes: file.bytes,
      zxid: hexText(zxid),
      time: txnTime,
      znodes: file.nodeCount,
      sessions: sessionCount,
      digest: part.tree.digestEnabled ? hexText(part.tree.digest) : null,
      verified: loaded.isVerified,
      from: loaded.origin,
      copied,
      notes,
      myid: myid === null ? null : Number(myid),
      newHistory: history && {
        epoch: history.epoch,
        zxid: hexText(history.zxid),
        expiredSessions: history.expiredSessionCount,
        removedEphemerals: history.removedEphemeralCount,
        longestSessionTimeoutMs: history.longestTimeoutMs,
      },
      warning,
    });
    return;
  }
  for (const note of notes) out.line(note);
  const content = `${toPlural(file.nodeCount, 'znode')}, ${toPlural(sessionCount, 'session')}`;
  const when = txnTime === null ? '' : ` of ${txnTime}`;
  out.line(`restored zxid ${hexText(zxid)}${when}: ${content}, ${toBytesText(file.bytes)}`);
  out.line(`source: ${loaded.origin}`);
  out.line(
    loaded.isVerified
      ? 'the digest matches that in the log'
      : 'not verified: the log has no digest for this txn',
  );
  for (const line of history === null ? [] : historyLines(history, args)) out.line(line);
  out.line(warning);
  if (copied.length > 0) out.line(`also copied: ${copied.join(', ')}`);
  out.line(myidLine(restored));
  const logDir = dataLogDir === null ? '' : ` and dataLogDir=${withSlashes(dataLogDir)}`;
  out.line(`to start a server on it, set dataDir=${withSlashes(directory)}${logDir}`);
}

function historyLines(history: NewHistory, args: Args): readonly string[] {
  const sessions = toPlural(history.expiredSessionCount, 'session');
  const ephemerals = toPlural(history.removedEphemeralCount, 'ephemeral znode');
  return [
    `a new history starts at ${hexText(history.zxid)} (epoch ${history.epoch}): ${sessions} expired, ${ephemerals} removed`,
    'in an ensemble, every member must show this zxid; restore all of them before you start one',
    ...(args['clients-stopped']
      ? []
      : [
          'an earlier client may still trust its lock, so Okapi opens no session for one session timeout after its start; start Apache ZooKeeper no earlier than maxSessionTimeout after the last old server has stopped',
        ]),
  ];
}

function myidLine({ myid, copied, directory }: Restored): string {
  if (myid === null)
    return `there is no myid; for a member of an ensemble, write its id into ${directory}/myid`;
  if (!copied.includes('myid')) return `myid is ${myid}`;
  return 'myid is that of the original server; change it for another one';
}

/** Where a restore writes. `dataLogDir` is null if it is not separate. */
type RestoreDirectories = { readonly directory: string; readonly dataLogDir: string | null };

/** @throws CommandError, InvocationError, ConfigError */
async function directoriesFrom(
  args: CommonArguments & { readonly directory: string; readonly 'data-log-dir': string | null },
  ports: DiskPorts,
): Promise<RestoreDirectories> {
  const place = args.directory;
  const dataLogDir = args['data-log-dir'];
  if (await isBackup(place, ports)) {
    throw new CommandError(
      `cannot restore into ${place}: it is the place of a backup; name the backup first, and then the data directory`,
    );
  }
  if (!place.endsWith('.cfg') || (await namesIn(place, ports)) !== null)
    return { directory: place, dataLogDir };
  if (dataLogDir !== null) {
    throw new InvocationError(
      `--data-log-dir is only for a directory, and ${place} names its dataLogDir; omit it`,
    );
  }
  const named = await findDataSource(place, { systemProperties: args.systemProperties }, ports);
  return {
    directory: named.dataDir,
    dataLogDir: named.dataLogDir === named.dataDir ? null : named.dataLogDir,
  };
}
