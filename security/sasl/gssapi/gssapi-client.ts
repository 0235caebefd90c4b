import { DerError } from '../../der.ts';
import { ApOption, decodeApReply, decodeApReplyPart } from '../../kerberos/ap-messages.ts';
import {
  type Credential,
  type InitiatorPorts,
  presentTicket,
  type Timestamp,
  timestampOf,
} from '../../kerberos/credential.ts';
import { decrypt, type EncryptionKey, KeyUsage, randomKey } from '../../kerberos/encryption.ts';
import { KerberosError } from '../../kerberos/kerberos-error.ts';
import { formatPrincipal } from '../../kerberos/principal.ts';
import { SaslError } from '../../sasl-error.ts';
import type { SaslClient } from '../mechanism.ts';
import {
  decodeContextToken,
  encodeContextToken,
  GssFlag,
  TokenId,
  toGssChecksum,
} from './context-token.ts';
import { unwrap, type WrapContext, wrap } from './wrap-token.ts';

/** Bit of the offer and of the choice: later messages are neither signed nor encrypted. */
const NO_SECURITY_LAYER = 1;

type Step =
  | { readonly awaits: 'nothing' | 'outcome' }
  | { readonly awaits: 'proof'; readonly sent: Timestamp }
  | { readonly awaits: 'offer'; readonly context: WrapContext };

/**
 * The client's side of one exchange of GSSAPI (RFC 4752), with mutual authentication:
 * AP-REQ → AP-REP, an empty token → the offer of security layers, the choice → no token.
 */
export class GssapiClient implements SaslClient {
  readonly #credential: Credential;
  readonly #ports: InitiatorPorts;
  readonly #subkey: EncryptionKey;
  readonly #sequenceNumber: number;
  #step: Step = { awaits: 'nothing' };

  /** @param credential a ticket for the server, with a session key of a supported type */
  constructor(credential: Credential, ports: InitiatorPorts) {
    this.#credential = credential;
    this.#ports = ports;
    this.#subkey = randomKey(credential.sessionKey.type, ports.random);
    // As in MIT Kerberos: some implementations read the number as signed.
    this.#sequenceNumber = ports.random(4).readUInt32BE() >>> 2;
  }

  get awaitsOutcome(): boolean {
    return this.#step.awaits === 'outcome';
  }

  start(): Buffer {
    const sent = timestampOf(this.#ports);
    this.#step = { awaits: 'proof', sent };
    const authenticator = {
      ...sent,
      checksum: toGssChecksum(GssFlag.MUTUAL | GssFlag.SEQUENCE | GssFlag.INTEGRITY),
      subkey: this.#subkey,
      sequenceNumber: this.#sequenceNumber,
    };
    const usage = KeyUsage.AP_REQ_AUTHENTICATOR;
    const request = { options: ApOption.MUTUAL_REQUIRED, usage, authenticator };
    const message = presentTicket(this.#credential, request, this.#ports.random);
    return encodeContextToken({ id: TokenId.AP_REQ, message });
  }

  respond(challenge: Buffer): Buffer {
    const step = this.#step;
    this.#step = { awaits: 'nothing' };
    try {
      if (step.awaits === 'proof') return this.#onProof(challenge, step.sent);
      if (step.awaits === 'offer') return this.#onOffer(challenge, step.context);
    } catch (cause) {
      if (!(cause instanceof DerError || cause instanceof KerberosError)) throw cause;
      throw new SaslError(`the server's token is invalid: ${cause.message}`, { cause });
    }
    throw new SaslError('the server continues an exchange that is over');
  }

  finish(token: Buffer | null): void {
    if (!this.awaitsOutcome || (token?.length ?? 0) > 0) throw this.#unproved();
  }

  #onProof(token: Buffer, sent: Timestamp): Buffer {
    // A server with passwords ignores the first token, and sends its challenge.
    if (/^(realm|nonce)=/.test(token.toString('latin1', 0, 6))) {
      throw new SaslError('the server expects a password (DIGEST-MD5), not Kerberos');
    }
    const { id, message } = decodeContextToken(token);
    if (id !== TokenId.AP_REP) throw this.#unproved();
    const { cipher } = decodeApReply(message);
    const plain = decrypt(this.#credential.sessionKey, KeyUsage.AP_REP, cipher);
    const part = plain && decodeApReplyPart(plain);
    if (part?.timeMs !== sent.timeMs || part.microseconds !== sent.microseconds) {
      throw this.#unproved();
    }
    const context: WrapContext = {
      sender: 'acceptor',
      key: part.subkey ?? this.#subkey,
      isAcceptorSubkey: part.subkey !== null,
      sequenceNumber: part.sequenceNumber ?? 0,
    };
    this.#step = { awaits: 'offer', context };
    return Buffer.alloc(0);
  }

  #onOffer(token: Buffer, context: WrapContext): Buffer {
    const offer = unwrap(context, token);
    if (offer.length !== 4 || (offer[0]! & NO_SECURITY_LAYER) === 0) {
      throw new SaslError('the server demands a security layer of SASL; use TLS instead');
    }
    this.#step = { awaits: 'outcome' };
    // Apache's servers demand the principal as the authorization id.
    const authzid = Buffer.from(formatPrincipal(this.#credential.client));
    return wrap(
      { ...context, sender: 'initiator', sequenceNumber: this.#sequenceNumber },
      Buffer.concat([Buffer.of(NO_SECURITY_LAYER, 0, 0, 0), authzid]),
    );
  }

  #unproved(): SaslError {
    const service = formatPrincipal(this.#credential.service);
    return new SaslError(`the server has not proved that it is ${service}`);
  }
}
