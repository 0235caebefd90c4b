/** Status of a serving server, for tests of four-letter words and commands. */
import type { Int64 } from 'jute-ts';
import { INT64_MINUS_ONE, int64FromHex, int64FromNumber } from '../../../../../protocol/int64.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { ServerStats } from '../../../../../server/metrics/server-stats.ts';
import type {
  ConnectionSessionStatus,
  ConnectionStatus,
  ServingStatus,
} from '../../../../../server/server-status.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';

export function id(hex: string): Int64 {
  return int64FromHex(hex)!;
}

export const A: Int64 = id('1000019a4b80000');
export const B: Int64 = id('1000019a4b80001');
export const APACHE_VERSION: string =
  '3.9.5-293c895a8d966a3ecb92872be4a1daf87d725da2, built on 2026-02-11 20:18 UTC';

export function connection(
  remotePort: number,
  [packetsReceived, packetsSent]: readonly [number, number],
  session: ConnectionStatus['session'] = null,
): ConnectionStatus {
  return {
    remoteAddress: '127.0.0.1',
    isSecure: false,
    remotePort,
    interestOps: session === null ? 0 : 1,
    outstandingRequestCount: 0,
    packetsReceived,
    packetsSent,
    session,
  };
}

export const CONNECTION_A: ConnectionStatus = connection(44294, [312, 313], {
  id: A,
  timeoutMs: 10_000,
  lastOperation: 'GETD',
  establishedAtMs: 1795343513333,
  lastCxid: 0x137,
  lastZxid: id('134'),
  lastResponseAtMs: 1685465.9,
  lastLatencyMs: 0.4,
  minLatencyMs: 0.1,
  avgLatencyMs: 1.6,
  maxLatencyMs: 16.2,
});
export const CONNECTION_B: ConnectionStatus = connection(44306, [5, 6], {
  id: B,
  timeoutMs: 6000,
  lastOperation: 'GETC',
  establishedAtMs: 1795343513359,
  lastCxid: 4,
  lastZxid: id('8'),
  lastResponseAtMs: 1684540,
  lastLatencyMs: 4,
  minLatencyMs: 0,
  avgLatencyMs: 1,
  maxLatencyMs: 4,
});
export const NOTHING_ANSWERED: Omit<
  ConnectionSessionStatus,
  'id' | 'timeoutMs' | 'establishedAtMs'
> = {
  lastOperation: 'NA',
  lastCxid: null,
  lastZxid: INT64_MINUS_ONE,
  lastResponseAtMs: 0,
  lastLatencyMs: 0,
  minLatencyMs: 0,
  avgLatencyMs: 0,
  maxLatencyMs: 0,
};

/** Those of a fresh standalone server. */
const { metrics } = (await InProcessServer.start()).peer;

/** Returns the status of the server at the time of the recordings, with the changes of a test. */
export function serving(changes: Partial<ServingStatus> = {}): ServingStatus {
  return {
    serving: true,
    environment: [],
    traceMask: int64FromNumber(306),
    version: APACHE_VERSION,
    mode: 'standalone',
    isDraining: false,
    refusalCauses: [],
    restoreWaitSeconds: 0,
    unappliedConfig: null,
    stall: null,
    stats: new ServerStats(new ServerMetrics()),
    metrics,
    connections: [CONNECTION_B, CONNECTION_A],
    outstandingRequestCount: 0,
    lastProcessedZxid: id('134'),
    nodeCount: 10,
    member: null,
    quorum: null,
    uptimeMs: 0,
    lastSnapshot: null,
    conf: {
      clientPort: 2181,
      secureClientPort: null,
      dataDir: '/var/lib/zookeeper',
      dataDirBytes: 67109358,
      dataLogDir: '/var/lib/zookeeper',
      dataLogDirBytes: 67109358,
      tickTimeMs: 2000,
      maxClientCnxns: 60,
      minSessionTimeoutMs: 4000,
      maxSessionTimeoutMs: 40_000,
      listenBacklog: null,
      serverId: 0,
      ensemble: null,
    },
    watches: {
      connectionCount: 2,
      pathCount: 3,
      totalCount: 3,
      bySession: [
        { session: B, paths: ['/app/none'] },
        { session: A, paths: ['/app', '/app/one'] },
      ],
      byPath: [
        { path: '/app/none', sessions: [B] },
        { path: '/app', sessions: [A] },
        { path: '/app/one', sessions: [A] },
      ],
    },
    localSessionExpiry: null,
    globalSessions: [],
    sessionExpiry: [
      { monotonicMs: 0, expiresAtMs: Date.UTC(2026, 10, 22, 10, 32, 0), members: [B] },
      { monotonicMs: 0, expiresAtMs: Date.UTC(2026, 10, 22, 10, 32, 4), members: [A] },
    ],
    ephemerals: [
      { session: B, paths: ['/app/beph'] },
      { session: A, paths: ['/app/eph2', '/app/eph'] },
    ],
    connectionExpiry: [
      {
        monotonicMs: 0,
        expiresAtMs: Date.UTC(2026, 10, 22, 10, 32, 8),
        members: [CONNECTION_B, connection(44406, [1, 0]), CONNECTION_A],
      },
    ],
    digests: [
      { zxid: id('80'), digest: int64FromNumber(13444267674) },
      { zxid: id('100'), digest: int64FromNumber(13645925621) },
    ],
    ...changes,
  };
}
