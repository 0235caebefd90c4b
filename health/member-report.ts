import type { SettingDifference } from '../config/shared-settings.ts';
import {
  BOOLEAN,
  INTEGER,
  listOf,
  nullable,
  objectOf,
  parseShaped,
  recordOf,
  type Shaped,
  TEXT,
} from '../lib/json-shape.ts';
import type { UnappliedConfig } from '../protocol/word-replies.ts';

const TRUE = (value: unknown): value is true => value === true;

/** A port for clients. The host is null for all addresses of the machine. */
export type ListeningPort = Shaped<typeof LISTENING_PORT>;
export const LISTENING_PORT = objectOf({
  host: nullable(TEXT),
  port: (value): value is number => INTEGER(value) && value > 0 && value <= 65_535,
});

/** The ports for clients of a member; null if it has no such port. */
export type MemberAddress = Shaped<typeof MEMBER_ADDRESS>;
export const MEMBER_ADDRESS = objectOf({
  id: INTEGER,
  plain: nullable(LISTENING_PORT),
  secure: nullable(LISTENING_PORT),
});

export const SETTING_DIFFERENCE = objectOf<SettingDifference>({
  key: TEXT,
  value: TEXT,
  expected: TEXT,
});

export type LearnerReport = Shaped<typeof LEARNER>;
const LEARNER = objectOf(
  {
    id: INTEGER,
    isObserver: BOOLEAN,
    isWitness: BOOLEAN,
    /** Null if it has not sent its profile, as Apache's servers. */
    instance: nullable(TEXT),
    /** Its settings that differ from the leader's. All values are hidden if `settings` is null. */
    differences: listOf(SETTING_DIFFERENCE),
  },
  {
    /** Present if it has reported that its disk is stalled, or was so a moment ago. */
    isStalled: TRUE,
  },
);

/**
 * What a member knows of itself and its ensemble: the reply to `memb`, as JSON. Later releases may
 * add fields, and keep the meaning of these.
 */
export type MemberReport = Shaped<typeof MEMBER_REPORT>;
const MEMBER_REPORT = objectOf(
  {
    id: INTEGER,
    /** Random name of the process; it changes at each start. */
    instance: TEXT,
    /** As `Mode:` of `srvr`, also on a leader without clients; null without a leader. */
    mode: nullable(TEXT),
    /** Null without a leader. */
    leaderId: nullable(INTEGER),
    /** Ids of the epochs in its history; see `formatEpochIds`. */
    epochIds: TEXT,
    /** The committed quorum configuration, as text. */
    members: TEXT,
    witnesses: listOf(INTEGER),
    /** Where members have last said that they accept clients. */
    addresses: listOf(MEMBER_ADDRESS),
    /** Servers that have its history, and receive transactions from it. */
    learners: listOf(LEARNER),
    /** Null if `conf` is not in `4lw.commands.whitelist`. */
    settings: nullable(recordOf(TEXT)),
  },
  {
    /** Why it makes no progress; absent if it does. */
    stall: TEXT,
    /** As in `srvr`, which a leader without clients does not answer; absent if there are none. */
    refusalCauses: listOf(TEXT),
    /** As in `srvr`, which a member without clients does not answer. */
    unappliedConfig: objectOf<UnappliedConfig>({
      isInvalid: BOOLEAN,
      hasUnknownKey: BOOLEAN,
      needsReload: listOf(TEXT),
      needsRestart: listOf(TEXT),
    }),
    /** Present if it has `clickhouse.enabled` and a leader, but announces no feature flags. */
    withholdsKeeperFlags: TRUE,
    /** Why it does not serve, or not with the declared members, with a remedy. */
    waitsFor: TEXT,
    /** The kind of the reason for which it does not serve, as docs/troubleshooting.md lists it. */
    reason: TEXT,
    /** The repairs of its data in the last 24 hours, the oldest first; absent if there are none. */
    repairs: listOf(objectOf({ atMs: INTEGER, problem: TEXT })),
    /** Present if its zoo.cfg has the plaintext address for clients without its server line. */
    hasClientPortKey: TRUE,
    /** Present with `declaredSize`. */
    declared: objectOf({
      /** Null if it cannot be read. */
      size: nullable(INTEGER),
      /** If false, `members` has the servers that are expected, and no committed configuration. */
      knowsMembers: BOOLEAN,
    }),
  },
);

/** Parses the reply to `memb`. Returns null if it is no report, as that of any other server. */
export function parseMemberReport(text: string): MemberReport | null {
  return parseShaped(text, MEMBER_REPORT);
}

/** Returns a port for clients; null if the number says that the server has none. */
export function listeningPort(host: string | null, port: number | null): ListeningPort | null {
  return port === null || port <= 0 ? null : { host, port };
}

/** What `/settings` tells an administrator. The words tell it only if the whitelist has `conf`. */
export type MemberSettings = Shaped<typeof MEMBER_SETTINGS>;
const MEMBER_SETTINGS = objectOf({ dataDir: TEXT, settings: recordOf(TEXT) });

/** Parses a reply of `/settings`; null if it is a refusal, or the server is of 0.5.0. */
export function parseMemberSettings(text: string): MemberSettings | null {
  return parseShaped(text, MEMBER_SETTINGS);
}
