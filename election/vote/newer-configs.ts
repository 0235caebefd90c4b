import type { Notification } from '../../protocol/notification.ts';
import { type QuorumConfig, QuorumConfigError } from '../membership/quorum-config.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { Millis, Trace } from '../ports.ts';
import type { ElectionOptions } from './election-events.ts';
import { isEarlierConfig, laterConfig } from './notified-config.ts';
import type { OtherHistories } from './other-histories.ts';

/** Compares the members that servers know, which reconfig may have changed. */
export class NewerConfigs {
  readonly #options: ElectionOptions;
  readonly #histories: OtherHistories;
  readonly #trace: Trace;
  /** Time of the last reply to each server that had an older configuration. */
  readonly #toldAtMs = new Map<ServerId, Millis>();

  constructor(options: ElectionOptions, histories: OtherHistories, trace: Trace) {
    this.#options = options;
    this.#histories = histories;
    this.#trace = trace;
  }

  /**
   * Returns the configuration in a notification if it is newer than that of this server; otherwise
   * null. The vote in the notification does not count then.
   */
  newerIn({ config }: Notification, from: ServerId, committed: QuorumConfig): QuorumConfig | null {
    if (!this.#options.reconfigEnabled) return null;
    // deviates: Apache's servers also take over the members of a foreign ensemble.
    const conflict = this.#histories.conflictWith(from);
    if (conflict === 'another ensemble' || conflict === 'lost writes') return null;
    try {
      return laterConfig(config, committed);
    } catch (error) {
      if (!(error instanceof QuorumConfigError)) throw error;
      // As in Apache's server, the vote counts nevertheless.
      this.#trace.warn(
        { from, reason: error.message },
        'cannot parse the configuration in a notification; its vote still counts',
      );
      return null;
    }
  }

  /**
   * Whether to reply to a server because it would take over the configuration of this one, even if
   * this server has no vote: while the other was not running, all servers that it knows may have
   * lost theirs.
   */
  mustTell(now: Millis, to: ServerId, { config }: Notification, committed: QuorumConfig): boolean {
    const { reconfigEnabled, minNotificationIntervalMs } = this.#options;
    if (!reconfigEnabled || !isEarlierConfig(config, committed)) return false;
    // An Apache server without reconfigEnabled keeps its configuration, and replies at once.
    const lastMs = this.#toldAtMs.get(to) ?? Number.NEGATIVE_INFINITY;
    if (now - lastMs < minNotificationIntervalMs) return false;
    this.#toldAtMs.set(to, now);
    return true;
  }
}
