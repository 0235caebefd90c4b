/** Settings of one instance: a group of addresses that move together. */
export type LeaseSettings = {
  /**
   * Identity of this machine: the kernel's boot id and the network namespace. It is the same after
   * a restart of the agent and another one after a reboot. Only one agent of a machine may run an
   * instance.
   */
  readonly machine: string;
  /** Display name of this machine, such as its router_id. */
  readonly name: string;
  /**
   * Nodes of the addresses, see `leasePath`. To change them, create a new LeaseAgent: it continues
   * the leases of this machine, as after a restart.
   */
  readonly paths: readonly string[];
  /** Lease time: three times `advert_int`, and at least a second. */
  readonly leaseMs: number;
  /** Whether to ask at once at the start (`state MASTER`). */
  readonly startsAsMaster: boolean;
  /** Whether to leave the addresses to a holder of lower priority (`nopreempt`). */
  readonly nopreempt: boolean;
  /** Time for which a holder of lower priority is tolerated. */
  readonly preemptDelayMs: number;
  /**
   * What a holder does that cannot reach the ensemble: it releases the addresses when its lease
   * ends, or keeps them as long as all `peers` grant them.
   */
  readonly onEnsembleLoss: 'release' | 'askPeers';
  /** This machine, as the other machines name it in `peers`. */
  readonly self: string;
  /** The instance in the messages between machines, if its router id does not identify it. */
  readonly peerName?: string;
  /** All other machines of the instance, as in `unicast_peer`. */
  readonly peers: readonly string[];
};
