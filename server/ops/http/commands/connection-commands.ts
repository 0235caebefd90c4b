/** The replies about the connections of clients. */
import { INT64_MINUS_ONE, INT64_ZERO } from '../../../../protocol/int64.ts';
import type {
  ConnectionSessionStatus,
  ConnectionStatus,
  ServingStatus,
} from '../../../server-status.ts';
import { javaSocketAddress } from '../../admin/java-format.ts';
import { JsonNumber, type JsonObject } from './json-text.ts';

export function consFields({ connections }: ServingStatus): JsonObject {
  // To spread both takes V8 in Node.js 20 many times as long.
  return connectionLists(connections, (connection) =>
    Object.assign(connectionFields(connection), sessionFields(connection.session ?? NO_SESSION)),
  );
}

/** Returns a list of the connections in plain text, and one of those with TLS. */
export function connectionLists(
  connections: readonly ConnectionStatus[],
  fieldsOf: (connection: ConnectionStatus) => JsonObject,
): JsonObject {
  return {
    connections: connections.filter(({ isSecure }) => !isSecure).map(fieldsOf),
    secure_connections: connections.filter(({ isSecure }) => isSecure).map(fieldsOf),
  };
}

/** Returns the fields of a connection in `stats`. */
export function connectionFields(connection: ConnectionStatus): JsonObject {
  const { remoteAddress, remotePort } = connection;
  return {
    remote_socket_address: javaSocketAddress(remoteAddress, remotePort).slice(1),
    interest_ops: connection.interestOps,
    outstanding_requests: connection.outstandingRequestCount,
    packets_received: connection.packetsReceived,
    packets_sent: connection.packetsSent,
  };
}

function sessionFields(session: ConnectionSessionStatus): JsonObject {
  return {
    session_id: JsonNumber.long(session.id),
    last_operation: session.lastOperation,
    established: Math.floor(session.establishedAtMs),
    session_timeout: session.timeoutMs,
    last_cxid: session.lastCxid ?? -1,
    last_zxid: JsonNumber.long(session.lastZxid),
    last_response_time: Math.floor(session.lastResponseAtMs),
    last_latency: Math.floor(session.lastLatencyMs),
    min_latency: Math.floor(session.minLatencyMs),
    avg_latency: Math.floor(session.avgLatencyMs),
    max_latency: Math.floor(session.maxLatencyMs),
  };
}

/** Stands for the session of a connection that has none. */
const NO_SESSION: ConnectionSessionStatus = {
  id: INT64_ZERO,
  timeoutMs: 0,
  lastOperation: 'NA',
  establishedAtMs: 0,
  lastCxid: null,
  lastZxid: INT64_MINUS_ONE,
  lastResponseAtMs: 0,
  lastLatencyMs: 0,
  minLatencyMs: 0,
  avgLatencyMs: 0,
  maxLatencyMs: 0,
};
