import { isUtf8 } from 'node:buffer';
import { DerError } from '../../der.ts';
import type { AcceptedRequest, KerberosAcceptor } from '../../kerberos/acceptor.ts';
import {
  ApOption,
  decodeApRequest,
  encodeApReply,
  encodeApReplyPart,
} from '../../kerberos/ap-messages.ts';
import { encrypt, KeyUsage, type RandomBytes, randomKey } from '../../kerberos/encryption.ts';
import { KerberosError } from '../../kerberos/kerberos-error.ts';
import { formatPrincipal, type Principal, showPrincipal } from '../../kerberos/principal.ts';
import { TicketError } from '../../kerberos/ticket-error.ts';
import { SaslError } from '../../sasl-error.ts';
import type { SaslIdentity, SaslServer } from '../mechanism.ts';
import {
  decodeContextToken,
  encodeContextToken,
  flagsOfGssChecksum,
  GssFlag,
  TokenId,
} from './context-token.ts';
import { unwrap, type WrapContext, wrap } from './wrap-token.ts';

/** Characters of an authorization id that a message shows. */
const MAX_SHOWN_LENGTH = 200;

export type GssapiServerOptions = {
  readonly acceptor: KerberosAcceptor;
  /** Returns the time since 1970 in ms. */
  readonly wallMs: () => number;
  readonly random: RandomBytes;
  /**
   * Judges the client at the end of the exchange, and returns the name of its identity. Default:
   * every client is accepted, with its whole principal.
   *
   * @throws SaslError to refuse the client
   */
  readonly authorize?: (client: Principal) => string;
};

/** An established security context. Each side wraps one token. */
type Context = {
  readonly client: Principal;
  readonly sent: WrapContext;
  readonly received: WrapContext;
};

type State =
  | { readonly awaits: 'request' }
  | { readonly awaits: 'empty token' | 'choice'; readonly context: Context }
  | { readonly awaits: 'nothing'; readonly identity: SaslIdentity | null };

const NO_SECURITY_LAYER = 1;
/** The layers and the buffer size that Apache's server offers. */
const OFFER = Buffer.of(NO_SECURITY_LAYER, 1, 0, 0);
/** As in MIT Kerberos, for peers that read the number as signed. */
const SEQUENCE_NUMBER_MASK = 0x3fff_ffff;

/**
 * The server's side of one exchange of GSSAPI (RFC 4752), without protection of later messages:
 *
 *     AP-REQ → [ AP-REP, empty token → ] wrap(offer), wrap(choice, authzid) → null
 *
 * The part in brackets is for clients that ask for mutual authentication. Failures are
 * TicketErrors, except for those of `authorize`.
 */
export class GssapiServer implements SaslServer {
  readonly #options: GssapiServerOptions;
  #state: State = { awaits: 'request' };

  constructor(options: GssapiServerOptions) {
    this.#options = options;
  }

  get identity(): SaslIdentity | null {
    return this.#state.awaits === 'nothing' ? this.#state.identity : null;
  }

