import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import type { Clock, Network } from '../../../election/ports.ts';
import type { ElectionService } from '../../../election/vote/election-service.ts';
import type { History } from './sim-voter.ts';

/**
 * Bugs to inject into elections, to test whether the simulation finds them; see
 * `planted-bugs.test.ts`.
 */
export type Sabotage = {
  /** Replaces the configuration that servers use. */
  readonly config?: (config: QuorumConfig) => QuorumConfig;
  /** Wraps the network of a server. */
  readonly network?: (network: Network, service: () => ElectionService) => Network;
  readonly clock?: (clock: Clock) => Clock;
  /** Replaces the history that a server reports. */
  readonly lie?: (history: History, id: ServerId) => History;
  readonly finalizeWaitMs?: number;
};
