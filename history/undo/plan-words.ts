/** What a plan of an undo says in words, on a terminal and in the console. */
import { escapeUnprintable } from '../../lib/client-text.ts';
import { toPlural } from '../../lib/text/quantities.ts';
import type { Finding } from '../../subtree/tree/findings.ts';
import { BEHIND_REASONS, type BehindReason } from '../../subtree/write/raising.ts';
import { MAX_PAUSE_MS } from '../files/rows.ts';
import type { Missing } from './checked-undo.ts';
import type { Difference } from './send-undo.ts';
import type { OfRow, Planned } from './undo-goals.ts';
import type { UndoPlan } from './undo-plan.ts';
import type { LimitReason, LiveReason, ObstacleReason } from './verdict.ts';

export type Reason = ObstacleReason | LimitReason | LiveReason | BehindReason;

export const REASONS: Readonly<Record<Reason, string>> = {
  ...BEHIND_REASONS,
  changedLater: 'it was changed later',
  deletedLater: 'it was deleted later',
  hasChildren: 'it has children that remain',
  noParent: 'its parent is missing',
  onlyCopy: 'it was moved here, and stays because not all of the move can be reverted',
  unknownValue: 'its old value is older than the logs, or an ACL forbids reading it',
  maskedAcl: 'the hashes in its old ACL are hidden without the ADMIN permission',
  hidden: 'its ACL forbids reading it',
  wasEphemeral: 'it was ephemeral, so only its client can create it',
  isEphemeral: 'it is ephemeral, and stays with its session',
  holdsEphemeral: 'it stays, because an ephemeral znode is below it',
  system: 'it belongs to the server; okapi quota sets quotas',
  gone: 'it was deleted later, and needs no ACL',
  otherKind:
    'it was recreated as another type (persistent, container or TTL), which is kept while it has children or a newer value',
  countersUnknown: 'the history lacks or hides its last counters, so numbers can be reused',
  same: 'it exists again with its old value, and stays',
  filled: 'it was recreated, and gets its old value and ACL',
  unfilled: 'it was recreated, and does not get its old value, ACL, kind or version',
  kept: 'it was recreated, and keeps its newer value and ACL',
  overwritten: 'it was recreated, and loses its newer value and ACL',
  deletedAgain:
    'it has since been recreated and deleted again, and is restored as it was before that',
  severalValues:
    'it was deleted more than once, and is restored with its first value; okapi history shows the others',
  heartbeat: 'a client keeps writing to it, and its latest value will be lost',
};

const DIFFERENCES: Readonly<Record<Difference, string>> = {
  leftOut: 'left out',
  kept: 'kept with a newer value and ACL',
  unfilled: 'made again without the old value, ACL, kind or version',
  severalValues: 'with the first of several deleted values',
  otherKind: 'of another kind than before',
  countersUnknown: 'with counters that may be too low',
  behind: 'with lower counters than before',
};

export const MAY_BE_CUT =
  'The row may have begun earlier, where transactions are missing; those stay as they are.';

export const WAS_SPLIT: string =
  'written in parts, unlike the plan: check that no client has acted on a part of the tree';

/** Clients that a last line names. */
const NAMED_CLIENTS = 3;

/** Returns what differs from the past after the undo, although it succeeds. */
export function caveats({ actions, kinds }: UndoPlan): string[] {
  return [
    actions.count > actions.of('delete').count &&
      'Stat: zxids and times are new; versions and sequential numbers continue',
    kinds.has('ttl') && 'TTL: the time to live restarts',
    kinds.has('container') && 'containers: the server deletes them again if they have no children',
  ].filter((it) => typeof it === 'string');
}

/** Returns the parts of a sentence about the znodes that an undo has not made as they were. */
export function differenceTexts(
  differences: readonly Finding<Difference>[],
  pathText: (path: string) => string,
): string[] {
  return differences.map(({ reason, count, named }) => {
    const example =
      reason === 'leftOut' ? '' : ` (${pathText(named[0]!)}${count > 1 ? ', …' : ''})`;
    return `${count} znode${count === 1 ? '' : 's'} ${DIFFERENCES[reason]}${example}`;
  });
}

/** Returns the parts of a sentence about the znodes that are missing after an undo. */
export function missingTexts(missing: Missing, pathText: (path: string) => string): string[] {
  if (missing === undefined) return [];
  const doubts = missing.unchecked.map((why) => `more can be missing: ${why}`);
  if (!('lost' in missing)) return doubts;
  const { path, lost, ephemeral, excepted, other, emptied } = missing;
  const clients = ephemeral.sessions
    .slice(0, NAMED_CLIENTS)
    .map(
      ({ session, author }) =>
        `session ${session}${author?.address ? ` at ${escapeUnprintable(author.address)}` : ''}`,
    );
  const more = ephemeral.sessionCount - clients.length;
  const restart = `restart the client${ephemeral.sessionCount > 1 ? 's' : ''} of ${clients.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
  return [
    lost.count > 0 &&
      `only a part: ${toPlural(lost.count, 'znode')} still missing in ${pathText(path)}`,
    ephemeral.count > 0 &&
      `${toPlural(ephemeral.count, 'ephemeral znode')} still missing: ${restart}`,
    excepted.count > 0 && `${toPlural(excepted.count, 'znode')} left out as asked`,
    other.count > 0 && `${toPlural(other.count, 'other recently deleted znode')} not restored`,
    emptied.count > 0 &&
      `${toPlural(emptied.count, 'deleted value')} still missing in znodes that were made again`,
    ...doubts,
  ].filter((it) => typeof it === 'string');
}

/** Returns whether a run of creates or deletes directly follows a gap, or begins the logs. */
export function mayBeCut({ row, reach }: Planned<OfRow>): boolean {
  const starts = reach.gaps.map(({ before }) => before);
  if (reach.changesFrom !== null && reach.from?.zxid !== '0x0') starts.push(reach.changesFrom);
  const isNear = (ms: number | null): boolean =>
    ms !== null && Math.abs(row.firstWallMs - ms) <= MAX_PAUSE_MS;
  return row.counts.set + row.counts.acl === 0 && starts.some(({ wallMs }) => isNear(wallMs));
}
