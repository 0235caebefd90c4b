import type { JobOptions } from '../../../backup/backup-job.ts';
import { BACKUP_PATH, SILENCE_MS } from '../../../backup/network/messages.ts';
import { NetworkServer } from '../../../backup/network/network-server.ts';
import type { SourceServer } from '../../../backup/ports.ts';
import { withoutSlash, withSlashes } from '../../../lib/file-path.ts';
import { isGiven } from '../../command/arguments.ts';
import type { Context, Target } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { InvocationError } from '../../command/exit.ts';
import { SESSION_OPTIONS } from '../../connect/client-options.ts';
import { type DataSource, findDataSource } from '../data-source.ts';
import { claimFrom } from './backup-claim.ts';
import { isUrl, openStore } from './backup-location.ts';
import type { BackupArguments } from './backup-text.ts';
import { localServer } from './local-server.ts';

/** What a command line of `okapi backup` asks for. */
export type BackupPlan = JobOptions & {
  /** Null over the network. */
  readonly source: DataSource | null;
  readonly report: NonNullable<JobOptions['report']>;
};

const DAY_MS = 24 * 3_600_000;
/** Limit of a timer of Node.js; a longer one fires at once. */
const MAX_EVERY_SECONDS = 2_000_000;
/** A continuous backup is stale after three intervals, but not within a failover or a restart. */
const STALE = { intervals: 3, minMs: 60_000 } as const;

const NETWORK_OPTIONS = [
  ...(Object.keys(SESSION_OPTIONS) as (keyof typeof SESSION_OPTIONS)[]),
  'token-file',
  'snapshots-only',
] as const;

/** @throws InvocationError, CommandError, ConfigError */
export async function planFrom(
  args: BackupArguments,
  context: Context,
  ports: DiskPorts,
): Promise<BackupPlan> {
  const everyMs = everyMsFrom(args);
  const days = atLeastOne(args, 'keep-days');
  const retention = {
    snapshotCount: atLeastOne(args, 'keep'),
    keepMs: days === null ? null : days * DAY_MS,
  };
  const source = await sourceFrom(args, ports);
  const store = await openStore(args.directory ?? args.data, ports);
  if (source !== null) checkIsOutside(source, store.name);
  const maxAge = args['max-age'];
  const staleMs = everyMs === null ? null : Math.max(STALE.intervals * everyMs, STALE.minMs);
  const from = source ?? (await context.openTarget(args));
  return {
    source,
    servers:
      'openLinks' in from ? await networkServers(from) : async () => [localServer(from, ports)],
    claim: claimFrom(args, from, ports),
    store,
    writer: { id: ports.hashSeed.toString(16), host: ports.hostName },
    retention,
    everyMs,
    isSnapshotsOnly: args['snapshots-only'],
    report: {
      destination: store.isFolder ? ports.machine.absolutePath(store.name) : store.name,
      maxAgeMs: maxAge === null ? staleMs : maxAge * 1000,
    },
  };
}

async function sourceFrom(args: BackupArguments, ports: DiskPorts): Promise<DataSource | null> {
  const place = args.data;
  const ofNetwork = NETWORK_OPTIONS.find((name) => isGiven(args[name]));
  const dataLogDir = args['log-dir'];
  if (args.directory === null) {
    if (dataLogDir === null && (ofNetwork !== undefined || isUrl(place))) return null;
    throw new InvocationError(
      '<directory> is missing; name a source and a destination, as in okapi backup zoo.cfg /backup/zk1, or okapi backup --server zk1 /backup/zk1',
    );
  }
  if (ofNetwork !== undefined) {
    throw new InvocationError(
      `--${ofNetwork} is for a backup over the network, and ${place} names local data; omit one of them`,
    );
  }
  if (isUrl(place))
    throw new InvocationError(`${place} cannot be a source; name the destination last`);
  return findDataSource(place, { systemProperties: args.systemProperties, dataLogDir }, ports);
}

/**
 * Rejects a folder within the server's directories, where the server would find the copies among
 * its own files.
 */
function checkIsOutside(source: DataSource, folder: string): void {
  for (const dir of [source.dataDir, source.dataLogDir]) {
    const own = withoutSlash(dir);
    if (!withSlashes(`${folder}/`).startsWith(withSlashes(`${own}/`))) continue;
    throw new InvocationError(
      `${folder} is within ${own}, a directory of the server; name a directory elsewhere, if possible on another disk`,
    );
  }
}

function everyMsFrom(args: BackupArguments): number | null {
  const seconds = atLeastOne(args, 'every');
  if (seconds === null || seconds <= MAX_EVERY_SECONDS)
    return seconds === null ? null : seconds * 1000;
  throw new InvocationError(`--every ${seconds}: the maximum is ${MAX_EVERY_SECONDS}`);
}

function atLeastOne(args: BackupArguments, name: 'keep' | 'keep-days' | 'every'): number | null {
  const count = args[name];
  if (count === 0) throw new InvocationError(`--${name} 0: the minimum is 1`);
  return count;
}

/**
 * Returns a function that finds the servers of a target, as sources of a backup. Each call
 * resolves their names again; a server is recognized by its `name`.
 *
 * @throws InvocationError
 */
async function networkServers(target: Target): Promise<() => Promise<readonly SourceServer[]>> {
  const links = await target.openLinks();
  return async () =>
    [...(await links())].map(
      ([name, link]) =>
        new NetworkServer(name, ({ action, query }) =>
          link.post(`${BACKUP_PATH}${action}?${new URLSearchParams(query)}`, SILENCE_MS),
        ),
    );
}
