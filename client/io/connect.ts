import os from 'node:os';
import { performance } from 'node:perf_hooks';
import { ErrorCode } from '../../protocol/error-code.ts';
import { AbortError } from '../abort-error.ts';
import { isRecord } from '../argument-checks.ts';
import { withCallerStack } from '../caller-stack.ts';
import { type ClientOptions, resolveOptions } from '../client-options.ts';
import { isSrvName, isUnresolved, type Servers, serversAt } from '../connect-string.ts';
import { addCredentials } from '../credentials.ts';
import { isFinal, OkapiClient } from '../okapi-client.ts';
import { CONNECT_OPTIONS, MAX_TIMEOUT_MS } from '../option-checks.ts';
import type { ClientPorts } from '../ports.ts';
import type { SaslOptions } from '../sasl-options.ts';
import { loginHostOf, SaslDialer } from '../session/sasl-dialer.ts';
import { sessionTiming } from '../session/session-timing.ts';
import { isZkError, ZkError } from '../zk-error.ts';
import { nodePorts } from './node-ports.ts';
import { openLogin } from './open-login.ts';
import { clearTimeout, setTimeout } from './real-timers.ts';
import { lookUp } from './resolve.ts';
import type { Sockets } from './sockets.ts';
import { socketsOf } from './tls-sockets.ts';

/** A difference between two clocks that rounding does not explain. */
const JUMP_MS = 50;

const MACHINE_CLOCKS: MachineClocks = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  uptimeMs: () => {
    try {
      return os.uptime() * 1000;
    } catch {
      return Number.NaN;
    }
  },
};

/** Longest wait for a Kerberos ticket in one attempt to connect. */
const MAX_TICKET_TIMEOUT_MS = 5000;

/** How `connect` opens a session. */
export type ConnectOptions<S extends Servers = string> = ClientOptions<S> & {
  /** Time within which a first server must accept the session; default the session timeout. */
  readonly connectTimeoutMs?: number;
  /**
   * Whether to keep trying for that time while nothing listens on any address, as before a start of
   * the ensemble. If false, `connect` fails as soon as every address has been tried once. It keeps
   * trying while servers accept connections but no sessions, as during an election. Default true.
   */
  readonly retry?: boolean;
  /** Gives up connecting with an AbortError. It has no effect on the connected client. */
  readonly signal?: AbortSignal | undefined;
};

/**
 * Opens a session and resolves with a connected client.
 *
 * @param options the servers as `host:port,host:port/chroot` or as an array, or all options
 * @throws TypeError; ConnectStringError; TlsOptionsError; ZkError with CONNECTIONLOSS (no server
 *   accepted the session: `cause` says why), AUTHFAILED (`cause` says why), SESSIONEXPIRED (a
 *   session to resume has expired); AbortError
 */
export function connect(options: Servers | ConnectOptions<Servers>): Promise<OkapiClient>;
export async function connect(
  options: Servers | ConnectOptions<Servers>,
  second?: unknown,
): Promise<OkapiClient> {
  // Other clients take options there. Ignoring them would connect without TLS or SASL.
  if (isRecord(second) || typeof second === 'function') {
    throw new TypeError(
      'connect: there is no second argument; write await connect({ servers, ...options })',
    );
  }
  const given: ConnectOptions<Servers> = isServers(options) ? { servers: options } : options;
  CONNECT_OPTIONS(given, 'connect: options');
  const signal = given.signal ?? undefined;
  if (signal?.aborted === true) {
    const cause: unknown = signal.reason;
    throw new AbortError({ operation: 'connect', path: null, mayHaveBeenExecuted: false, cause });
  }
  // The identities are added below, before a socket can open, so that their replies are awaited.
  const client = startClient({ ...given, auth: undefined });
  const timeoutMs = Math.min(given.connectTimeoutMs ?? client.sessionTimeoutMs, MAX_TIMEOUT_MS);
  let attemptCount = 0;
  let lastPresentAttempt = 0;
  let timer: NodeJS.Timeout | undefined;
  const failure = new Promise<never>((_resolve, reject) => {
    const fail = (reason: string): void => {
      const error = new ZkError({
        code: ErrorCode.CONNECTIONLOSS,
        path: null,
        operation: 'connect',
        reason: `no server has accepted the session (${reason}); check that the servers run at these addresses`,
        mayHaveBeenExecuted: false,
      });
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
      const isRoundOver = attemptCount - lastPresentAttempt >= client.roundLength;
      if (given.retry === false && isRoundOver) fail(reason);
    });
  });
  // A server that closes the connection at the login is present, too.
  const endWatch = client.onState((state) => {
    if (state === 'connected') lastPresentAttempt = attemptCount;
  });
  try {
    const steps = [client.whenConnected({ signal }), addCredentials(client, given.auth)];
    await Promise.race([Promise.all(steps), failure]);
    return client;
  } catch (error) {
    if (isZkError(error, ErrorCode.AUTHFAILED)) error.cause = client.lastFailure;
    await client.close({ signal });
    throw withCallerStack(error);
  } finally {
    clearTimeout(timer);
    endWatch();
  }
}

