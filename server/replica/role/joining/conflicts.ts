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
import {
  conflictMessage,
  conflictWith,
  LOST_WRITES,
  MOVE_DATA_REMEDY,
  type Reason,
  type ReasonKind,
} from './reason.ts';

export type ConflictsParts = Pick<
  RoleParts,
  'config' | 'serverId' | 'replica' | 'epochs' | 'position' | 'random' | 'log'
> & {
  readonly membership: KnownMembers;
  readonly election: Pick<ElectionService, 'lineageOf' | 'obstacle'>;
};

const UNSAFE_LINES =
  'the server lines of a server are so different that each list could elect a leader of its own: until they are equal, a server that was started with new lines elects one only with a quorum of both lists; make the lines equal, and add or remove one voter at a time';
const OTHER_LINES =
  'a server has other server lines: make them equal on all servers, unless they are being changed on one after the other';

const KINDS = {
  'another ensemble': 'foreign-data',
  'no data': 'foreign-data',
  'lost writes': 'diverged',
  recovery: 'fenced',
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
  /** Last message about each server, which is not repeated at each attempt. */
  readonly #said = new Map<ServerId | null, string>();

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
    if (kind === 'server lines') return conflictWith('server-lines', server, UNSAFE_LINES);
    return conflictWith(KINDS[kind], server, conflictMessage(KINDS[kind]));
  }

  /** Returns whether the text of a reason is in the log already. */
  hasLogged(text: string): boolean {
    return [UNSAFE_LINES, ...this.#said.values()].some((it) => text.startsWith(it));
  }

  /** Returns whether a server has reported a history that lacks a committed write of this one. */
  refuses(server: ServerId): boolean {
    const lineage = this.#parts.election.lineageOf(server);
    return lineage !== undefined && lineageConflict(this.lineage, lineage) === 'lost writes';
  }

  /** Called when a voter has data that must not replace the data of this server. */
  onConflict(server: ServerId, conflict: LineageConflict): void {
    // If that server leads, `claimedEpoch` decides. If not, it receives the data of its leader.
    if (conflict !== 'no data') this.#log(server, conflictMessage(KINDS[conflict]));
  }

  /** Logs that the server lines of a voter differ from the own ones, before this can cause harm. */
  onOtherList(server: ServerId, { list, isUnsafe }: ListDifference): void {
    const { log, membership } = this.#parts;
    const voters = [...membership.committed.voters];
    const facts = { server, voters, votersOfServer: [...list.voters] };
    if (isUnsafe) log.error(facts, UNSAFE_LINES);
    else log.warn(facts, OTHER_LINES);
  }

  /**
   * Called when neither the leader has the history of this server, nor this server that of the
   * leader.
   */
  onRejected(leader: ServerId | null, { conflict, leaderEpoch, historyEpoch }: Rejection): void {
    this.#reject(
      conflict === 'lost writes' ? 'diverged' : 'foreign-data',
      leader,
      conflict === 'lost writes'
        ? `cannot join the ensemble: ${LOST_WRITES}`
        : `cannot join the ensemble: the data of this server is from another one${conflict === 'later epoch' ? ', which has had later epochs' : ''}: ${MOVE_DATA_REMEDY}`,
      { epoch: leaderEpoch, historyEpoch },
    );
  }

  /**
   * Called when this server has data, and `leader` has established `epoch` with servers that never
   * had any. Returns the epoch with which this server can be elected instead; null if that is
   * unsafe or unnecessary.
   */
  claimedEpoch(leader: ServerId, epoch: number): number | null {
    const { epochs, membership, election, serverId, log } = this.#parts;
    const silent = [...membership.committed.voters].filter(
      (sid) => sid !== serverId && election.lineageOf(sid) === undefined,
    );
    if (silent.length > 0) {
      // One of these servers may have data that was written a moment ago, which an Apache server
      // would discard.
      this.#reject(
        'empty-ensemble',
        leader,
        'cannot join the ensemble: it has no data, and would replace that of this server; start all servers, with Okapi, to give them the data of this one, or move its version-2 directory away and restart it to begin without data',
        { silent },
      );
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
    if (this.#parts.election.lineageOf(voter)?.epochIds.bases !== undefined) return false;
    if (epochOf(lastZxid) >= current || compareInt64(lastZxid, base) <= 0) return false;
    this.#reject(
      'diverged',
      voter,
      `cannot lead: a voter has continued while this server was standalone: ${MOVE_DATA_REMEDY}`,
    );
    return true;
  }

  /**
   * Whether the leader of an ensemble without data must step down for a voter that looks for a
   * leader and has data.
   */
  mustYieldTo(voter: ServerId): boolean {
    const { election, replica } = this.#parts;
    if (replica.hasZnodes) return false;
    const lineage = election.lineageOf(voter);
    return lineage === undefined || lineageConflict(lineage, this.lineage) !== null;
  }

  #reject(kind: ReasonKind, server: ServerId | null, message: string, facts: object = {}): void {
    this.rejection = conflictWith(kind, server, message);
    this.#log(server, message, facts);
  }

  #log(server: ServerId | null, message: string, facts: object = {}): void {
    if (this.#said.get(server) === message) return;
    this.#said.set(server, message);
    const { log, config } = this.#parts;
    const { dataDir, dataLogDir } = config;
    log.error({ server, ...facts, dataDir, dataLogDir }, message);
  }
}
