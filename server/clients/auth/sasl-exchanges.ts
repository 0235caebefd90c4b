import type { SaslConfig } from '../../../config/config-type.ts';
import type { Passwords } from '../../../config/sasl/reload-passwords.ts';
import { CLIENT_SASL } from '../../../protocol/client-sasl.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import { DigestMd5Server } from '../../../security/sasl/digest-md5/digest-md5-server.ts';
import type { SaslServer } from '../../../security/sasl/mechanism.ts';

/** The credentials of a running server, which follow their files. */
export type SaslCredentials = {
  /** Returns the present passwords of clients and servers. */
  readonly passwords: () => Passwords;
  /** Begins an exchange in which the identity's name is the id; null without Kerberos. */
  readonly newGssapiServer: (() => SaslServer) | null;
};

export type SaslExchangesParts = {
  /** Null if the users of `config` never change. */
  readonly credentials: SaslCredentials | null;
  readonly config: Pick<SaslConfig, 'users' | 'superUsers'>;
  /** Returns an unpredictable text, never the same twice. */
  readonly newNonce: () => string;
};

/** The reply to a token, and what it proves. */
export type SaslReply = {
  /** Null at the end of GSSAPI, and if the server has no SASL. */
  readonly token: Buffer | null;
  /** New identities of the client. */
  readonly ids: readonly Id[];
};

/**
 * Authenticates connections by SASL. No mechanism is negotiated: the server has GSSAPI or
 * DIGEST-MD5. Each connection has one attempt, and retains its identity until it is closed.
 */
export class SaslExchanges {
  readonly #parts: SaslExchangesParts;
  readonly #byConnection: WeakMap<object, SaslServer> = new WeakMap();

  constructor(parts: SaslExchangesParts) {
    this.#parts = parts;
  }

  /**
   * Returns the reply to the next token of a connection.
   *
   * @throws SaslError if the authentication has failed
   */
  reply(connection: object, token: Uint8Array): SaslReply {
    const exchange = this.#byConnection.get(connection) ?? this.#begin();
    // Apache's server without SASL does the same, and clients continue.
    if (exchange === null) return { token: null, ids: [] };
    this.#byConnection.set(connection, exchange);
    const reply = exchange.reply(Buffer.from(token));
    const user = exchange.identity?.name;
    if (user === undefined) return { token: reply, ids: [] };
    // deviates: Apache's server applies the rules for Kerberos names to users of DIGEST-MD5, too.
    const { superUsers } = this.#parts.config;
    const id: Id = { scheme: 'sasl', id: user };
    return { token: reply, ids: superUsers.has(user) ? [id, { scheme: 'super', id: '' }] : [id] };
  }

  #begin(): SaslServer | null {
    const { config, credentials, newNonce } = this.#parts;
    if (credentials?.newGssapiServer) return credentials.newGssapiServer();
    const users = () => (credentials === null ? config.users : credentials.passwords().clients);
    if (users() === null) return null;
    return new DigestMd5Server({
      ...CLIENT_SASL,
      nonce: newNonce(),
      // The users are read at the end, so that a pending exchange does not outlast a password.
      passwordOf: (user) => users()?.get(user),
    });
  }
}