/**
 * Opens a session without waiting for it: requests wait until there is a connection.
 *
 * @throws TypeError; ConnectStringError; TlsOptionsError
 */
export function openClient(options: ClientOptions<Servers>): OkapiClient {
  CONNECT_OPTIONS(options, 'openClient: options');
  return startClient(options);
}

/** Starts a client whose options are checked. `sockets` replaces its option `tls`. */
export function startClient(
  options: ConnectOptions<Servers>,
  sockets: Sockets = socketsOf(options.tls),
): OkapiClient {
  const plain = nodePorts(sockets);
  const ports = { ...plain, lookUp, clock: { ...plain.clock, monotonicMs: elapsedTime() } };
  const client =
    options.sasl === undefined
      ? new OkapiClient(options, ports)
      : authenticatedClient(options, options.sasl, ports);
  client.start();
  return client;
}

function isServers(value: Servers | ConnectOptions<Servers>): value is Servers {
  return typeof value === 'string' || Array.isArray(value);
}

function authenticatedClient(
  options: ConnectOptions<Servers>,
  sasl: SaslOptions,
  ports: ClientPorts,
): OkapiClient {
  const { endpoints, sessionTimeoutMs } = resolveOptions(options).session;
  const found = new Map<string, readonly string[]>();
  const hosts = (): readonly string[] => {
    const servers = endpoints.flatMap((it) =>
      isUnresolved(it) ? serversAt(it, found.get(it.host) ?? []) : it,
    );
    return [...new Set(servers.map(loginHostOf))];
  };
  // The wait ends before the attempt and `connect` time out, so that the error names the KDC.
  const attemptMs = sessionTiming({
    sessionTimeoutMs,
    hostCount: endpoints.length,
  }).connectTimeoutMs;
  const limitMs = Math.min(attemptMs, options.connectTimeoutMs ?? attemptMs);
  const ticketTimeoutMs = Math.ceil(Math.min(limitMs / 2, MAX_TICKET_TIMEOUT_MS));
  const closed = new AbortController();
  const login = openLogin(sasl, hosts, closed.signal);
  const dialer = new SaslDialer(
    { login, countHosts: () => hosts().length, ticketTimeoutMs },
    ports,
  );
  const client = new OkapiClient(options, {
    ...ports,
    // Without records there is no host to log in at, and the plain dialer reports that.
    dialer: { dial: (to, events) => (isSrvName(to.host) ? ports.dialer : dialer).dial(to, events) },
    lookUp: async (host) => {
      const addresses = await lookUp(host);
      if (addresses !== null) found.set(host, addresses);
      return addresses;
    },
  });
  client.onState((state) => {
    if (isFinal(state) && client.hasEnded) closed.abort();
  });
  return client;
}

/** The clocks of a machine, in ms. */
type MachineClocks = {
  /** Precise, but on Linux it stands still while the machine is suspended. */
  monotonicMs(): number;
  /** Continues during a suspend, but can be set. */
  wallMs(): number;
  /** Continues during a suspend, but is coarse and slow to read. NaN if it cannot be read. */
  uptimeMs(): number;
};

/**
 * Returns a monotonic clock that includes the time for which the machine was suspended. A jump of
 * the wall clock is the hint, and the uptime is the measure, so setting the date has no effect.
 */
export function elapsedTime(clocks: MachineClocks = MACHINE_CLOCKS): () => number {
  const startMs = clocks.monotonicMs();
  const uptimeLeadMs = clocks.uptimeMs() - startMs;
  let wallLeadMs = clocks.wallMs() - startMs;
  let suspendedMs = 0;
  return () => {
    const nowMs = clocks.monotonicMs();
    const jumpMs = clocks.wallMs() - nowMs - wallLeadMs;
    if (Math.abs(jumpMs) > JUMP_MS) {
      wallLeadMs += jumpMs;
      const totalMs = clocks.uptimeMs() - clocks.monotonicMs() - uptimeLeadMs;
      suspendedMs = Math.max(suspendedMs, Number.isNaN(totalMs) ? suspendedMs + jumpMs : totalMs);
    }
    return nowMs + suspendedMs;
  };
}
