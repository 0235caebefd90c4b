import type { VirtualAddress } from '../config/model.ts';

/** The network stack of this machine, as far as the agent uses it without `ip` and `nft`. */
export interface Network {
  /**
   * Announces an IPv4 address with `arping`, `count` times, a second apart. Resolves with false if
   * that is impossible.
   *
   * @param signal ends it early
   */
  arping(address: VirtualAddress, count: number, signal: AbortSignal): Promise<boolean>;
  /**
   * Sends an empty datagram to the port `discard`, so that the kernel resolves the receiver.
   * Resolves with the error; null if it was sent. A link-local address needs its `%interface`.
   *
   * @param from an address of this machine; null for any
   */
  sendDatagram(from: string | null, to: string): Promise<string | null>;
  /**
   * Joins a multicast group on an interface, until `signal` aborts. Resolves with the error; null
   * if it has joined.
   */
  joinGroup(group: string, device: string, signal: AbortSignal): Promise<string | null>;
  /** Returns whether an interface forwards IPv6. */
  isRouter(device: string): boolean;
  /** Switches `promote_secondaries` of an interface on. Returns the error; null if it is on. */
  promoteSecondaries(device: string): string | null;
  /** Returns the addresses of an interface with their prefix lengths, as in `10.0.0.5/24`. */
  networksOf(device: string): readonly string[];
  /** Returns the hardware addresses of this machine's interfaces. */
  hardwareAddresses(): readonly string[];
}
