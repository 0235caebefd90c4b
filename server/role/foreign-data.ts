import {
  type HistoryOrigin,
  newEpochId,
  type OriginConflict,
  originConflict,
  withEpochId,
} from '../../election/history-origin.ts';
import type { ServerId } from '../../election/server-id.ts';
import type { Rejection } from '../../election/zab/learner-effects.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { epochOf, type Zxid } from '../../protocol/zxid.ts';
import type { RoleParts } from './role.ts';

export type ForeignDataParts = Pick<
  RoleParts,
  'config' | 'serverId' | 'history' | 'epochs' | 'position' | 'random' | 'log'
> & {
  /** Returns the voters of the ensemble. */
  readonly voters: () => ReadonlySet<ServerId>;
  /**
   * Returns what a server last reported about its history; undefined if it has reported nothing,
   * such as an Apache server.
   */
  readonly originOf: (id: ServerId) => HistoryOrigin | undefined;
};

const REMEDY =
  'check dataDir on both, or move the version-2 directory of the server whose data is not wanted away and restart it to receive the data of the ensemble; after okapi restore, all members need the same state of the same backup';
const LOST_WRITES =
  'its history lacks writes that this server has acknowledged, because it was formed or has continued without them; decide which data to keep, stop all servers with the other data, move their version-2 directories away, and start them again';

/**
 * Prevents data of different ensembles from being mixed, for instance if a volume of an earlier
 * installation is reused, a machine was copied, or a server with data becomes a member. Logs the
 * conflict. If only one side has data, determines whose data the ensemble gets.
 */
export class ForeignData {
  /** The last conflict since this server last began to serve, with its remedy; else null. */
  problem: string | null = null;
  readonly #parts: ForeignDataParts;
  /** Last message about each server, which is not repeated at each attempt. */
  readonly #said = new Map<ServerId | null, string>();

  constructor(parts: ForeignDataParts) {
    this.#parts = parts;
  }

  /** What this server reports about its history. */
  get origin(): HistoryOrigin {
    const { history, epochs, position } = this.#parts;
    return {
      hasZnodes: position?.hasAcknowledged ?? history.hasZnodes,
      epochIds: epochs.ids,
      committed: epochs.commitMark.write,
    };
  }

  /** Returns whether a server has reported a history that lacks a committed write of this one. */
  refuses(server: ServerId): boolean {
    const origin = this.#parts.originOf(server);
    return origin !== undefined && originConflict(this.origin, origin) === 'lost writes';
  }

  /** Called when a voter has data that must not replace the data of this server. */
  onConflict(server: ServerId, conflict: OriginConflict): void {
    // If that server leads, `claimedEpoch` decides. If not, it receives the data of its leader.
    if (conflict === 'no data') return;
    this.#error(
      server,
      conflict === 'lost writes'
        ? `cannot form an ensemble with a server: ${LOST_WRITES}`
        : `cannot form an ensemble with a server, because its data is from another one: ${REMEDY}`,
    );
  }

  /**
   * Called when neither the leader has the history of this server, nor this server that of the
   * leader.
   */
  onRejected(leader: ServerId | null, { conflict, leaderEpoch, historyEpoch }: Rejection): void {
    this.#error(
      leader,
      conflict === 'lost writes'
        ? `cannot join the ensemble: ${LOST_WRITES}`
        : `cannot join the ensemble: the data of this server is from another one${conflict === 'later epoch' ? ', which has had later epochs' : ''}: ${REMEDY}`,
      { epoch: leaderEpoch, historyEpoch },
    );
  }

  /**
   * Called when this server has data, and `leader` has established `epoch` with servers that never
   * had any. Returns the epoch with which this server can be elected instead; null if that is
   * unsafe or unnecessary.
   */
  claimedEpoch(leader: ServerId, epoch: number): number | null {
    const { epochs, voters, serverId, log } = this.#parts;
    const silent = [...voters()].filter(
      (sid) => sid !== serverId && this.#parts.originOf(sid) === undefined,
    );
    if (silent.length > 0) {
      // One of these servers may have data that was written a moment ago, which an Apache server
      // would discard.
      this.#error(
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
    if (this.#parts.originOf(voter)?.epochIds.bases !== undefined) return false;
    if (epochOf(lastZxid) >= current || compareInt64(lastZxid, base) <= 0) return false;
    this.#error(
      voter,
      `cannot lead: a voter has continued while this server was standalone: ${REMEDY}`,
    );
    return true;
  }

  /**
   * Whether the leader of an ensemble without data must step down for a voter that looks for a
   * leader and has data.
   */
  mustYieldTo(voter: ServerId): boolean {
    const { originOf, history } = this.#parts;
    if (history.hasZnodes) return false;
    const origin = originOf(voter);
    return origin === undefined || originConflict(origin, this.origin) !== null;
  }

  #error(server: ServerId | null, message: string, facts: object = {}): void {
    this.problem = server === null ? message : `${message} (the other server is ${server})`;
    if (this.#said.get(server) === message) return;
    this.#said.set(server, message);
    const { log, config } = this.#parts;
    const { dataDir, dataLogDir } = config;
    log.error({ server, ...facts, dataDir, dataLogDir }, message);
  }
}