  reply(token: Buffer): Buffer | null {
    const state = this.#state;
    this.#state = { awaits: 'nothing', identity: null };
    switch (state.awaits) {
      case 'request':
        return checkingTokens(() => this.#onRequest(token));
      case 'empty token':
        if (token.length > 0) throw invalidToken('the response to the AP-REP is not empty');
        return this.#offer(state.context);
      case 'choice': {
        const { client, received } = state.context;
        const authzid = checkingTokens(() => authzidOf(unwrap(received, token)));
        if (authzid !== null && authzid !== formatPrincipal(client)) {
          const why = `${showPrincipal(client)} asks to act as ${JSON.stringify(authzid.slice(0, MAX_SHOWN_LENGTH))}`;
          throw new TicketError(
            'principal',
            why,
            'remove the authorization id (authzid) from the client',
          );
        }
        const name = this.#options.authorize?.(client) ?? formatPrincipal(client);
        this.#state = { awaits: 'nothing', identity: { name } };
        return null;
      }
      case 'nothing':
        throw invalidToken('the exchange is already over');
    }
  }

  #onRequest(token: Buffer): Buffer {
    if (token.length === 0) {
      throw new TicketError(
        'token',
        'the first token is empty, as with a password (DIGEST-MD5), but this server uses Kerberos',
        'configure Kerberos (GSSAPI) in the client',
      );
    }
    const { id, message } = decodeContextToken(token);
    if (id !== TokenId.AP_REQ) throw invalidToken('the first token is no AP-REQ');
    const request = decodeApRequest(message);
    const accepted = this.#options.acceptor.accept(request, this.#options.wallMs());
    const { client, checksum, subkey, sequenceNumber } = accepted.authenticator;
    const flags = flagsOfGssChecksum(checksum);
    const received: WrapContext = {
      sender: 'initiator',
      key: subkey ?? accepted.sessionKey,
      isAcceptorSubkey: false,
      sequenceNumber: sequenceNumber ?? 0,
    };
    // Without an AP-REP, both directions begin with the client's sequence number.
    const context: Context = { client, received, sent: { ...received, sender: 'acceptor' } };
    const isMutual = flags & GssFlag.MUTUAL || request.options & ApOption.MUTUAL_REQUIRED;
    return isMutual ? this.#proveIdentity(accepted, context) : this.#offer(context);
  }

  /**
   * Returns the AP-REP. Its new subkey makes the client's last token worthless in any other
   * exchange, also with a server whose replay cache has not seen the authenticator.
   */
  #proveIdentity({ sessionKey, authenticator }: AcceptedRequest, context: Context): Buffer {
    const { random } = this.#options;
    const subkey = randomKey(context.received.key.type, random);
    const sequenceNumber = random(4).readUInt32BE() & SEQUENCE_NUMBER_MASK;
    const received = { ...context.received, key: subkey, isAcceptorSubkey: true };
    const sent: WrapContext = { ...received, sender: 'acceptor', sequenceNumber };
    const { timeMs, microseconds } = authenticator;
    const part = encodeApReplyPart({ timeMs, microseconds, subkey, sequenceNumber });
    const cipher = encrypt(sessionKey, KeyUsage.AP_REP, part, random);
    const message = encodeApReply({ type: sessionKey.type, kvno: null, cipher });
    this.#state = { awaits: 'empty token', context: { ...context, sent, received } };
    return encodeContextToken({ id: TokenId.AP_REP, message });
  }

  #offer(context: Context): Buffer {
    const token = wrap(context.sent, OFFER);
    this.#state = { awaits: 'choice', context };
    return token;
  }
}

/**     choice = u8 layer, u24 buffer size, authzid */
function authzidOf(choice: Buffer): string | null {
  // The size is ignored: kazoo sends one although it has chosen no layer.
  if (choice.length < OFFER.length || choice[0] !== NO_SECURITY_LAYER) {
    const why = 'the client has chosen a security layer, which was not offered';
    throw new TicketError('token', why, 'set its quality of protection to auth, and use TLS');
  }
  const authzid = choice.subarray(OFFER.length);
  if (!isUtf8(authzid)) throw invalidToken('the authorization id is not in UTF-8');
  return authzid.length === 0 ? null : authzid.toString();
}

/** Runs `read`, and turns the errors of malformed bytes into TicketErrors. */
function checkingTokens<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    const isMalformed =
      error instanceof DerError || error instanceof KerberosError || error instanceof SaslError;
    throw isMalformed && !(error instanceof TicketError) ? invalidToken(error.message) : error;
  }
}

function invalidToken(why: string): TicketError {
  const remedy = 'check that the client uses the SASL mechanism GSSAPI with Kerberos 5';
  return new TicketError('token', `invalid token: ${why}`, remedy);
}
