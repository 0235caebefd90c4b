import type { Int64 } from 'jute-ts';
import { escapeUnprintable } from '../../../lib/client-text.ts';
import { compareInt64, INT64_ZERO, int64ToHex } from '../../../protocol/int64.ts';
import type { ConnectionStatus, ExpiryBucket, ServingStatus } from '../../server-status.ts';
import { javaDate, javaSocketAddress } from './java-format.ts';

/** Renders `dump`: sessions by expiry, ephemeral nodes by session, connections by expiry. */
export function dumpWord(status: ServingStatus): string {
  return (
    `SessionTracker dump:\n${sessions(status)}` +
    `ephemeral nodes dump:\n${ephemerals(status.ephemerals)}` +
    `Connections dump:\nConnections ${sets(status.connectionExpiry, connection)}`
  );
}

/** A learner does not expire the sessions of the ensemble, and only lists them. */
function sessions({ sessionExpiry, localSessionExpiry, globalSessions }: ServingStatus): string {
  const local = localSessionExpiry === null ? '' : `Local Session ${sets(localSessionExpiry, hex)}`;
  if (sessionExpiry !== null) {
    const name = localSessionExpiry === null ? 'Session' : 'Global Session';
    return `${local}${name} ${sets(sessionExpiry, hex)}`;
  }
  const known = [...globalSessions].sort((a, b) => compareInt64(a.id, b.id));
  const lines = known.map(({ id, timeoutMs }) => `${hex(id)}\t${timeoutMs}ms\n`);
  return `${local}Global Sessions(${known.length}):\n${lines.join('')}`;
}

function sets<T>(buckets: readonly ExpiryBucket<T>[], show: (member: T) => string): string {
  const memberCount = buckets.reduce((count, bucket) => count + bucket.members.length, 0);
  const lines = [`Sets (${buckets.length})/(${memberCount}):\n`];
  for (const { expiresAtMs, members } of buckets) {
    lines.push(`${members.length} expire at ${javaDate(expiresAtMs)}:\n`);
    for (const member of members) lines.push(`\t${show(member)}\n`);
  }
  return lines.join('');
}

function ephemerals(owners: ServingStatus['ephemerals']): string {
  let ownerCount = 0;
  const lines: string[] = [];
  for (const { session, paths } of owners) {
    ownerCount += 1;
    lines.push(`${hex(session)}:\n`);
    for (const path of paths) lines.push(`\t${escapeUnprintable(path)}\n`);
  }
  return `Sessions with Ephemerals (${ownerCount}):\n${lines.join('')}`;
}

function connection(status: ConnectionStatus): string {
  const remote = javaSocketAddress(status.remoteAddress, status.remotePort);
  return `ip: ${remote} sessionId: ${hex(status.session?.id ?? INT64_ZERO)}`;
}

function hex(id: Int64): string {
  return `0x${int64ToHex(id)}`;
}
