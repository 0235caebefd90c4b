import { equalInt64 } from '../../protocol/int64.ts';
import { NO_PROPOSAL, type Notification } from '../../protocol/notification.ts';
import {
  type Lineage,
  type LineageConflict,
  lineageConflict,
  parseLineage,
} from '../membership/lineage.ts';
import { type ServerId, serverIdFromInt64 } from '../membership/server-id.ts';
import type { Candidate } from './vote.ts';

/** The histories of other servers, as their notifications report them. */
export class OtherHistories {
  readonly #proposals = new Map<ServerId, Candidate>();
  readonly #lineages = new Map<ServerId, Lineage>();
  readonly #conflicts = new Map<ServerId, LineageConflict>();

  /** Returns the history that a voter last proposed as its own; undefined if there is none. */
  offerOf(id: ServerId): Candidate | undefined {
    const proposal = this.#proposals.get(id);
    // The server's own history may have changed since it last proposed it.
    return proposal?.leader === id ? proposal : undefined;
  }

  /** Returns the candidate that a voter last proposed, whose history is at least its own. */
  proposalOf(id: ServerId): Candidate | undefined {
    return this.#proposals.get(id);
  }

  /**
   * Returns the last known origin of a server's history; undefined if it has sent none, as Apache's
   * servers.
   */
  lineageOf(id: ServerId): Lineage | undefined {
    return this.#lineages.get(id);
  }

  /**
   * Returns the conflict that keeps this server from following another one; null if there is none.
   */
  conflictWith(id: ServerId): LineageConflict | null {
    return this.#conflicts.get(id) ?? null;
  }

  /** Forgets the conflicts, because histories may have changed since the last election. */
  forgetConflicts(): void {
    this.#conflicts.clear();
  }

  /** Records the history that a server proposes while it looks for a leader. */
  noteOffer(from: ServerId, { state, leader, zxid, peerEpoch }: Notification): void {
    if (state !== 'LOOKING') return;
    const id = equalInt64(leader, NO_PROPOSAL) ? undefined : serverIdFromInt64(leader);
    if (id === undefined) this.#proposals.delete(from);
    else this.#proposals.set(from, { leader: id, zxid, peerEpoch });
  }

  /**
   * Records the origin of a server's history. Returns its conflict with the history of this server;
   * null if there is none.
   */
  noteLineage(from: ServerId, text: string | null, own: Lineage): LineageConflict | null {
    const lineage = text === null ? null : parseLineage(text);
    if (lineage === null) this.#lineages.delete(from);
    else this.#lineages.set(from, lineage);
    const conflict = lineage === null ? null : lineageConflict(own, lineage);
    if (conflict === null) this.#conflicts.delete(from);
    else this.#conflicts.set(from, conflict);
    return conflict;
  }
}
