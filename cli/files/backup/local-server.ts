import type { Currency, SourceServer } from '../../../backup/ports.ts';
import { directoryServer } from '../../../backup/source/directory-server.ts';
import { examineMember, type MemberAnswer } from '../../../health/member-answer.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { checkpointDirectory, findDataFiles } from '../../../storage/files/data-directories.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import {
  readCommitRecord,
  readEpochs,
  readMyid,
} from '../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import type { ClientEndpoint, DiskPorts } from '../../command/disk-ports.ts';
import { clientAddressOf } from '../client-address.ts';
import { type DataSource, namesIn } from '../data-source.ts';
import { dataDirectoriesOf, isLogDirUnknown, treeOptionsOf } from '../load-data.ts';
import { NO_LOGS_TEXT } from '../origin-text.ts';

/** Roles in which a server reports only committed zxids. */
const COMMITTED_ROLES: readonly unknown[] = ['leader', 'follower', 'observer', 'standalone'];

/** Time for which a stopped standalone server counts as current. Later, it may have moved. */
const JUST_STOPPED_MS = 5 * 60_000;

/** Returns a data directory of this machine as the source of a backup. */
export function localServer(source: DataSource, ports: DiskPorts): SourceServer {
  const { dataDir, dataLogDir } = source;
  const isInUse = async (): Promise<boolean> =>
    (await ports.directoryUser(dataDirectoriesOf(source).logDir)) !== null;
  const directory = checkpointDirectory(dataDir);
  return directoryServer(
    {
      dataDir,
      dataLogDir,
      tree: treeOptionsOf(source, ports),
      readerId: ports.hashSeed.toString(16),
    },
    {
      ...ports,
      isInUse,
      openCheckpoints: async () =>
        (await namesIn(directory, ports)) === null
          ? null
          : ports.checkpoints(directory, { readOnly: true, isUnused: !(await isInUse()) }),
      askCommitted: () => askCommitted(source, ports),
      askCurrency: () => findCurrency(source, ports),
    },
  );
}

/**
 * Finds out whether a directory has all that is committed now. `srvr` cannot tell that of a member:
 * it names the last role for up to `syncLimit` after a partition, and however far the member lags.
 */
async function findCurrency(source: DataSource, ports: DiskPorts): Promise<Currency> {
  const directories = dataDirectoriesOf(source);
  const { snapDir, logDir } = directories;
  const told = await ports.askCommits(snapDir);
  if (told !== null) return told;
  // Every member has both files.
  const mayBeMember =
    (await readMyid(source.dataDir, ports.disk)) !== null &&
    (await readEpochs(snapDir, ports.disk)).current !== null;
  // A directory that no server uses may be a copy, or one that its server has left.
  const hasOnlyWriter = async (): Promise<boolean> =>
    !mayBeMember &&
    ((await ports.directoryUser(logDir)) ?? (await ports.javaWriter(logDir))) !== null;
  if (source.config === null) {
    if (isLogDirUnknown(source) && (await findDataFiles(directories, ports.disk)).logs.length === 0)
      return { doubt: NO_LOGS_TEXT };
    if (await hasOnlyWriter()) return { zxid: null };
    return { doubt: 'no server confirms it; name the zoo.cfg of its server, or use --server' };
  }
  const isStandalone = source.config.ensemble === null;
  if (isStandalone && (await hasOnlyWriter())) return { zxid: null };
  const place = await clientAddressOf(source, ports);
  if (place === null) {
    return { doubt: 'it names no client port on this machine; run the job there, or use --server' };
  }
  const answer = await askServer(place, ports);
  if (answer.kind === 'unavailable') {
    const last = isStandalone ? await lastWriteIfJustStopped(snapDir, ports) : null;
    if (last !== null) return { zxid: last };
    return { doubt: `the server does not serve (${answer.why}), so later txns may be elsewhere` };
  }
  if (isStandalone && answer.facts.role === 'standalone') return { zxid: answer.facts.zxid };
  const zxid = await ports.machine.passQuorum(place);
  return zxid === null ? { doubt: 'no quorum confirms that its server is up to date' } : { zxid };
}

/** Returns null unless a standalone server has stopped in order a moment ago. */
async function lastWriteIfJustStopped(snapDir: string, ports: DiskPorts): Promise<Zxid | null> {
  const record = validValue(await readCommitRecord(snapDir, ports.disk));
  if (record?.kind !== 'stopped') return null;
  const stoppedMs = ports.modifiedMs(`${snapDir}/${METADATA.snapDir.committed}`) ?? 0;
  return Math.abs(ports.time.nowMs() - stoppedMs) <= JUST_STOPPED_MS ? record.zxid : null;
}

async function askCommitted(source: DataSource, ports: DiskPorts): Promise<Zxid | null> {
  const told = await ports.askCommits(dataDirectoriesOf(source).snapDir);
  if (told !== null) return 'zxid' in told ? told.zxid : null;
  const place = await clientAddressOf(source, ports);
  const answer = place && (await askServer(place, ports));
  const hasQuorum = answer?.kind === 'serves' && COMMITTED_ROLES.includes(answer.facts.role);
  return hasQuorum ? answer.facts.zxid : null;
}

function askServer(place: ClientEndpoint, { machine }: DiskPorts): Promise<MemberAnswer> {
  return examineMember(async (word) => (await machine.askWord(place, word)) ?? { kind: 'refused' });
}
