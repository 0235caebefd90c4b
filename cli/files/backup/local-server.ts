import type { SourceServer } from '../../../backup/ports.ts';
import { directoryServer } from '../../../backup/source/directory-server.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { examineMember } from '../../../server/ensemble/member-answer.ts';
import { checkpointDirectory } from '../../../storage/files/data-directories.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { clientAddressOf } from '../client-address.ts';
import { type DataSource, namesIn } from '../data-source.ts';
import { dataDirectoriesOf, treeOptionsOf } from '../load-data.ts';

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
      askCommitted: () => askCommitted(source, ports),
    },
  );
}

async function askCommitted(source: DataSource, ports: DiskPorts): Promise<Zxid | null> {
  const place = await clientAddressOf(source, ports);
  if (place === null) return null;
  const answer = await examineMember(
    async (word) => (await ports.machine.askWord(place, word)) ?? { kind: 'refused' },
  );
  return answer.kind === 'serves' && COMMITTED_ROLES.includes(answer.facts.role)
    ? answer.facts.zxid
    : null;
}
