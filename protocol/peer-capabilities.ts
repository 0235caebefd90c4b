/**
 * What Okapi's servers announce to each other beyond Apache's protocol, as the bits of an int.
 * Apache's servers send none. A released bit keeps its meaning.
 */

import type { KeeperCapabilities, KeeperSupport } from './keeper.ts';

/** The bits of a learner, in ACKEPOCH. */
export const LEARNER_BITS = {
  /**
   * It has exactly the txns up to the zxid after TRUNC, or asks for a snapshot if it can't.
   * Apache's servers can't.
   */
  truncatesExactly: 1,
  // 2 is sent by servers that know the silence limit, but keep no leases. It is ignored.
  /** It knows the packets with which a leader hands over to another server. */
  knowsHandOver: 4,
  /** It votes without data, and `lastZxid` is only what it has acknowledged. */
  isWitness: 8,
  /**
   * It acknowledges a history only when that is on its disk. Followers always do; of the observers,
   * those of Okapi that write a log.
   */
  storesHistory: 16,
  /** It knows the packet PROFILE. */
  knowsProfiles: 32,
  /**
   * It leaves a silent leader after the time that the PINGs announce, and no client of it is told
   * that a session is alive when the next leader may have expired the session.
   */
  knowsSilenceLimit: 128,
  /** It knows the packet PROGRESS. */
  knowsProgress: 256,
  /** Clients with pending requests may wait on it, whose outcome its history must show. */
  retainsClients: 2048,
  /** It knows the packet SECRETS, and can check the session passwords that derive from its keys. */
  knowsSecrets: 4096,
  /** It knows the packets COMMITTED and DURABLE. */
  knowsWatermarks: 8192,
  /** It knows the packet CONTENDED. */
  knowsContention: 16_384,
} as const;

/** The bits of a leader, in UPTODATE and CAPABILITIES. */
export const LEADER_BITS = {
  /** It executes the writes that raise versions and counters. */
  canRaise: 1,
  /**
   * It commits a fence for each session that is resumed, and settles the earlier requests of a
   * learner with `retainsClients` before UPTODATE.
   */
  fencesSessions: 2,
  /** It knows the packet CONTENDED. */
  knowsContention: 4,
} as const;

/** The bits of each KeeperSupport. They are the same for a learner and a leader. */
const KEEPER_BITS = {
  keeper: { has: 512, announces: 1024 },
  largeMultis: { has: 65_536, announces: 131_072 },
} as const;

/** A flag for each bit of a table, and the support of ClickHouse Keeper's requests. */
export type Capabilities<Bits> = KeeperCapabilities & { readonly [Name in keyof Bits]: boolean };

/** A learner reports the support of Keeper's requests as of its last leader. */
export type LearnerCapabilities = Capabilities<typeof LEARNER_BITS>;
export type LeaderCapabilities = Capabilities<typeof LEADER_BITS>;

type BitTable = Readonly<Record<string, number>>;

/** Returns the int for capabilities. */
export function toCapabilityBits<Bits extends BitTable>(
  table: Bits,
  capabilities: Capabilities<Bits>,
): number {
  let bits = 0;
  for (const [name, bit] of Object.entries(table)) if (capabilities[name]) bits |= bit;
  for (const [name, { has, announces }] of Object.entries(KEEPER_BITS)) {
    const support = capabilities[name as keyof KeeperCapabilities];
    if (support !== 'none') bits |= has;
    if (support === 'announced') bits |= announces;
  }
  return bits;
}

/** Returns the capabilities in an int. Unknown bits are ignored. */
export function fromCapabilityBits<Bits extends BitTable>(
  table: Bits,
  bits: number,
): Capabilities<Bits> {
  const capabilities: Record<string, boolean | KeeperSupport> = {};
  for (const [name, bit] of Object.entries(table)) capabilities[name] = (bits & bit) !== 0;
  for (const [name, { has, announces }] of Object.entries(KEEPER_BITS)) {
    if ((bits & has) === 0) capabilities[name] = 'none';
    else capabilities[name] = (bits & announces) === 0 ? 'withheld' : 'announced';
  }
  return capabilities as Capabilities<Bits>;
}
