import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import type { Notification } from '../../protocol/notification.ts';
import type { QuorumConfig } from '../membership/quorum-config.ts';
import type { ServerId } from '../membership/server-id.ts';
import { parseNotifiedConfig } from './notified-config.ts';

/**
 * The versions under which other servers know this ensemble. Apache's servers give their
 * configuration a version when `reconfigEnabled` is set, and a leader rejects members with a later
 * one than its own. Where the members are the same, the version says nothing more, and this server
 * uses the latest.
 */
export class ConfigVersions {
  /** The configuration of this server, with the latest version. */
  #latest: QuorumConfig;
  /** Identifies what each server has sent last. */
  readonly #keys = new Map<ServerId, string>();
  /** Only of servers whose configuration has the same members. */
  readonly #versions = new Map<ServerId, Int64>();
  /** The server lines of Apache's servers whose configuration has no version. */
  readonly #unversioned = new Map<ServerId, QuorumConfig>();

  constructor(own: QuorumConfig) {
    this.#latest = own;
  }

  get latest(): QuorumConfig {
    return this.#latest;
  }

  /**
   * Returns the version that a server has; undefined if it has other members, or if they are
   * unknown.
   */
  versionOf(id: ServerId): Int64 | undefined {
    return this.#versions.get(id);
  }

  /**
   * Returns whether a server runs Apache ZooKeeper with the members of `config`, and without a
   * version. Unless it has `reconfigEnabled`, it never adopts one.
   */
  isUnversioned(id: ServerId, config: QuorumConfig): boolean {
    return this.#unversioned.get(id)?.hasSameMembers(config) === true;
  }

  /**
   * Returns the configuration for a notification: without its version, if `isUnversioned`. Such a
   * server restarts its election at each later version with other lines, and its own line differs
   * as soon as it has added its `clientPort`.
   */
  textFor(to: ServerId, text: string): string {
    const config = this.#unversioned.has(to) ? parseNotifiedConfig(text) : null;
    const hidesVersion = config !== null && this.isUnversioned(to, config);
    return hidesVersion ? config.withVersion(INT64_ZERO).text : text;
  }

  /** Takes note of the configuration that a server has sent. */
  note(from: ServerId, { config: text, lineage }: Pick<Notification, 'config' | 'lineage'>): void {
    // Only Okapi's servers send an origin.
    const key = `${lineage === null} ${text}`;
    if (text === null || this.#keys.get(from) === key) return;
    this.#keys.set(from, key);
    this.#versions.delete(from);
    this.#unversioned.delete(from);
    const config = parseNotifiedConfig(text);
    if (config !== null && lineage === null && equalInt64(config.version, INT64_ZERO)) {
      this.#unversioned.set(from, config);
    }
    if (config === null || !config.hasSameMembers(this.#latest)) return;
    const { version } = config;
    this.#versions.set(from, version);
    if (compareInt64(version, this.#latest.version) > 0) {
      this.#latest = this.#latest.withVersion(version);
    }
  }
}
