import { JuteError, JuteReader } from 'jute-ts';
import { readConnectResponse } from '../../protocol/client-codec.ts';
import { CLIENT_SASL } from '../../protocol/client-sasl.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { FrameReader } from '../../protocol/framing.ts';
import {
  readReplyHeader,
  readSetSASLResponse,
  sizeGetSASLRequest,
  writeGetSASLRequest,
} from '../../protocol/generated/proto.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { LoginError } from '../../security/kerberos/login-error.ts';
import { digestMd5Login } from '../../security/sasl/digest-md5/digest-md5-login.ts';
import type { SaslAttempt, SaslLogin } from '../../security/sasl/mechanism.ts';
import { SaslError } from '../../security/sasl-error.ts';
import { type Endpoint, endpointToString } from '../connect-string.ts';
import type { ClientPorts, Connection, ConnectionEvents, Dialer } from '../ports.ts';
import { encodeFrame } from '../request.ts';
import type { SaslUser } from '../sasl-options.ts';

const MAX_TOKEN_BYTES = 1 << 16;

export type SaslDialerOptions = {
  readonly login: SaslLogin;
  /** Returns the number of distinct hosts among the servers. */
  readonly countHosts: () => number;
  /** Time that an attempt to connect waits for a ticket. */
  readonly ticketTimeoutMs: number;
};

/** Returns `host`, or `host=address`: each address of a name can have a principal of its own. */
export function loginHostOf({ host, address }: Endpoint): string {
  return address === undefined ? host : `${host}=${address}`;
}

/**
 * Returns the login of a user with DIGEST-MD5.
 *
 * @param newNonce returns an unpredictable text, never the same twice
 */
export function passwordLogin({ username, password }: SaslUser, newNonce: () => string): SaslLogin {
  const rejection = 'the server rejected the user or the password';
  return digestMd5Login({ ...CLIENT_SASL, user: username, password, rejection }, newNonce);
}

/**
 * Authenticates each connection by SASL. The session receives the reply to its handshake after
 * that, so that it sends no request without the identity.
 *
 * A rejected password ends the session. A failure of Kerberos ends it only when no server is left
 * to try, and no new ticket can help. Until then, it counts as a failed attempt to connect.
 */
export class SaslDialer implements Dialer {
  readonly #options: SaslDialerOptions;
  readonly #ports: Pick<ClientPorts, 'dialer' | 'clock'>;
  #wasAccepted = false;
  /** Hosts that are out of the question, since the last success. */
  readonly #failedHosts = new Set<string>();
  /** The first ticket that each host has rejected since the last success. */
  readonly #rejectedTickets = new Map<string, object>();

  constructor(options: SaslDialerOptions, ports: Pick<ClientPorts, 'dialer' | 'clock'>) {
    this.#options = options;
    this.#ports = ports;
  }

  dial(endpoint: Endpoint, events: ConnectionEvents): Connection {
    const { login, ticketTimeoutMs } = this.#options;
    const begun = login.begin(loginHostOf(endpoint));
    if (!(begun instanceof Promise)) return this.#connect(endpoint, begun, events);
    let connection: Connection | null = null;
    let isWaiting = true;
    const endWait = (): boolean => {
      const was = isWaiting;
      isWaiting = false;
      timer.cancel();
      return was;
    };
    const what = `${endpointToString(endpoint)}: no Kerberos ticket`;
    const timer = this.#ports.clock.setTimer(ticketTimeoutMs, () => {
      const why = `the KDC has not replied within ${ticketTimeoutMs} ms`;
      if (endWait()) events.onClosed(`${what}: ${why}; check the KDC and krb5.conf`);
    });
    begun.then(
      (attempt) => {
        if (endWait()) connection = this.#connect(endpoint, attempt, events);
      },
      (error: Error) => {
        if (!endWait()) return;
        // An open session survives until the KDC is back, or `kinit` has run again.
        const isAway = error instanceof LoginError && error.code === 'KDC_UNREACHABLE';
        const isFinal = !isAway && !this.#wasAccepted && this.#giveUp(loginHostOf(endpoint));
        events[isFinal ? 'onRejected' : 'onClosed'](`${what}: ${error.message}`);
      },
    );
    return {
      send: (bytes) => connection?.send(bytes),
      close: () => {
        endWait();
        connection?.close();
      },
    };
  }

  #connect(endpoint: Endpoint, attempt: SaslAttempt, events: ConnectionEvents): Connection {
    const exchange = new Exchange(attempt, events, {
      onAccepted: () => {
        this.#wasAccepted = true;
        this.#failedHosts.clear();
        this.#rejectedTickets.clear();
        attempt.accepted();
      },
      onFailed: (why) => {
        const host = loginHostOf(endpoint);
        const { ticket } = attempt;
        if (ticket === null) return events.onRejected(why);
        const first = this.#rejectedTickets.get(host) ?? ticket;
        this.#rejectedTickets.set(host, first);
        const reason = `${endpointToString(endpoint)}: ${why}`;
        // A server that has accepted tickets before may have got a new key.
        const awaitsNewTicket = this.#wasAccepted && ticket === first;
        if (!awaitsNewTicket && this.#giveUp(host)) return events.onRejected(reason);
        connection.close();
        events.onClosed(reason);
      },
    });
    const connection = exchange.start(this.#ports.dialer.dial(endpoint, exchange));
    return connection;
  }

  /** Returns whether all hosts have failed now. */
  #giveUp(host: string): boolean {
    return this.#failedHosts.add(host).size >= this.#options.countHosts();
  }
}

