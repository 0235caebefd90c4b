import { ErrorCode } from '../../protocol/error-code.ts';
import { isRecord } from '../argument-checks.ts';
import type { ClientOptions } from '../client-options.ts';
import { parseConnectString } from '../connect-string.ts';
import { OkapiClient } from '../okapi-client.ts';
import { CONNECT_OPTIONS, MAX_TIMEOUT_MS } from '../option-checks.ts';
import { ZkError } from '../zk-error.ts';
import { nodePorts } from './node-ports.ts';
import { socketsOf } from './tls-sockets.ts';

/** How `connect` opens a session. */
export type ConnectOptions = ClientOptions & {
  /** Time within which a first server must accept the session; default the session timeout. */
  readonly connectTimeoutMs?: number;
  /**
   * Whether to keep trying for that time while nothing listens on any address, as before a start of
   * the ensemble. If false, `connect` fails as soon as every address has been tried once. It keeps
   * trying while servers accept connections but no sessions, as during an election. Default true.
   */
  readonly retry?: boolean;
};

/**
 * Opens a session and resolves with a connected client.
 *
 * @param options the servers as `host:port,host:port/chroot`, or all options
 * @throws TypeError; ConnectStringError; TlsOptionsError; ZkError with CONNECTIONLOSS (no server
 *   accepted the session: `cause` says why), SESSIONEXPIRED (a session to resume has expired)
 */
export function connect(options: string | ConnectOptions): Promise<OkapiClient>;
export async function connect(
  options: string | ConnectOptions,
  second?: unknown,
): Promise<OkapiClient> {
  // Other clients take options there. Ignoring them would connect without TLS or SASL.
  if (isRecord(second) || typeof second === 'function') {
    throw new TypeError(
      'connect: there is no second argument; write await connect({ servers, ...options })',
    );
  }
  const given: ConnectOptions = typeof options === 'string' ? { servers: options } : options;
  CONNECT_OPTIONS(given, 'connect: options');
  const client = openClient(given);
  const timeoutMs = Math.min(given.connectTimeoutMs ?? client.sessionTimeoutMs, MAX_TIMEOUT_MS);
  const { length: serverCount } = parseConnectString(given.servers).endpoints;
  let attemptCount = 0;
  let lastPresentAttempt = 0;
  let timer: NodeJS.Timeout | undefined;
  const failure = new Promise<never>((_resolve, reject) => {
    const fail = (reason: string): void => {
      const path = null;
      const error = new ZkError({ code: ErrorCode.CONNECTIONLOSS, path, operation: 'connect' });
      error.cause = reason;
      reject(error);
    };
    timer = setTimeout(
      () => fail(client.lastFailure ?? `no server replied within ${timeoutMs} ms`),
      timeoutMs,
    );
    client.onConnectFailure((reason, isPresent) => {
      attemptCount += 1;
      if (isPresent) lastPresentAttempt = attemptCount;
      if (given.retry === false && attemptCount - lastPresentAttempt >= serverCount) fail(reason);
    });
  });
  try {
    await Promise.race([client.whenConnected(), failure]);
    return client;
  } catch (error) {
    await client.close();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Opens a session without waiting for it: requests wait until there is a connection.
 *
 * @throws TypeError; ConnectStringError; TlsOptionsError
 */
export function openClient(options: ClientOptions): OkapiClient {
  CONNECT_OPTIONS(options, 'openClient: options');
  const client = new OkapiClient(options, nodePorts(socketsOf(options.tls), options.sasl));
  client.start();
  return client;
}
