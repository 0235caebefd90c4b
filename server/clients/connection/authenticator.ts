import { JuteReader } from 'jute-ts';
import type { EnforceAuthConfig, SaslConfig } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import {
  readAuthPacket,
  readGetSASLRequest,
  writeSetSASLResponse,
} from '../../../protocol/generated/proto.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { isMalformed, MalformedRequestError } from '../../../protocol/malformed-request-error.ts';
import { MAX_IDS, MAX_IDS_BYTES } from '../../../protocol/quorum-packet-reader.ts';
import { TicketError } from '../../../security/kerberos/ticket-error.ts';
import { SaslError } from '../../../security/sasl-error.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { AccessControl } from '../auth/access-control.ts';
import { type SaslCredentials, SaslExchanges } from '../auth/sasl-exchanges.ts';
import type { ClientConnection } from './client-connection.ts';
import { REFUSALS } from './refusal-log.ts';

export type AuthenticatorParts = {
  readonly enforceAuth: EnforceAuthConfig;
  readonly sasl: SaslConfig;
  /** As in SaslExchangesParts. */
  readonly newNonce: () => string;
  readonly credentials: SaslCredentials | null;
  readonly maxBufferBytes: number;
  readonly access: AccessControl;
  readonly log: Log;
  readonly stats: ServerStats;
};

/** zxid of all replies about authentication. */
const NO_ZXID = INT64_ZERO;

/**
 * Authenticates connections. Its packets do not go through the pipeline: they get a reply at once,
 * and the new identities apply to all later requests.
 */
export class Authenticator {
  readonly #parts: AuthenticatorParts;
  readonly #reader: JuteReader;
  readonly #exchanges: SaslExchanges;

  constructor(parts: AuthenticatorParts) {
    this.#parts = parts;
    this.#reader = new JuteReader({ maxBufferBytes: parts.maxBufferBytes });
    this.#exchanges = new SaslExchanges({ ...parts, config: parts.sasl });
  }

  /** Executes an auth packet: adds the proven identities. Without any, the connection is closed. */
  authenticate(
    connection: ClientConnection,
    xid: number,
    buffer: Buffer,
    start: number,
    end: number,
  ): void {
    const { access, log, stats } = this.#parts;
    const packet = this.#read(connection, 'AuthPacket', () =>
      readAuthPacket(this.#reader.reset(buffer, start, end)),
    );
    if (packet === undefined) return;
    const provider = access.provider(packet.scheme);
    const { remoteAddress, tls } = connection.transport;
    if (provider?.expectsOther?.(packet.auth) === true) {
      // A reply AUTHFAILED would end its session.
      connection.close(REFUSALS.otherEnsemble, { scheme: packet.scheme });
      return;
    }
    const ids = provider?.authenticate(packet.auth, remoteAddress, tls?.certificate);
    if (ids === undefined) {
      stats.authFailedCount += 1;
      log.warn(
        { client: connection.remote, scheme: packet.scheme, known: access.schemes },
        'authentication failed',
      );
      connection.reply(xid, NO_ZXID, ErrorCode.AUTHFAILED);
      connection.close();
      return;
    }
    if (!addIds(connection, ids)) {
      log.warn(
        { client: connection.remote },
        'authentication rejected: the client has too many identities',
      );
      connection.reply(xid, NO_ZXID, ErrorCode.AUTHFAILED);
      connection.close();
      return;
    }
    connection.reply(xid, NO_ZXID, ErrorCode.OK);
  }

  /**
   * Replies to a token of SASL. After a failure, the connection is closed unless the configuration
   * keeps it.
   */
  answerSasl(
    connection: ClientConnection,
    xid: number,
    buffer: Buffer,
    start: number,
    end: number,
  ): void {
    const token = this.#read(connection, 'SASL request', () => {
      const { token } = readGetSASLRequest(this.#reader.reset(buffer, start, end));
      if (token === null) throw new MalformedRequestError('a SASL token must not be null');
      return token;
    });
    if (token === undefined) return;
    const { enforceAuth, sasl, stats, log } = this.#parts;
    try {
      const { token: reply, ids } = this.#exchanges.reply(connection, token);
      if (!addIds(connection, ids)) throw new SaslError('too many identities');
      this.#replySasl(connection, xid, ErrorCode.OK, reply);
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      stats.authFailedCount += 1;
      const fields = { client: connection.remote, scheme: 'sasl', reason: error.message };
      if (error instanceof TicketError) {
        // The log limits each message separately, so that one cause cannot hide another.
        const cause = error.refusal;
        log.warn({ ...fields, cause }, `authentication failed (Kerberos: ${cause})`);
      } else log.warn(fields, 'authentication failed');
      const isRequired = enforceAuth.enabled && enforceAuth.schemes.includes('sasl');
      if (sasl.keepsFailedClients && !isRequired) {
        this.#replySasl(connection, xid, ErrorCode.OK, null);
        return;
      }
      const code = isRequired ? ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH : ErrorCode.AUTHFAILED;
      this.#replySasl(connection, xid, code, null);
      connection.close();
    }
  }

  #replySasl(connection: ClientConnection, xid: number, err: number, token: Buffer | null): void {
    writeSetSASLResponse(connection.beginReply(xid, NO_ZXID), { token });
    connection.endReplyWithBody(err);
  }

  /** Whether the connection has presented one of the schemes of `enforce.auth`, or need not. */
  isAuthenticated(connection: ClientConnection): boolean {
    return meetsRequirement(connection.ids, this.#parts.enforceAuth);
  }

  /**
   * Whether the connection may send requests: with `enforce.auth`, only if it has presented one of
   * the schemes, and not even a ping otherwise. If not, it is told so and closed.
   */
  mayProceed(connection: ClientConnection, xid: number): boolean {
    if (this.isAuthenticated(connection)) return true;
    connection.reply(xid, NO_ZXID, ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH);
    connection.close(REFUSALS.notAuthenticated, { schemes: this.#parts.enforceAuth.schemes });
    return false;
  }

  /** A malformed packet outside of the pipeline gets no reply: the connection is closed. */
  #read<T>(connection: ClientConnection, what: string, read: () => T): T | undefined {
    try {
      return read();
    } catch (error) {
      if (!isMalformed(error)) throw error;
      connection.close(REFUSALS.malformedRequest, { error: `${what}: ${error.message}` });
      return undefined;
    }
  }
}

/** Whether a client with these identities may send requests. */
export function meetsRequirement(ids: readonly Id[], required: EnforceAuthConfig): boolean {
  return !required.enabled || ids.some(({ scheme }) => required.schemes.includes(scheme ?? ''));
}

/**
 * Gives a connection those of `ids` that it does not have. Returns false, and changes nothing, if
 * it would have too many. A repeated identity does not count. A connection never loses an identity,
 * on which the grants of socket threads rely.
 */
function addIds(connection: ClientConnection, ids: readonly Id[]): boolean {
  const added = ids.filter(
    ({ scheme, id }) => !connection.ids.some((own) => own.scheme === scheme && own.id === id),
  );
  if (added.length === 0) return true;
  const all = [...connection.ids, ...added];
  if (!canForward(all)) return false;
  connection.ids = all;
  return true;
}

/**
 * Whether a leader accepts requests of a client with these identities; they take 8 bytes each and
 * their text.
 */
export function canForward(ids: readonly Id[]): boolean {
  let bytes = 0;
  for (const { scheme, id } of ids) {
    bytes += 8 + Buffer.byteLength(scheme ?? '') + Buffer.byteLength(id ?? '');
  }
  return ids.length <= MAX_IDS && bytes <= MAX_IDS_BYTES;
}
