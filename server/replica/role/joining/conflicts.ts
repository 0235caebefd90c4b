import {
  type Lineage,
  type LineageConflict,
  lineageConflict,
  newEpochId,
  withEpochId,
} from '../../../../election/membership/lineage.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { ElectionService } from '../../../../election/vote/election-service.ts';
import type { ListDifference } from '../../../../election/vote/other-lists.ts';
import type { Rejection } from '../../../../election/zab/learner-effects.ts';
import { compareInt64 } from '../../../../protocol/int64.ts';
import { epochOf, type Zxid } from '../../../../protocol/zxid.ts';
import type { RoleParts } from '../role.ts';
import type { KnownMembers } from './peer-report.ts';
import { type Conflict, conflictWith, type Reason } from './reason.ts';

export type ConflictsParts = Pick<
  RoleParts,
  'config' | 'serverId' | 'replica' | 'epochs' | 'position' | 'random' | 'log'
> & {
  readonly membership: KnownMembers;
  readonly election: Pick<ElectionService, 'histories' | 'obstacle'>;
};

const OTHER_LINES =
  'a server has other server lines: make them equal on all servers, unless they are being changed on one after the other';

const REJECTIONS = {
  'another ensemble': 'foreign leader',
  'no data': 'foreign leader',
  'later epoch': 'earlier leader',
  'lost writes': 'diverged leader',
} as const;

/**
 * The histories that elections and leaders have refused to mix, for instance because a volume of an
 * earlier installation is reused or a machine was copied. Logs each conflict, and passes it to
 * `eligibilityOf`. If only one side has data, determines whose data the ensemble gets.
 */
export class Conflicts {
  /** What has last ended a role, unless this server has served since. */
  rejection: Reason | null = null;
  readonly #parts: ConflictsParts;
  /** The conflict with each server that was logged last. It is not repeated at each attempt. */
  readonly #logged = new Map<ServerId | null, Conflict>();

  constructor(parts: ConflictsParts) {
    this.#parts = parts;
  }

  /** What this server reports about its history. */
  get lineage(): Lineage {
    const { replica, epochs, position } = this.#parts;
    return {
      hasZnodes: position?.hasAcknowledged ?? replica.hasZnodes,
      epochIds: epochs.ids,
      committed: epochs.commitRecorder.write,
    };
  }

  /** What the votes of the present election show. */
  get obstacle(): Reason | null {
    const { obstacle } = this.#parts.election;
    if (obstacle === null) return null;
    const { server, kind } = obstacle;
    return conflictWith(kind === 'no data' ? 'another ensemble' : kind, server);
  }

  /** Returns whether a conflict is in the log already. */
  hasLogged(conflict: Conflict): boolean {
    return conflict === 'server lines' || [...this.#logged.values()].includes(conflict);
  }

  /** Returns whether a server has reported a history that lacks a committed write of this one. */
  refuses(server: ServerId): boolean {
    const lineage = this.#parts.election.histories.lineageOf(server);
    return lineage !== undefined && lineageConflict(this.lineage, lineage) === 'lost writes';
  }

  /** Called when a voter has data that must not replace the data of this server. */
  onConflict(server: ServerId, conflict: LineageConflict): void {
    // If that server leads, `claimedEpoch` decides. If not, it receives the data of its leader.
    if (conflict !== 'no data') this.#log(server, conflict);
  }

  /** Logs that the server lines of a voter differ from the own ones, before this can cause harm. */
  onOtherList(server: ServerId, { list, isUnsafe }: ListDifference): void {
    const { log, membership } = this.#parts;
    const voters = [...membership.committed.voters];
    const facts = { server, voters, votersOfServer: [...list.voters] };
    if (isUnsafe) log.error(facts, conflictWith('server lines', null).text);
    else log.warn(facts, OTHER_LINES);
  }

  /**
   * Called when neither the leader has the history of this server, nor this server that of the
   * leader.
   */
  onRejected(leader: ServerId | null, { conflict, leaderEpoch, historyEpoch }: Rejection): void {
    this.#reject(leader, REJECTIONS[conflict], { epoch: leaderEpoch, historyEpoch });
  }

  /**
   * Called when this server has data, and `leader` has established `epoch` with servers that never
   * had any. Returns the epoch with which this server can be elected instead; null if that is
   * unsafe or unnecessary.
   */
  claimedEpoch(leader: ServerId, epoch: number): number | null {
    const { epochs, membership, election, serverId, log } = this.#parts;
    const silent = [...membership.committed.voters].filter(
      (sid) => sid !== serverId && election.histories.lineageOf(sid) === undefined,
    );
    if (silent.length > 0) {
      // One of these servers may have data that was written a moment ago, which an Apache server
      // would discard.
      this.#reject(leader, 'empty leader', { silent });
      return null;
    }
    if (epochs.current > epoch) return null;
    log.warn({ leader, epoch }, 'the ensemble has no data: it receives the data of this server');
    return epoch + 1;
  }

  /**
   * Takes part in the next election as if this server's history were of `epoch`. Calls `done` when
   * the epoch is durable.
   */
  claim(epoch: number, done: () => void): void {
    const { epochs, random } = this.#parts;
    // If a server does have data of the previous epoch, it has another id for that epoch, and does
    // not follow this server.
    const before = epochs.ids.has(epoch - 1)
      ? epochs.ids
      : withEpochId(epochs.ids, epoch - 1, newEpochId(random()));
    const ids = withEpochId(before, epoch, newEpochId(random()));
    epochs.accept(epoch, ids, () => {});
    epochs.enter(epoch, ids, done);
  }

  /**
   * Whether a voter has continued while this server was standalone, and would give that up. The
   * epoch of a standalone server wins elections although no quorum has accepted it, and servers
   * that send no bases do not compare them either.
   */
  endangers(voter: ServerId, lastZxid: Zxid): boolean {
    const { current, standalone, ids } = this.#parts.epochs;
    const base = ids.bases?.get(current);
    if (current !== standalone || base === undefined) return false;
    if (this.#parts.election.histories.lineageOf(voter)?.epochIds.bases !== undefined) return false;
    if (epochOf(lastZxid) >= current || compareInt64(lastZxid, base) <= 0) return false;
    this.#reject(voter, 'continued voter');
    return true;
  }

  /**
   * Whether the leader of an ensemble without data must step down for a voter that looks for a
   * leader and has data.
   */
  mustYieldTo(voter: ServerId): boolean {
    const { election, replica } = this.#parts;
    if (replica.hasZnodes) return false;
    const lineage = election.histories.lineageOf(voter);
    return lineage === undefined || lineageConflict(lineage, this.lineage) !== null;
  }

  #reject(server: ServerId | null, conflict: Conflict, facts: object = {}): void {
    this.rejection = conflictWith(conflict, server);
    this.#log(server, conflict, facts);
  }

  #log(server: ServerId | null, conflict: Conflict, facts: object = {}): void {
    if (this.#logged.get(server) === conflict) return;
    this.#logged.set(server, conflict);
    const { log, config } = this.#parts;
    const { dataDir, dataLogDir } = config;
    log.error({ server, ...facts, dataDir, dataLogDir }, conflictWith(conflict, null).text);
  }
}
