/**
 * A backup has one owner: the deployment that its last run has read. A copy of the data can have
 * the backup's history, too, and the data does not show whether it is a rehearsal or the successor.
 * So the owner is known by the names under which a job reaches it.
 */

import { isAcrossRecovery, RECOVERY_EPOCH_STEP } from '../../election/membership/lineage.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { BackupError, unlessDamaged } from '../backup-error.ts';
import type { ServerSurvey } from '../ports.ts';
import { type BackupManifest, newestZxid } from '../store/manifest.ts';
import type { CopyContext, Standing } from './copy-context.ts';
import { serverTxns } from './server-logs.ts';

/** What a job says of the deployment that it reads. */
export type Claim = {
  /** Its addresses, in a form that means the same on every machine; or a given name. */
  readonly names: readonly string[];
  /**
   * Allows it to take a backup that ends at this zxid; null for none. An option that stays in a
   * script therefore has no effect later.
   */
  readonly takeOverAt: Zxid | null;
};

/** A job whose host name changes is a new owner at each run. */
const MAX_OWNERS = 16;

/** @param serverNames the `name` of each of the job's servers */
export function standingOf(
  { names, takeOverAt }: Claim,
  serverNames: readonly string[],
  manifest: BackupManifest,
): Standing {
  const { owners, dataDir } = manifest;
  const owner = owners.at(-1);
  const end = newestZxid(manifest);
  // Release 0.4.0 records only the last server, as a path or as `name=address:port`.
  const withoutAddress = (name: string): string => name.replace(/^([\w.-]+)=.*:/, '$1:');
  const isSame =
    end === null ||
    (owner?.names.some((name) => names.includes(name)) ??
      serverNames.map(withoutAddress).includes(withoutAddress(dataDir)));
  const known = owner === undefined ? [{ names: [], afterZxid: null }] : owners;
  const nextOwners = isSame
    ? [...owners.slice(0, -1), { names, afterZxid: owner === undefined ? end : owner.afterZxid }]
    : [...known.slice(1 - MAX_OWNERS), { names, afterZxid: end }];
  return {
    names,
    takeOverAt,
    otherOwner: isSame ? null : ownerText(manifest),
    mayTakeOver: takeOverAt !== null && end !== null && equalInt64(takeOverAt, end),
    nextOwners,
  };
}

export function unchangedText({ takeOverAt }: Standing): string {
  const why = takeOverAt && `, because the backup does not end at ${zxidToString(takeOverAt)}`;
  return `Nothing was changed${why ?? ''}`;
}

export function ownerText({ owners, dataDir }: BackupManifest): string {
  return owners.at(-1)?.names.join(', ') ?? dataDir;
}

/**
 * Returns whether a server may continue the backup, provided that it has its history. The id of an
 * epoch identifies the owner under any name, because no restore copies it.
 */
export function isEntitled(survey: ServerSurvey, { standing, writer }: CopyContext): boolean {
  if (standing.otherOwner === null || standing.mayTakeOver) return true;
  const epoch = newestZxid(writer.manifest)!.hi;
  // All restores of one state give their first epoch the same id.
  const id = epoch % RECOVERY_EPOCH_STEP === 0 ? undefined : survey.epochIds.get(epoch);
  return (
    id !== undefined && id === writer.manifest.epochIds.get(epoch) && isOfGeneration(survey, epoch)
  );
}

/** Returns whether no restore or recovery lies between an epoch and the server's newest. */
export function isOfGeneration(survey: ServerSurvey, epoch: number): boolean {
  const { committed, epochs, logs, snapshots } = survey;
  const zxids = [committed?.zxid, logs.at(-1)?.zxid, snapshots.at(-1)?.zxid];
  return !isAcrossRecovery(epoch, Math.max(epochs.current ?? 0, ...zxids.map((it) => it?.hi ?? 0)));
}

/**
 * Refuses a copy of the owner's data. A server that has logged the backup's newest txn is not a
 * copy, because a restore writes no log: it is another member, or has moved.
 *
 * @throws BackupError OTHER_HISTORY
 */
export async function checkOwner(survey: ServerSurvey, context: CopyContext): Promise<void> {
  const { writer, serverName, standing } = context;
  const end = newestZxid(writer.manifest) ?? INT64_ZERO;
  if (isEntitled(survey, context) || (await unlessDamaged(hasLogged(end, survey, context)))) return;
  throw new BackupError(
    'OTHER_HISTORY',
    `cannot continue the backup ${writer.catalog.store.name} from ${serverName}: it belongs to ${standing.otherOwner}, and ${standing.names.join(', ')} may be a copy. ${unchangedText(standing)}; for a rehearsal, name another destination; if this deployment replaces the owner, stop the owner's job and add --take-over ${zxidToString(end)}`,
  );
}

async function hasLogged(
  wanted: Zxid,
  survey: ServerSurvey,
  { files, ports }: CopyContext,
): Promise<boolean> {
  const start = { from: wanted, cursor: null };
  for await (const { zxid } of serverTxns(survey, start, { ...ports, files })) {
    if (compareInt64(zxid, wanted) >= 0) return equalInt64(zxid, wanted);
  }
  return false;
}
