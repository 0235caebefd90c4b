/** The replies about traffic and metrics. */

import type { BufferStats } from '../../../metrics/buffer-stats.ts';
import type { ShownNames } from '../../../metrics/shown-names.ts';
import type { ServingStatus } from '../../../server-status.ts';
import { connectionFields, connectionLists } from './connection-commands.ts';
import { JsonNumber, type JsonObject, type JsonValue } from './json-text.ts';

export function statFields(status: ServingStatus, shown: ShownNames): JsonObject {
  const connections = shown.clients ? status.connections : [];
  return { ...srvrFields(status), ...connectionLists(connections, connectionFields) };
}

export function srvrFields(status: ServingStatus): JsonObject {
  const { stats, member, conf } = status;
  const clientResponse = bufferFields(stats.clientResponse);
  return {
    version: status.version,
    read_only: status.mode === 'read-only',
    server_stats: {
      packets_sent: stats.packetsSent,
      packets_received: stats.packetsReceived,
      fsync_threshold_exceed_count: stats.slowSyncCount,
      client_response_stats: clientResponse,
      data_dir_size: conf.dataDirBytes,
      log_dir_size: conf.dataLogDirBytes,
      provider_null: false,
      last_processed_zxid: JsonNumber.long(status.lastProcessedZxid),
      outstanding_requests: status.outstandingRequestCount,
      server_state: status.mode,
      avg_latency: JsonNumber.double(stats.latencyMs.average),
      max_latency: Math.floor(stats.latencyMs.max),
      min_latency: Math.floor(stats.latencyMs.min),
      num_alive_client_connections: status.connections.length,
      uptime: Math.floor(status.uptimeMs),
      auth_failed_count: stats.authFailedCount,
      // Apache's names.
      non_mtlsremote_conn_count: stats.nonMtlsRemoteConnectionCount,
      non_mtlslocal_conn_count: stats.nonMtlsLocalConnectionCount,
    },
    client_response: clientResponse,
    ...(member === null || member.proposals === null
      ? {}
      : { proposal_stats: bufferFields(member.proposals) }),
    node_count: status.nodeCount,
  };
}

function bufferFields({ lastBytes, minBytes, maxBytes }: BufferStats): JsonObject {
  return { last_buffer_size: lastBytes, min_buffer_size: minBytes, max_buffer_size: maxBytes };
}

export function monitorFields(status: ServingStatus, names: ShownNames): JsonObject {
  const { version, mode, member, metrics } = status;
  const fields: Record<string, JsonValue> = { version, server_state: mode };
  if (member !== null) {
    fields['peer_state'] = member.peerState;
    if (member.observerMasterId !== null) fields['observer_master_id'] = member.observerMasterId;
  }
  metrics.dump((name, value, kind) => {
    fields[name] = kind === 'double' ? JsonNumber.double(value) : value;
  }, names);
  return fields;
}
