/**
 * The two sides of one exchange of a SASL mechanism (RFC 4422). Both are synchronous and do no I/O;
 * the client port and the ports between servers carry their tokens.
 */

/** What an exchange has proved about a client. */
export type SaslIdentity = {
  /** The authenticated name: a user of DIGEST-MD5, or a Kerberos principal with its realm. */
  readonly name: string;
};

/** The server's side of one exchange. */
export interface SaslServer {
  /** Null before the end of the exchange, and after a failure. */
  readonly identity: SaslIdentity | null;

  /**
   * Returns the reply to the client's next token. The last reply of GSSAPI is null, which Java
   * distinguishes from an empty token.
   *
   * @throws SaslError if the authentication has failed; the exchange is then over
   */
  reply(token: Buffer): Buffer | null;
}

/** The client's side of one exchange: `start`, `respond` until `awaitsOutcome`, then `finish`. */
export interface SaslClient {
  /** Whether the client has sent its last token, so that the next reply is for `finish`. */
  readonly awaitsOutcome: boolean;

  /** Returns the first token, which is empty if the server begins. */
  start(): Buffer;

  /**
   * Returns the response to a challenge.
   *
   * @throws SaslError if the challenge is invalid, or not expected
   */
  respond(challenge: Buffer): Buffer;

  /**
   * Checks the reply with which the server reports success.
   *
   * @throws SaslError if it comes too early, or the server has not proved its identity
   */
  finish(token: Buffer | null): void;
}

/** A client's credentials, from which the exchanges of all its connections begin. */
export interface SaslLogin {
  /**
   * Begins an exchange with the server on a host. Returns a promise only if a ticket is missing; it
   * rejects with a LoginError.
   */
  begin(host: string): SaslAttempt | Promise<SaslAttempt>;
}

/** One exchange of a {@link SaslLogin}, which learns its outcome. */
export interface SaslAttempt {
  readonly client: SaslClient;
  /**
   * The ticket that the client presents, which the login replaces if it is rejected. Null with a
   * password.
   */
  readonly ticket: object | null;
  accepted(): void;
  /** Returns what the server has rejected, for a message. */
  rejected(): string;
}
