import type { Int64 } from 'jute-ts';
import { NOT_SERVING } from './admin-words.ts';
import { int64FromHex } from './int64.ts';

export type SrvrReply =
  | { readonly kind: 'serving'; readonly facts: MemberFacts }
  | { readonly kind: 'notServing' }
  | { readonly kind: 'notWhitelisted' }
  /** The server has closed the connection without a reply. */
  | { readonly kind: 'closed' }
  | { readonly kind: 'unrecognized'; readonly firstLine: string };

/** What a serving member reports. A field is null if the member does not tell it. */
export type MemberFacts = {
  /** `leader`, `follower`, `observer`, `witness`, `standalone` or `read-only`. */
  readonly role: string | null;
  readonly zxid: Int64 | null;
  /** Connections of clients, without that of the question. */
  readonly clientCount: number | null;
  readonly nodeCount: number | null;
  readonly latencyMs: { readonly min: number; readonly avg: number; readonly max: number } | null;
  /** Version of ZooKeeper, as in `3.9.5`, or that of Okapi, as in `okapi 0.1.0`. */
  readonly version: string | null;
  readonly isOkapi: boolean | null;
  /** Whether `okapi drain` has moved its clients to other servers. */
  readonly isDraining: boolean;
  /** Time for which it still opens no session after a restore; absent if it does. */
  readonly restoreWaitSeconds?: number;
  /** Keys of `CAUSES` in health/refusals.ts, or of a later release; absent if it has none. */
  readonly refusalCauses?: readonly string[];
  /** Absent if it runs what its configuration files say. */
  readonly unappliedConfig?: UnappliedConfig;
  /** Why it makes no progress; absent if it does. */
  readonly stall?: string;
  /** Number of packets that it has received since it took its role, or since `srst`. */
  readonly receivedCount: number | null;
  /** False if `srvr` is not in its `4lw.commands.whitelist`; then all other fields are null. */
  readonly permitsSrvr: boolean;
};

/** How the configuration files of a server differ from what it runs. It never has a value. */
export type UnappliedConfig = {
  /** If true, nothing else is known. */
  readonly isInvalid: boolean;
  /** Whether they have gained an unknown key since the start, which may be a misspelled one. */
  readonly hasUnknownKey: boolean;
  /** The keys that a reload would change, and those that only a restart would. */
  readonly needsReload: readonly string[];
  readonly needsRestart: readonly string[];
};

/** The facts of a server that tells nothing. */
export const NO_FACTS: MemberFacts = {
  role: null,
  zxid: null,
  clientCount: null,
  nodeCount: null,
  latencyMs: null,
  version: null,
  isOkapi: null,
  isDraining: false,
  receivedCount: null,
  permitsSrvr: true,
};

/**
 * Begins the text of a stall that only a separate `dataDir` has. It is part of the wire format: the
 * replies to `srvr` and `memb` have no other field for it.
 */
export const LOG_WORKS = 'its transaction log works, but ';

/** Words the wait after a restore. In the reply to `srvr`, callers read its number. */
export function restoreWaitText(seconds: number): string {
  return `no sessions for about ${seconds} s, because a client from before the restore may still trust its lock`;
}

/** Returns the lines of `srvr` about the configuration files. */
export function unappliedLines({
  isInvalid,
  hasUnknownKey,
  needsReload,
  needsRestart,
}: UnappliedConfig): readonly string[] {
  return [
    ...(isInvalid ? ['Configuration: invalid'] : []),
    ...(hasUnknownKey ? ['Configuration: unknown key'] : []),
    ...(needsReload.length > 0 ? [`Needs reload: ${needsReload.join(', ')}`] : []),
    ...(needsRestart.length > 0 ? [`Needs restart: ${needsRestart.join(', ')}`] : []),
  ];
}

/** Parses the reply to `srvr`, of Okapi, Apache ZooKeeper or ClickHouse Keeper. */
export function parseSrvr(text: string): SrvrReply {
  if (/^Mode: ./m.test(text)) return { kind: 'serving', facts: parseFacts(text) };
  const [firstLine = ''] = text.trim().split('\n', 1);
  if (firstLine === '') return { kind: 'closed' };
  const refusal = parseRefusal(firstLine);
  return refusal === null ? { kind: 'unrecognized', firstLine } : { kind: refusal };
}

/** Recognizes the two fixed texts of Apache ZooKeeper, which has no codes for them. */
export function parseRefusal(reply: string): 'notServing' | 'notWhitelisted' | null {
  if (reply.startsWith(NOT_SERVING)) return 'notServing';
  return /^\w{4} is not executed/.test(reply) ? 'notWhitelisted' : null;
}

/** Returns whether the transaction log of a member works, from the stall that it reports. */
export function isLogWorking(stall: string): boolean {
  return stall.includes(LOG_WORKS);
}

/** Parses the reply to `zxid`. Returns null if the server does not tell its position. */
export function parsePosition(
  text: string,
): { readonly epoch: number; readonly zxid: Int64 } | null {
  const [, epoch, hex = ''] = /^epoch=(\d+)\nzxid=0x([0-9a-f]+)$/m.exec(text) ?? [];
  const zxid = int64FromHex(hex);
  return zxid === undefined ? null : { epoch: Number(epoch), zxid };
}

function parseFacts(text: string): MemberFacts {
  const line = (name: string): string | undefined =>
    new RegExp(`^${name}: (.*)$`, 'm').exec(text)?.[1];
  const [min, avg, max] = (line('Latency min/avg/max') ?? '').split('/').map(Number);
  const connectionCount = numberOf(line('Connections'));
  const stall = line('Stalled');
  const refusalCauses = line('Refusal causes')?.split(', ');
  const wait = /\d+/.exec(line('Restored') ?? '')?.[0];
  const unappliedConfig = {
    isInvalid: line('Configuration') === 'invalid',
    hasUnknownKey: line('Configuration') === 'unknown key',
    needsReload: line('Needs reload')?.split(', ') ?? [],
    needsRestart: line('Needs restart')?.split(', ') ?? [],
  };
  return {
    ...NO_FACTS,
    ...(unappliedLines(unappliedConfig).length > 0 && { unappliedConfig }),
    ...(stall !== undefined && { stall }),
    ...(refusalCauses && { refusalCauses }),
    ...(wait !== undefined && { restoreWaitSeconds: Number(wait) }),
    role: line('Mode') ?? null,
    zxid: int64FromHex((line('Zxid') ?? '').replace(/^0x/, '')) ?? null,
    // Both servers count the connection that asks.
    clientCount: connectionCount === null ? null : Math.max(0, connectionCount - 1),
    latencyMs: avg === undefined ? null : { min: min!, avg, max: max! },
    nodeCount: numberOf(line('Node count')),
    receivedCount: numberOf(line('Received')),
    isDraining: line('Draining') !== undefined,
    ...versionOf(line('Zookeeper version')),
  };
}

function numberOf(text: string | undefined): number | null {
  return text === undefined || !/^\d+(\.\d+)?$/.test(text) ? null : Number(text);
}

function versionOf(text: string | undefined): Pick<MemberFacts, 'version' | 'isOkapi'> {
  const [, zookeeper, okapi] = /^(\d+(?:\.\d+)*)(?:-okapi\.([^,\s]+))?/.exec(text ?? '') ?? [];
  if (okapi !== undefined) return { version: `okapi ${okapi}`, isOkapi: true };
  return { version: zookeeper ?? null, isOkapi: zookeeper === undefined ? null : false };
}
