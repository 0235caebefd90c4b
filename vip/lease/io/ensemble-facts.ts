import { endpointToString, parseConnectString } from '../../../client/connect-string.ts';
import type { ClientOptions } from '../../../client/index.ts';
import { connect } from '../../../client/io/connect.ts';
import type { EnsembleFacts } from '../outages.ts';

const CONNECT_TIMEOUT_MS = 10_000;
/** A new session is a write. Each attempt that ends too early costs a slow disk more of them. */
const HANDSHAKE_TIMEOUT_MS = 3000;

/** Session timeouts to request: the servers grant the nearest one within their limits. */
const SHORT_SESSION_MS = 2000;
const LONG_SESSION_MS = 0x7fff_ffff;

/**
 * Reads what an ensemble says about itself, by operations that every ZooKeeper server has.
 *
 * @throws ZkError if no server replies
 */
export async function readEnsembleFacts(
  servers: string,
  access: Pick<ClientOptions, 'sasl' | 'tls'>,
): Promise<EnsembleFacts> {
  const { endpoints } = parseConnectString(servers);
  const ensemble = endpoints.map(endpointToString).join();
  const [short, long] = await Promise.all([
    ask({ servers: ensemble, ...access }, SHORT_SESSION_MS),
    ask({ servers: ensemble, ...access }, LONG_SESSION_MS),
  ]);
  // By default, sessions last for 2 to 20 ticks. With other limits, nothing is known.
  const tickMs = long.sessionTimeoutMs / 20;
  const expectedMs = Math.min(Math.max(SHORT_SESSION_MS, 2 * tickMs), 20 * tickMs);
  return {
    voterCount: long.voterCount ?? endpoints.length,
    tickMs: short.sessionTimeoutMs === expectedMs ? tickMs : null,
  };
}

async function ask(
  target: Pick<ClientOptions, 'servers' | 'tls' | 'sasl'>,
  sessionTimeoutMs: number,
): Promise<{ readonly sessionTimeoutMs: number; readonly voterCount: number | null }> {
  const client = await connect({
    ...target,
    sessionTimeoutMs,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS,
    requestTimeoutMs: CONNECT_TIMEOUT_MS,
  });
  try {
    const { data } = await client.getData('/zookeeper/config');
    const members = Buffer.from(data ?? []).toString();
    const voters = members.match(/^server\.\d+=(?!.*:observer\b).*$/gm);
    return { sessionTimeoutMs: client.sessionTimeoutMs, voterCount: voters?.length ?? null };
  } finally {
    await client.close();
  }
}
