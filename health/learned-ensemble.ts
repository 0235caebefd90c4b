import type { SettingDifference } from '../config/shared-settings.ts';
import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import type { ServerId } from '../election/membership/server-id.ts';
import type { ServerLine } from '../election/membership/server-line.ts';
import { type Address, addressText } from './address.ts';
import type { ProbeResult } from './probe-result.ts';

/** What a command knows of an ensemble before it asks. */
export type EnsembleHints = {
  /** Addresses that the operator has named. */
  readonly named: readonly Address[];
  /** Members by a file, or by a session. Servers without any of these lines are not counted. */
  readonly config?: QuorumConfig;
  /** With `declaredSize`, all servers that can be members. `config` can then be outdated. */
  readonly possible?: QuorumConfig;
  /** Whether `config` is the one in force. Otherwise that of the leader replaces it. */
  readonly isCommitted?: boolean;
  /** The server whose configuration was read, and where it accepts clients. */
  readonly own?: { readonly id: ServerId; readonly address: Address };
  /** Id of that server if the members that are stored with its data do not include it. */
  readonly unlistedId?: ServerId;
  /** Client port to try for servers whose line has none. */
  readonly usualPort?: number;
  /**
   * Whether a server asks. It guesses no address, and its ports choose TLS for each member, so a
   * port for TLS is used only if there is no other.
   */
  readonly isOfServer?: boolean;
  /** Ids of witnesses, by the configuration. */
  readonly witnesses?: ReadonlySet<ServerId>;
  /** A server that is to join, or has been removed. */
  readonly guest?: ServerLine;
};

/** A server with a proven id, or a line of the configuration, and what is known about it. */
export type KnownServer = {
  readonly id: ServerId;
  /** Null if it was only found at a named address. */
  readonly line: ServerLine | null;
  /**
   * `serves`: it leads, or follows the leader. `missing`: it does not, or fails at its address.
   * `unknown`: there is proof of neither.
   */
  readonly state: 'serves' | 'missing' | 'unknown';
  /** Present if it is `missing` because its disk or its quorum makes no progress. */
  readonly isStalled?: true;
  /** Whether it is stalled, but in the quorum, and its log is not known to be affected. */
  readonly mayStillLog?: boolean;
  /** As `Mode:` of `srvr`; null if it does not serve. */
  readonly role: string | null;
  /** Whether another server says that a server with this id leads or follows. */
  readonly isAttested: boolean;
  /** Its address for clients: proven if there is a `probeResult`, otherwise only for messages. */
  readonly address: Address | null;
  /** Its own answer; null if no answer has proven its id and its ensemble. */
  readonly probeResult: ProbeResult | null;
  /** The answer at its address if that is not its own: a failure, or that of another server. */
  readonly instead: ProbeResult | null;
  /** Completes a sentence about the server; null if it serves, and has answered. */
  readonly problem: string | null;
};

/** A named address at which no server of the ensemble is proven, or one that is named twice. */
export type OtherAddress = {
  readonly probeResult: ProbeResult;
  readonly kind: 'unavailable' | 'unproven' | 'foreign' | 'duplicate';
  readonly problem: string;
};

/** A setting of a server that differs from that of `reference`, usually the leader. */
export type ServerDifference = SettingDifference & {
  readonly id: ServerId;
  readonly reference: ServerId;
};

/** An ensemble, as its servers prove it at one moment. */
export type LearnedEnsemble = {
  /** Null if no server reports its members, and no file does. */
  readonly config: QuorumConfig | null;
  /** One for each line of `config`, by ascending id. */
  readonly members: readonly KnownServer[];
  /** Servers that the hints name, and that are not in `config`. */
  readonly guests: readonly KnownServer[];
  readonly others: readonly OtherAddress[];
  /** All answers that prove this ensemble, also those of servers that are not looked for. */
  readonly answers: readonly ProbeResult[];
  /** The leader's answer; null if it has not answered. */
  readonly leader: ProbeResult | null;
  /** Voters without data. */
  readonly witnesses: ReadonlySet<ServerId>;
  readonly differences: readonly ServerDifference[];
};

/** Returns the address of a server, or `server.N` if that is unknown. */
export function nameOf({ id, address }: KnownServer): string {
  return address === null ? `server.${id}` : addressText(address);
}

/** Returns the ids of the members that lead, or follow the leader. */
export function servingIdsOf({ members }: LearnedEnsemble): ReadonlySet<ServerId> {
  return new Set(members.filter(({ state }) => state === 'serves').map(({ id }) => id));
}

/** Returns a member or a guest; undefined if there is none with this id. */
export function serverOf(ensemble: LearnedEnsemble, id: number): KnownServer | undefined {
  return [...ensemble.members, ...ensemble.guests].find((it) => it.id === id);
}

/** Returns whether a member that has `clickhouse.enabled` gives ClickHouse no feature flags. */
export function withholdsKeeperFlags({ members }: Pick<LearnedEnsemble, 'members'>): boolean {
  return members.some(({ probeResult }) => probeResult?.report?.withholdsKeeperFlags === true);
}
