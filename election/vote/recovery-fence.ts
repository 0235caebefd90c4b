import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { NO_PROPOSAL, type Notification } from '../../protocol/notification.ts';
import { isAcrossRecovery, type Lineage, parseLineage } from '../membership/lineage.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { Trace } from '../ports.ts';
import { parseNotifiedConfig } from './notified-config.ts';
import type { Candidate } from './vote.ts';

/** Largest number of servers for which the warning is logged. */
const MAX_REPORTED = 64;

/**
 * Separates an ensemble that a restore or `okapi recover` has formed from the members of the
 * previous one. Their notifications are ignored, and get no reply: a server of Apache ZooKeeper
 * would adopt the members in it, and give up writes that only it has.
 */
export class RecoveryFence {
  readonly #trace: Trace;
  readonly #reported = new Set<ServerId>();
  /** The last sender whose ensemble has succeeded that of this server; null if none is known. */
  successor: ServerId | null = null;

  constructor(trace: Trace) {
    this.#trace = trace;
  }

  /**
   * Returns whether a recovery lies between the history of this server and that of a sender.
   *
   * @param own the histories that this server has or follows; null for those that it does not know
   * @param lineage that of this server
   */
  blocks(
    from: ServerId,
    body: Notification,
    own: readonly (History | null)[],
    lineage?: Lineage,
  ): boolean {
    if (from === this.successor) this.successor = null;
    const epochs = own.flatMap((history) => (history === null ? [] : (epochOf(history) ?? [])));
    if (epochs.length === 0) return false;
    const [epoch, epochOfServer] = [Math.max(...epochs), epochOfSender(body)];
    if (epochOfServer === null || !isAcrossRecovery(epoch, epochOfServer)) return false;
    // Members that were restarted on empty disks have held elections, but have nothing to lose.
    // Behind the fence, a majority of them would serve an empty tree.
    const ofServer = parseLineage(body.lineage ?? '');
    const [earlier, later] = epoch < epochOfServer ? [lineage, ofServer] : [ofServer, lineage];
    if (earlier?.hasZnodes === false && later?.hasZnodes) return false;
    if (epoch < epochOfServer) this.successor = from;
    if (!this.#reported.has(from) && this.#reported.size < MAX_REPORTED) {
      this.#reported.add(from);
      this.#trace.warn(
        { server: from, epoch, epochOfServer },
        'ignoring a server: okapi recover has formed a new ensemble, or okapi restore has, and the server with the lower epoch is from the previous one; stop the server whose data is not wanted, move its version-2 directory away, and start it again; after okapi recover, add it with okapi member add',
      );
    }
    return true;
  }
}

type History = Pick<Candidate, 'peerEpoch' | 'zxid'>;

/** Returns the last epoch of a history; null if it is empty. */
function epochOf({ peerEpoch, zxid }: History): number | null {
  const isEmpty = peerEpoch.lo <= 0 && compareInt64(zxid, INT64_ZERO) <= 0;
  return isEmpty ? null : Math.max(peerEpoch.lo, zxid.hi);
}

/** Returns an epoch of the ensemble that a sender belongs to; null if it has no history. */
function epochOfSender(body: Notification): number | null {
  const lineage = parseLineage(body.lineage ?? '');
  if (lineage !== null && lineage.epochIds.size > 0) return Math.max(...lineage.epochIds.keys());
  if (lineage?.hasZnodes === false) return null;
  if (!equalInt64(body.leader, NO_PROPOSAL)) return epochOf(body);
  // An observer of Apache's reports only the version of its members, not its history.
  const version = parseNotifiedConfig(body.config ?? '')?.version ?? INT64_ZERO;
  return version.hi > 0 ? version.hi : null;
}
