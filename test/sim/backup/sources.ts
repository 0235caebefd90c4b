import {
  type BackupReply,
  type BackupRequest,
  SILENCE_MS,
} from '../../../backup/network/messages.ts';
import { NetworkServer } from '../../../backup/network/network-server.ts';
import type { Currency, SourceServer } from '../../../backup/ports.ts';
import { directoryServer } from '../../../backup/source/directory-server.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { DATA_DIRS, type Site } from './site.ts';
import { toolDisk } from './tool-disk.ts';
import type { ToolProcess } from './tool-process.ts';

/** Returns a member as the source of a job. */
export function sourceOf(member: SimMember, process: ToolProcess, site: Site): SourceServer {
  if (site.profile.source !== 'directory') {
    return new NetworkServer(member.name, (request) =>
      process.step(() => send(request, member, site)),
    );
  }
  return directoryServer(
    { ...DATA_DIRS, tree: site.tree, readerId: process.name },
    {
      ...site.ports,
      clock: process.clock,
      disk: toolDisk(process, () => member.disk),
      isInUse: () => process.step(() => member.isUp),
      openCheckpoints: () =>
        process.step(() => member.checkpoints.storeAt(member.checkpoints.path)),
      askCurrency: () => process.step(() => confirm(member, site)),
      askCommitted: () =>
        process.step(() => {
          const { peer, isPaused } = member;
          return peer?.mode == null || isPaused ? null : peer.replica.database.lastProcessedZxid;
        }),
    },
  );
}

/** Stands for the server's local socket. */
function confirm({ ops, isPaused }: SimMember, site: Site): Promise<Currency> {
  return new Promise((resolve) => {
    const doubt = (): void => resolve({ doubt: 'the server does not confirm it' });
    if (ops === null) return doubt();
    site.world.in(SILENCE_MS, doubt);
    if (!isPaused) ops.backups.confirm().then((zxid) => resolve({ zxid }), doubt);
  });
}

/** Stands for HTTP. */
function send(request: BackupRequest, member: SimMember, site: Site): Promise<BackupReply> {
  const { ops } = member;
  return new Promise((resolve, reject) => {
    if (ops === null) throw new Error('the connection was refused');
    site.world.in(SILENCE_MS, () => reject(new Error('it does not answer')));
    if (member.isPaused || site.ensemble.network.isBlocked('job', member.name)) return;
    void ops.http.backups!.answer(request, { ip: '10.0.1.1', user: 'super' }).then((reply) => {
      if (member.ops === ops) resolve(reply);
    });
  });
}
