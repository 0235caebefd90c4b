import type { Int64 } from 'jute-ts';
import { LOADING, MEMBERS, NOT_SERVING } from '../protocol/admin-words.ts';
import { int64FromHex } from '../protocol/int64.ts';
import { parseMemberReport } from './member-report.ts';
import type { NoReply } from './srvr-answer.ts';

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
  /** Whether `okapi drain` has moved its clients to other servers. */
  readonly isDraining: boolean;
  /** Why it makes no progress; absent if it does. */
  readonly stall?: string;
  /** Number of packets that it has received since it took its role, or since `srst`. */
  readonly receivedCount: number | null;
  /** False if `srvr` is not in its `4lw.commands.whitelist`; then all other fields are null. */
  readonly permitsSrvr: boolean;
};

export type MemberAnswer =
  | { readonly kind: 'serves'; readonly facts: MemberFacts }
  /** `why` completes a sentence about the server. */
  | {
      readonly kind: 'unavailable';
      readonly why: string;
      /** Whether the server runs, and will serve when it has a leader and its data. */
      readonly isStarting?: true;
      /** Whether it starts, and loads its data. */
      readonly isLoading?: true;
      /** Whether this machine cannot resolve its name, which says nothing about the server. */
      readonly isUnknownHost?: true;
    };

/** Sends a four-letter word to a server. Never rejects. */
export type Ask = (word: string) => Promise<string | NoReply>;

/** The facts of a server that tells nothing. */
export const NO_FACTS: MemberFacts = {
  role: null,
  zxid: null,
  clientCount: null,
  nodeCount: null,
  latencyMs: null,
  version: null,
  isDraining: false,
  receivedCount: null,
  permitsSrvr: true,
};

/** Finds out what a server does, from `srvr`, which both servers always permit. */
export async function examineMember(ask: Ask): Promise<MemberAnswer> {
  // A server that loses its quorum closes the connections of that moment, this one too.
  const srvr = (await ask('srvr')) || (await ask('srvr'));
  if (typeof srvr !== 'string') {
    const why = reasonOf(srvr);
    return srvr.kind === 'unknownHost'
      ? { kind: 'unavailable', why, isUnknownHost: true }
      : unavailable(why);
  }
  if (srvr.trim() === NOT_SERVING) {
    return { kind: 'unavailable', ...(await whyNotServing(ask)), isStarting: true };
  }
  if (/^Mode: /m.test(srvr)) return { kind: 'serves', facts: factsOfSrvr(srvr) };
  // Other servers that speak the protocol can forbid srvr, which does not mean that they fail.
  if (isRefused(srvr)) return { kind: 'serves', facts: { ...NO_FACTS, permitsSrvr: false } };
  return unavailable(
    srvr === ''
      ? 'closes the connection: it is another kind of server, expects TLS, or requires a certificate'
      : 'is not a ZooKeeper server',
  );
}

/**
 * Asks a member without a leader for its stall, or what it waits for, to complete a sentence about
 * it. Its `srvr` has only Apache's fixed text.
 */
export async function askObstacle(ask: Ask): Promise<string | null> {
  const reply = await ask(MEMBERS);
  const report = typeof reply === 'string' ? parseMemberReport(reply) : null;
  if (report?.stall !== undefined) return `is stalled: ${report.stall}`;
  return report?.waitsFor ? `waits: ${report.waitsFor}` : null;
}

async function whyNotServing(ask: Ask): Promise<{ why: string; isLoading?: true }> {
  // Apache's server has no such word, and closes the connection.
  const loading = await ask(LOADING);
  return typeof loading === 'string' && loading !== '' && !isRefused(loading)
    ? { why: `loads its data: ${loading}`, isLoading: true }
    : { why: 'runs, but has no leader yet' };
}

function unavailable(why: string): MemberAnswer {
  return { kind: 'unavailable', why };
}

function reasonOf(reply: NoReply): string {
  switch (reply.kind) {
    case 'refused':
      return 'nothing listens on this port';
    case 'unknownHost':
      return reply.isUnanswered ? 'DNS does not answer for its name' : 'the host name is unknown';
    case 'timeout':
      return `no reply within ${reply.afterMs / 1000} s`;
    case 'failed':
      return reply.reason;
  }
}

function isRefused(text: string): boolean {
  return text.includes('not in the whitelist');
}

function factsOfSrvr(text: string): MemberFacts {
  const line = (name: string): string | undefined =>
    new RegExp(`^${name}: (.*)$`, 'm').exec(text)?.[1];
  const [min, avg, max] = (line('Latency min/avg/max') ?? '').split('/').map(Number);
  const connectionCount = numberOf(line('Connections'));
  const stall = line('Stalled');
  return {
    ...NO_FACTS,
    ...(stall !== undefined && { stall }),
    role: line('Mode') ?? null,
    zxid: int64FromHex((line('Zxid') ?? '').replace(/^0x/, '')) ?? null,
    // Both servers count the connection that asks.
    clientCount: connectionCount === null ? null : Math.max(0, connectionCount - 1),
    latencyMs: avg === undefined ? null : { min: min!, avg, max: max! },
    nodeCount: numberOf(line('Node count')),
    receivedCount: numberOf(line('Received')),
    isDraining: line('Draining') !== undefined,
    version: versionOf(line('Zookeeper version')),
  };
}

function numberOf(text: string | undefined): number | null {
  return text === undefined || !/^\d+(\.\d+)?$/.test(text) ? null : Number(text);
}

function versionOf(text: string | undefined): string | null {
  const [, zookeeper, okapi] = /^(\d+(?:\.\d+)*)(?:-okapi\.([^,\s]+))?/.exec(text ?? '') ?? [];
  return okapi === undefined ? (zookeeper ?? null) : `okapi ${okapi}`;
}
