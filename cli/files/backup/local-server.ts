import type { SourceServer } from '../../../backup/ports.ts';
import { directoryServer } from '../../../backup/source/directory-server.ts';
import { examineMember } from '../../../health/member-answer.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { checkpointDirectory, findDataFiles } from '../../../storage/files/data-directories.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { clientAddressOf } from '../client-address.ts';
import { type DataSource, namesIn } from '../data-source.ts';
import { dataDirectoriesOf, isLogDirUnknown, treeOptionsOf } from '../load-data.ts';
import { NO_LOGS_TEXT } from '../origin-text.ts';

/** Roles in which a server reports only committed zxids. */
const COMMITTED_ROLES: readonly unknown[] = ['leader', 'follower', 'observer', 'standalone'];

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
      askCommitted: async () => (await askServer(source, ports))?.committed ?? null,
    },
  );
}

/** Returns why a directory may lack txns that were committed; null if no reason is known. */
export async function findDoubt(source: DataSource, ports: DiskPorts): Promise<string | null> {
  if (isLogDirUnknown(source)) {
    const { logs } = await findDataFiles(dataDirectoriesOf(source), ports.disk);
    return logs.length === 0 ? `${source.dataDir}: ${NO_LOGS_TEXT}` : null;
  }
  if (source.config?.ensemble == null || (await askServer(source, ports))?.committed !== null)
    return null;
  return 'this member does not answer as part of a quorum, so the others may have later txns';
}

/** Returns null if the configuration names no client port on this machine. */
async function askServer(
  source: DataSource,
  ports: DiskPorts,
): Promise<{ readonly committed: Zxid | null } | null> {
  const place = await clientAddressOf(source, ports);
  if (place === null) return null;
  const answer = await examineMember(
    async (word) => (await ports.machine.askWord(place, word)) ?? { kind: 'refused' },
  );
  const hasQuorum = answer.kind === 'serves' && COMMITTED_ROLES.includes(answer.facts.role);
  return { committed: hasQuorum ? answer.facts.zxid : null };
}
