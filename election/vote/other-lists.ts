import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import type { QuorumConfig } from '../membership/quorum-config.ts';
import { canBeSeparate } from '../membership/separate-quorums.ts';
import type { ServerId } from '../membership/server-id.ts';
import { parseNotifiedConfig } from './notified-config.ts';

/** The server lines of a voter that differ from those of this server. */
export type ListDifference = {
  readonly list: QuorumConfig;
  /**
   * Whether a quorum by one list and a quorum by the other can have no server in common, so that
   * each could elect a leader.
   */
  readonly isUnsafe: boolean;
};

/**
 * Compares the server lines in zoo.cfg with those of the other voters, which notifications contain.
 * They differ while an operator changes them on one server after the other, or by mistake.
 *
 * A list is proven when a leader was elected with it and no voter had an unsafe list. A server with
 * a proven list goes on as before. One that starts with another list then elects no leader against
 * it: that needs a quorum of both lists.
 *
 * deviates: Apache's servers compare nothing. If three servers get the lines of two more, one after
 * the other, the new ones and the first that restarts elect a second leader.
 */
export class OtherLists {
  readonly #own: QuorumConfig;
  readonly #reconfigEnabled: boolean;
  readonly #texts = new Map<ServerId, string>();
  readonly #differences = new Map<ServerId, ListDifference>();
  #isProven = false;

  /** @param reconfigEnabled whether this server takes over later lists */
  constructor(own: QuorumConfig, reconfigEnabled: boolean) {
    this.#own = own;
    this.#reconfigEnabled = reconfigEnabled;
  }

  /** Whether only the files of the servers define the members, because reconfig has not. */
  get areStatic(): boolean {
    return !this.#reconfigEnabled || equalInt64(this.#own.version, INT64_ZERO);
  }

  /**
   * Unsafe lists without whose quorum this server may not elect a leader. A list whose quorum needs
   * unknown servers is a mistake, and must not stop the other voters.
   */
  get rivals(): readonly QuorumConfig[] {
    if (this.#isProven) return [];
    return this.#unsafe.filter(({ verifier }) => verifier.containsQuorum(this.#own.voters));
  }

  /** A voter that has one of the `rivals`; undefined if there are none. */
  get rivalVoter(): ServerId | undefined {
    const { rivals } = this;
    return [...this.#differences].find(([, { list }]) => rivals.includes(list))?.[0];
  }

  get #unsafe(): readonly QuorumConfig[] {
    return [...this.#differences.values()].flatMap(({ list, isUnsafe }) =>
      isUnsafe ? [list] : [],
    );
  }

  /**
   * Returns whether a server can be elected: it votes in all rival lists, and these servers can be
   * a quorum by its own list. Otherwise it would never lead.
   */
  accepts(id: ServerId): boolean {
    if (!this.rivals.every(({ voters }) => voters.has(id))) return false;
    const difference = this.#differences.get(id);
    return difference?.list.verifier.containsQuorum(this.#own.voters) !== false;
  }

  /** Returns the list of a voter; that of this server if it has the same members. */
  of(id: ServerId): QuorumConfig {
    return this.#differences.get(id)?.list ?? this.#own;
  }

  /**
   * Records the list in a notification. Returns true if the difference between the list of a voter
   * and that of this server has changed.
   */
  note(from: ServerId, text: string): boolean {
    if (!this.areStatic || !this.#own.voters.has(from)) return false;
    if (this.#texts.get(from) === text) return false;
    this.#texts.set(from, text);
    const list = text === this.#own.text ? this.#own : this.#parse(text);
    if (list === null || list.hasSameMembers(this.#own)) return this.#differences.delete(from);
    const isUnsafe = canBeSeparate(this.#own.verifier, list.verifier);
    this.#differences.set(from, { list, isUnsafe });
    return true;
  }

  /** Parses the list of another server; null if it is invalid, or will be taken over. */
  #parse(text: string): QuorumConfig | null {
    const list = parseNotifiedConfig(text);
    if (list === null || !this.#reconfigEnabled) return list;
    return compareInt64(list.version, this.#own.version) > 0 ? null : list;
  }

  /** Returns how the list of a voter differs from that of this server; null if it does not. */
  differenceOf(id: ServerId): ListDifference | null {
    return this.#differences.get(id) ?? null;
  }

  /** Records that this server has a leader. */
  settle(leader: ServerId): void {
    if (!this.#differences.has(leader) && this.#unsafe.length === 0) this.#isProven = true;
  }
}