type Outcome = { onAccepted(): void; onFailed(reason: string): void };

/** The events of one connection, which begin with the exchange. */
class Exchange implements ConnectionEvents {
  readonly #attempt: SaslAttempt;
  readonly #outcome: Outcome;
  readonly #events: ConnectionEvents;
  readonly #frames = new FrameReader(MAX_TOKEN_BYTES);
  readonly #reader = new JuteReader();
  #expects: 'session' | 'token' | 'nothing' = 'session';
  /** The reply to the handshake, with its length. */
  #handshake: Buffer = Buffer.alloc(0);
  #connection: Connection | null = null;

  constructor(attempt: SaslAttempt, events: ConnectionEvents, outcome: Outcome) {
    this.#attempt = attempt;
    this.#outcome = outcome;
    this.#events = events;
  }

  /** Sets the connection, which has no event before, and returns it. */
  start(connection: Connection): Connection {
    this.#connection = connection;
    return connection;
  }

  onOpen(): void {
    this.#events.onOpen();
  }

  onData(chunk: Buffer): void {
    if (this.#expects === 'nothing') {
      this.#events.onData(chunk);
      return;
    }
    this.#frames.push(chunk);
    try {
      for (let found = this.#frames.next(); found !== 'more'; found = this.#frames.next()) {
        if (found === 'invalid') throw new SaslError('not a reply');
        if (!this.#onFrame()) return;
      }
    } catch (error) {
      if (!(error instanceof SaslError || error instanceof JuteError)) throw error;
      // The session explains what is wrong with the reply to its handshake.
      if (this.#expects === 'session') this.#deliver(chunk);
      else this.#reject(error.message);
    }
  }

  onRejected(reason: string): void {
    this.#events.onRejected(reason);
  }

  onClosed(reason: string): void {
    this.#events.onClosed(reason);
  }

  #reject(reason: string): void {
    this.#expects = 'nothing';
    this.#outcome.onFailed(reason);
  }

  /** Handles a frame. Returns false if the exchange is over. */
  #onFrame(): boolean {
    const { client } = this.#attempt;
    const { buffer, start, end } = this.#frames;
    this.#reader.reset(buffer, start, end);
    if (this.#expects === 'session') {
      this.#handshake = Buffer.from(buffer.subarray(start - 4, end));
      const hasExpired = readConnectResponse(this.#reader).timeOut <= 0;
      if (hasExpired) return this.#deliver();
      this.#expects = 'token';
      this.#sendToken(client.start());
      return true;
    }
    const { err } = readReplyHeader(this.#reader);
    if (err !== ErrorCode.OK) throw new SaslError(this.#attempt.rejected());
    const { token } = readSetSASLResponse(this.#reader);
    if (client.awaitsOutcome) {
      client.finish(token && Buffer.from(token));
      this.#outcome.onAccepted();
      return this.#deliver();
    }
    if (token === null) throw new SaslError('the server has no users for SASL');
    this.#sendToken(client.respond(Buffer.from(token)));
    return true;
  }

  #sendToken(token: Buffer): void {
    const codec = { size: sizeGetSASLRequest, write: writeGetSASLRequest };
    this.#connection?.send(encodeFrame(OpCode.sasl, { token }, codec));
  }

  #deliver(bytes: Buffer = this.#handshake): false {
    this.#expects = 'nothing';
    this.#events.onData(bytes);
    return false;
  }
}
