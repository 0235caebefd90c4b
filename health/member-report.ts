import type { SettingDifference, SettingValues } from '../config/shared-settings.ts';
import {
  BOOLEAN,
  INTEGER,
  listOf,
  nullable,
  objectOf,
  parseShaped,
  recordOf,
  type Shape,
  TEXT,
} from '../lib/json-shape.ts';

/**
 * What a member knows of itself and its ensemble: the reply to `memb`, as JSON. Later releases may
 * add fields, and keep the meaning of these.
 */
export type MemberReport = {
  readonly id: number;
  /** Random name of the process; it changes at each start. */
  readonly instance: string;
  /** As `Mode:` of `srvr`, also on a leader without clients; null without a leader. */
  readonly mode: string | null;
  /** Null without a leader. */
  readonly leaderId: number | null;
  /** Ids of the epochs in its history; see `formatEpochIds`. */
  readonly epochIds: string;
  /** The committed quorum configuration, as text. */
  readonly members: string;
  readonly witnesses: readonly number[];
  /** Where members have last said that they accept clients. */
  readonly addresses: readonly MemberAddress[];
  /** Servers that have its history, and receive transactions from it. */
  readonly learners: readonly LearnerReport[];
  /** Null if `conf` is not in `4lw.commands.whitelist`. */
  readonly settings: SettingValues | null;
  /** Why it makes no progress; absent if it does. */
  readonly stall?: string;
  /** Present if it has `clickhouse.enabled` and a leader, but announces no feature flags. */
  readonly withholdsKeeperFlags?: true;
  /** Why it does not serve, or not with the declared members, with a remedy. */
  readonly waitsFor?: string;
  /** The kind of the reason for which it does not serve, as docs/troubleshooting.md lists it. */
  readonly reason?: string;
  /** The repairs of its data in the last 24 hours, the oldest first; absent if there are none. */
  readonly repairs?: readonly RepairReport[];
  /** Present if its zoo.cfg has the plaintext address for clients without its server line. */
  readonly hasClientPortKey?: true;
  /** Present with `declaredSize`. */
  readonly declared?: DeclaredReport;
};

export type RepairReport = { readonly atMs: number; readonly problem: string };

export type DeclaredReport = {
  /** Null if it cannot be read. */
  readonly size: number | null;
  /** If false, `members` has the servers that are expected, and no committed configuration. */
  readonly knowsMembers: boolean;
};

/** A port for clients. The host is null for all addresses of the machine. */
export type ListeningPort = { readonly host: string | null; readonly port: number };

/** The ports for clients of a member; null if it has no such port. */
export type MemberAddress = {
  readonly id: number;
  readonly plain: ListeningPort | null;
  readonly secure: ListeningPort | null;
};

export type LearnerReport = {
  readonly id: number;
  readonly isObserver: boolean;
  readonly isWitness: boolean;
  /** Null if it has not sent its profile, as Apache's servers. */
  readonly instance: string | null;
  /** Its settings that differ from the leader's. All values are hidden if `settings` is null. */
  readonly differences: readonly SettingDifference[];
  /** Present if it has reported that its disk is stalled, or was so a moment ago. */
  readonly isStalled?: true;
};

export const LISTENING_PORT: Shape<ListeningPort> = objectOf<ListeningPort>({
  host: nullable(TEXT),
  port: (value): value is number => INTEGER(value) && value > 0 && value <= 65_535,
});

export const MEMBER_ADDRESS: Shape<MemberAddress> = objectOf<MemberAddress>({
  id: INTEGER,
  plain: nullable(LISTENING_PORT),
  secure: nullable(LISTENING_PORT),
});

export const SETTING_DIFFERENCE: Shape<SettingDifference> = objectOf<SettingDifference>({
  key: TEXT,
  value: TEXT,
  expected: TEXT,
});

const REMARK = (value: unknown): value is string | undefined => value === undefined || TEXT(value);
const FLAG = (value: unknown): value is true | undefined => value === undefined || value === true;

const DECLARED = objectOf<DeclaredReport>({
  size: nullable(INTEGER),
  knowsMembers: BOOLEAN,
});

const REPAIRS = listOf(objectOf<RepairReport>({ atMs: INTEGER, problem: TEXT }));

const MEMBER_REPORT = objectOf<MemberReport>({
  id: INTEGER,
  instance: TEXT,
  mode: nullable(TEXT),
  leaderId: nullable(INTEGER),
  epochIds: TEXT,
  members: TEXT,
  witnesses: listOf(INTEGER),
  addresses: listOf(MEMBER_ADDRESS),
  learners: listOf(
    objectOf<LearnerReport>({
      id: INTEGER,
      isObserver: BOOLEAN,
      isWitness: BOOLEAN,
      instance: nullable(TEXT),
      differences: listOf(SETTING_DIFFERENCE),
      isStalled: FLAG,
    }),
  ),
  settings: nullable(recordOf(TEXT)),
  stall: REMARK,
  waitsFor: REMARK,
  reason: REMARK,
  repairs: (value) => value === undefined || REPAIRS(value),
  withholdsKeeperFlags: FLAG,
  hasClientPortKey: FLAG,
  declared: (value): value is DeclaredReport | undefined => value === undefined || DECLARED(value),
});

/** Parses the reply to `memb`. Returns null if it is no report, as that of any other server. */
export function parseMemberReport(text: string): MemberReport | null {
  return parseShaped(text, MEMBER_REPORT);
}

/** Returns a port for clients; null if the number says that the server has none. */
export function listeningPort(host: string | null, port: number | null): ListeningPort | null {
  return port === null || port <= 0 ? null : { host, port };
}

/** What `/settings` tells an administrator. The words tell it only if the whitelist has `conf`. */
export type MemberSettings = { readonly dataDir: string; readonly settings: SettingValues };

/** Parses a reply of `/settings`; null if it is a refusal, or the server is of 0.5.0. */
export function parseMemberSettings(text: string): MemberSettings | null {
  return parseShaped(text, objectOf<MemberSettings>({ dataDir: TEXT, settings: recordOf(TEXT) }));
}
