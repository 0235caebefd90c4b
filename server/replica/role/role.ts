import type { Config, EnsembleConfig } from '../../../config/config-type.ts';
import type { Oracle } from '../../../election/membership/oracle.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import type { Network } from '../../../election/ports.ts';
import type { KnownServers, QuorumFailure } from '../../../election/zab/leader-effects.ts';
import type { Rejection } from '../../../election/zab/learner-effects.ts';
import type { Log } from '../../../lib/log.ts';
import type { LearnerReport } from '../../../protocol/quorum-packet.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { ClientService } from '../../clients/connection/client-service.ts';
import type { Service, ServiceParts } from '../../clients/connection/service.ts';
import type { MemoryGuard } from '../../clients/memory/memory-guard.ts';
import type { SecretStore } from '../../clients/secrets/secret-store.ts';
import type { BufferStats } from '../../metrics/buffer-stats.ts';
import type { Gauges, ServerMetrics } from '../../metrics/server-metrics.ts';
import type { Clock } from '../../ports.ts';
import type { ObserverStatus } from '../../server-status.ts';
import type { Epochs } from '../store/epochs.ts';
import type { ProgressWatchdog } from '../store/progress-watchdog.ts';
import type { ReplicaStore } from '../store/replica-store.ts';
import type { WitnessPosition } from '../store/witness-position.ts';
import type { MemberDirectory } from './member-directory.ts';
import type { MemberHost } from './member-host.ts';
import type { Membership } from './membership.ts';

/** Role of a server that has a leader or is the leader. */
export interface Role {
  /** Starts the role. It reports events to the RoleHost, but never during this call. */
  start(): void;
  /** Whether the role has changed nothing yet, so that the election may continue. */
  readonly isTentative: boolean;
  /** Metrics that this server has only in this role. */
  readonly gauges: Gauges;
  /** Sizes of a leader's proposals; null for a learner. */
  readonly proposalSizes: BufferStats | null;
  /** Server that sends transactions to a learner; null for a leader. */
  readonly masterId: ServerId | null;
  /** Observers that receive transactions from this server. */
  readonly observers: readonly ObserverStatus[];
  /** Has the shared settings compared again, after one of this server has changed. */
  onSettingsChanged(): void;
  /** Resets the counts of `observers`. */
  resetObserverStats(): void;
  /**
   * Ends the role because the server stops. Other servers only see closed connections, and the
   * RoleHost receives no more events.
   */
  stop(): void;
}

/** Log message of each member when a change of the ensemble is committed. */
export const ENSEMBLE_CHANGED = 'the members of the ensemble have changed';

/** Calls `run` when the files that an acknowledgement of `zxid` implies are on disk. */
export function whenStored(
  { secrets, host }: Pick<RoleParts, 'secrets' | 'host'>,
  zxid: Zxid,
  run: () => void,
): void {
  secrets.whenStored(() => host.membership.whenStored(zxid, run));
}

/**
 * The same for NEWLEADER. It also waits for the admin token, so that the token does not change
 * under the first commands. The epoch is written to the same disk at that time.
 */
export function whenEpochStored(parts: Pick<RoleParts, 'secrets' | 'host'>, run: () => void): void {
  const { version } = parts.host.membership.proposed;
  parts.secrets.whenTokenTried(() => whenStored(parts, version, run));
}

/** Returns what this server tells its leader about itself. A witness needs no room. */
export function reportOf(parts: ReportParts): LearnerReport {
  const { position, memory, replica, progress, host } = parts;
  const hasData = position === null;
  const isDiskLow = hasData && replica.diskSpace.isLow;
  return {
    isMemoryLow: hasData && memory?.isLowSoon === true,
    isDiskLow,
    isDiskExhausted: isDiskLow && replica.diskSpace.monitor.isExhausted,
    cannotLead: !hasData || !host.canTakeOver,
    diskWaitMs: progress.recentDiskWaitMs,
  };
}

export type ReportParts = Pick<RoleParts, 'position' | 'memory' | 'replica' | 'progress' | 'host'>;

/** Configuration and dependencies of a role. */
export type RoleParts = {
  readonly config: Config;
  readonly ensemble: EnsembleConfig;
  readonly serverId: ServerId;
  readonly replica: ReplicaStore;
  readonly progress: ProgressWatchdog;
  readonly memory: MemoryGuard | null;
  readonly epochs: Epochs;
  readonly secrets: SecretStore;
  /** What this server has acknowledged as a witness; null for a server with data. */
  readonly position: WitnessPosition | null;
  readonly network: Network;
  /** Decides between two voters; null if there is none. */
  readonly oracle: Oracle | null;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: ServerMetrics;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  readonly server: MemberHost;
  readonly directory: MemberDirectory;
  /** Returns the parts for a service on the current database. */
  readonly serviceParts: () => ServiceParts;
  readonly clients: ClientService;
  readonly host: RoleHost;
  /** As in LeaderOptions and LearnerOptions. */
  readonly startLimitMs: number | null;
};

export interface RoleHost extends KnownServers {
  /** Called when a quorum has the leader's history, so that clients can be served. */
  serve(service: Service, epoch: number): void;
  /** The members of the ensemble, and changes of them. */
  readonly membership: Membership;
  /** Role that this server has in the committed configuration. */
  readonly learnerType: 'participant' | 'observer';
  /** The leader of the present role; null while there is none. */
  readonly leaderId: ServerId | null;
  /**
   * Called before `ended`, when the ensemble was changed and its leader has designated `leader` as
   * the next one. This server accepts it without an election.
   */
  designated(leader: ServerId): void;
  /** Whether this server may become the leader by a hand-over. */
  readonly canTakeOver: boolean;
  /** As in PlannedHandOver. */
  readonly handOvers: { readonly mayResign: boolean; resign(): Promise<string | null> };
  /**
   * Called before `ended`, when the leader hands over to `leader`. Clients stay connected, and no
   * transaction may be proposed any more.
   */
  handedOver(leader: ServerId): void;
  /** Called when this leader could not hand over, and leads on. */
  handOverCancelled(why: string): void;
  /** Returns whether a server is known to be Okapi, not Apache ZooKeeper. */
  isOkapi(id: ServerId): boolean;
  /**
   * Called when this server was elected and cannot listen for followers. For some time, it votes
   * only for others.
   */
  cannotLead(): void;
  /**
   * Called when the history of this server is from another ensemble than that of its leader;
   * `ended` follows.
   */
  rejected(why: Rejection): void;
  /** Called when the role has ended by itself. It reports nothing more. */
  ended(why: string, failure?: QuorumFailure): void;
}
