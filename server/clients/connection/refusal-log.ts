import type { Log } from '../../../lib/log.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import type { Clock } from '../../ports.ts';
import type { RequestHead } from './request-head.ts';

/** Causes for which a client loses its connection without an explanation, and their remedies. */
export const REFUSALS = {
  longRequest: {
    reason: 'a request is longer than jute.maxbuffer',
    remedy:
      'store less in a znode, divide a multi, or increase jute.maxbuffer of all servers and clients; for ClickHouse, set clickhouse.enabled=true on all members, and check that the feature flags are announced',
  },
  largeRequests: {
    reason: 'the large requests in progress exceed largeRequestMaxBytes',
    remedy: 'send fewer large requests at once, or increase largeRequestMaxBytes',
  },
  stalledRequest: {
    reason: 'it has stalled in a long request while others wait for the memory',
    remedy: 'check the network of the client, and whether its process pauses',
    discardsOutput: true,
  },
  staleRequest: {
    reason: 'a request waited longer than the session timeout',
    remedy: 'reduce the load, or increase request_throttle_max_requests',
  },
  malformedRequest: {
    reason: 'a request is malformed',
    remedy: 'check the client library, and whether several threads write to its connection',
  },
  unexpectedTls: {
    reason: 'the client speaks TLS on a port without TLS',
    remedy: 'connect it to secureClientPort, or set client.portUnification=true',
  },
  wideXids: {
    reason: 'ClickHouse asks for 64-bit xids',
    remedy: 'set clickhouse.enabled=true on this server, or remove use_xid_64 from ClickHouse',
  },
  compression: {
    reason: 'ClickHouse asks for compression, and connects again without it',
    remedy: 'remove use_compression from ClickHouse',
  },
  tracing: {
    reason: 'ClickHouse asks to send trace contexts',
    remedy: 'remove pass_opentelemetry_tracing_context from ClickHouse',
  },
  otherEnsemble: {
    reason: 'the client expects another server',
    remedy: 'correct the addresses of the client, or ensembleAuthName',
  },
  notAuthenticated: {
    reason: 'the client has sent a request before the required authentication',
    remedy: 'give it credentials for one of enforce.auth.schemes',
  },
} as const;

type Refusal = { readonly reason: string | null; readonly remedy?: string };

/** Fields of the line. They must not contain data of znodes, or credentials. */
export type RefusalFacts = RequestHead & Readonly<Record<string, unknown>>;

const INTERVAL_MS = 10_000;
/** Largest number of lines about one cause in an interval. */
const MAX_LINES = 10;

/** @param address of the client, without its port */
export type WarnOfRefusal = (refusal: Refusal, address: string, facts: RefusalFacts) => void;

/**
 * Warns of refusals that only the server can explain. Their clients try again at once, so an
 * interval has one line for each address, operation and path. The next line of the cause has the
 * number of those that were skipped.
 */
export function refusalLog(log: Log, clock: Clock): WarnOfRefusal {
  const limit = new LogRateLimiter({ intervalMs: INTERVAL_MS, maxCount: MAX_LINES });
  return ({ reason, remedy }, address, facts) => {
    const variant = `${address} ${facts.operation} ${facts.path}`;
    const skipped = limit.admit(`${reason}`, clock.monotonicMs(), variant);
    if (skipped === null) return;
    log.warn(
      { ...facts, ...(skipped > 0 && { skipped }) },
      `client disconnected: ${reason}; ${remedy}`,
    );
  };
}
