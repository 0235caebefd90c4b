/** The replies about sessions, watches and the tree. */
import type { Int64 } from 'jute-ts';
import { INT64_MINUS_ONE, int64ToHex } from '../../../../protocol/int64.ts';
import { DIGEST_VERSION } from '../../../../storage/txn/txn-codec.ts';
import type { ServingStatus } from '../../../server-status.ts';
import { int64ToDecimal } from '../../admin/java-format.ts';
import { JsonNumber, type JsonObject, type JsonValue } from './json-text.ts';

export function dumpFields(status: ServingStatus): JsonObject {
  return {
    expiry_time_to_session_ids: expiryTimes(status),
    session_id_to_ephemeral_paths: bySession(status.ephemerals),
  };
}

export function hashFields({ digests }: ServingStatus): JsonObject {
  return {
    digests: [...digests].map(({ zxid, digest }) => ({
      zxid: JsonNumber.long(zxid),
      digest: JsonNumber.long(digest),
      digest_version: DIGEST_VERSION,
    })),
  };
}

export function lastSnapshotFields({ lastSnapshot }: ServingStatus): JsonObject {
  return {
    zxid: int64ToHex(lastSnapshot?.zxid ?? INT64_MINUS_ONE),
    timestamp: lastSnapshot === null ? -1 : Math.floor(lastSnapshot.writtenAtMs / 1000),
  };
}

export function wchcFields({ watches }: ServingStatus): JsonObject {
  return { session_id_to_watched_paths: bySession(watches.bySession) };
}

export function wchpFields({ watches }: ServingStatus): JsonObject {
  const entries = [...watches.byPath].map(({ path, sessions }) => [path, ids(sessions)] as const);
  return { path_to_session_ids: new Map(entries) };
}

export function wchsFields({ watches }: ServingStatus): JsonObject {
  const { connectionCount, pathCount, totalCount } = watches;
  return { num_connections: connectionCount, num_paths: pathCount, num_total_watches: totalCount };
}

/**
 * Returns the sessions by the monotonic time at which they expire. A learner returns none, because
 * the leader expires them.
 */
function expiryTimes(status: ServingStatus): ReadonlyMap<string, JsonValue> {
  const { localSessionExpiry, sessionExpiry } = status;
  if (sessionExpiry === null) return new Map();
  const buckets = [...(localSessionExpiry ?? []), ...sessionExpiry];
  const sorted = buckets.sort((a, b) => a.monotonicMs - b.monotonicMs);
  const times = new Map<string, Int64[]>();
  for (const { monotonicMs, members } of sorted) {
    const time = `${Math.floor(monotonicMs)}`;
    times.set(time, [...(times.get(time) ?? []), ...members]);
  }
  return new Map([...times].map(([time, sessions]) => [time, ids(sessions)]));
}

function ids(sessions: Iterable<Int64>): readonly JsonValue[] {
  return [...sessions].map((id) => JsonNumber.long(id));
}

function bySession(
  entries: Iterable<{ readonly session: Int64; readonly paths: Iterable<string> }>,
): ReadonlyMap<string, JsonValue> {
  return new Map([...entries].map(({ session, paths }) => [int64ToDecimal(session), [...paths]]));
}
