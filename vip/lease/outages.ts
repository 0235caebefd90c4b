import { guardMs, openForMs, priorityDelayMs, renewalIntervalMs } from './lease-timing.ts';

/** What an ensemble says about itself. */
export type EnsembleFacts = {
  readonly voterCount: number;
  /** `tickTime`; null if it is unknown. */
  readonly tickMs: number | null;
};

/** Longest outage of the addresses after each kind of failure, in ms. */
export type Outages = {
  /** The holder gets SIGTERM, or the addresses are moved by a command. */
  readonly handOver: number;
  /**
   * The agent of the holder is killed or frozen. The kernel answers until the lease ends. The
   * longest time is rare: the agent ends between a renewal and the order to the fence.
   */
  readonly agent: number;
  /** The machine or the network of the holder fails. */
  readonly machine: number;
  /** The leader of the ensemble vanishes: 0 if the lease lasts longer. */
  readonly leader: number;
  /**
   * The holder and the leader vanish together: a last renewal may be committed only by the next
   * leader, and is then news to the other machines.
   */
  readonly machineAndLeader: number;
};

const DEFAULT_TICK_MS = 2000;
const DEFAULT_SYNC_LIMIT = 5;
/** Time for an election after the followers have noticed that the leader is gone. */
const ELECTION_MS = 1000;

/** Returns the time after which a leader whose machine has vanished is replaced. */
export function leaderChangeMs({ tickMs }: Pick<EnsembleFacts, 'tickMs'>): number {
  return (tickMs ?? DEFAULT_TICK_MS) * DEFAULT_SYNC_LIMIT + ELECTION_MS;
}

/** Time for the writes and orders of a hand-over in a local network, with one repetition. */
const STEPS_MS = 100;

/**
 * Returns the longest outage for each kind of failure, for the log at the start.
 *
 * @param priority of the machine that takes over
 */
export function outagesOf(facts: {
  readonly leaseMs: number;
  readonly priority: number;
  readonly leaderChangeMs: number;
}): Outages {
  const { leaseMs, priority, leaderChangeMs } = facts;
  const delayMs = priorityDelayMs(priority, leaseMs) + STEPS_MS;
  const machine = leaseMs + guardMs(leaseMs) + delayMs;
  // The last renewal may be as old as the interval when the leader vanishes.
  const lastsMs = openForMs(0, leaseMs) - renewalIntervalMs(leaseMs);
  return {
    handOver: delayMs,
    agent: machine - lastsMs,
    machine,
    leader: leaderChangeMs <= lastsMs ? 0 : leaderChangeMs - lastsMs + STEPS_MS,
    machineAndLeader: leaderChangeMs + machine,
  };
}

/**
 * Returns how many servers may still fail before the ensemble stops and every address is released.
 *
 * @param voterCount number of voters
 * @param runningCount number of those that run
 */
export function spareVoterCount(voterCount: number, runningCount: number): number {
  return runningCount - (Math.floor(voterCount / 2) + 1);
}
