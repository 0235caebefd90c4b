/** What a plan of an undo says in words, on a terminal and in the console. */
import { MAX_PAUSE_MS } from '../../storage/timeline/rows.ts';
import type { Planned } from './undo-goals.ts';
import type { LimitReason, ObstacleReason, UndoPlan } from './undo-plan.ts';

export const REASONS: Readonly<Record<ObstacleReason | LimitReason, string>> = {
  changedLater: 'it was changed later',
  deletedLater: 'it was deleted later',
  createdLater: 'it was created again, with another value or ACL',
  hasChildren: 'it has children that stay',
  noParent: 'its parent is missing',
  unknownValue: 'its old value is older than the logs, or an ACL forbids reading it',
  maskedAcl: 'the hashes in its old ACL are hidden without the permission ADMIN',
  hidden: 'its ACL forbids reading it',
  wasEphemeral: 'it was ephemeral, so only its client can create it',
  isEphemeral: 'it is ephemeral, and stays with its session',
  holdsEphemeral: 'it stays, because an ephemeral znode is below it',
  system: 'it belongs to the server; okapi quota sets quotas',
  counterBehind: 'its next sequential child can collide with a restored one, or sort before it',
};

export const MAY_BE_CUT =
  'The row may have begun earlier, where transactions are missing; those stay as they are.';

/** Returns what differs from the past after the undo, although it succeeds. */
export function caveats({ actions }: UndoPlan): string[] {
  const kinds = new Set(actions.map((it) => (it.kind === 'create' ? it.lifetime.kind : null)));
  const creates = actions.some(({ kind }) => kind === 'create');
  return [
    creates && 'Stat: versions begin at 0 again; zxids and times are new',
    !creates && actions.some(({ kind }) => kind === 'change') && 'Stat: versions and zxids go on',
    kinds.has('ttl') && 'TTL: the time to live begins again',
    kinds.has('container') && 'containers: one without children stays until it has had one',
  ].filter((it) => typeof it === 'string');
}

/** Returns whether a run of creates or deletes directly follows a gap, or begins the logs. */
export function mayBeCut({ row, reach }: Extract<Planned, { kind: 'row' }>): boolean {
  const starts = reach.gaps.map(({ before }) => before);
  if (reach.changesFrom !== null && reach.from?.zxid !== '0x0') starts.push(reach.changesFrom);
  const isNear = (ms: number | null): boolean =>
    ms !== null && Math.abs(row.firstWallMs - ms) <= MAX_PAUSE_MS;
  return row.counts.set + row.counts.acl === 0 && starts.some(({ wallMs }) => isNear(wallMs));
}
