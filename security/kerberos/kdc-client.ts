import { DerError } from '../der.ts';
import {
  type Credential,
  type InitiatorPorts,
  presentTicket,
  ticketGrantingService,
  timestampOf,
} from './credential.ts';
import {
  checksum,
  decrypt,
  type EncryptionKey,
  encrypt,
  KeyUsage,
  typeOfKey,
} from './encryption.ts';
import { encryptionTypeName } from './encryption-types.ts';
import {
  decodeOfferedTypes,
  decodeReply,
  decodeReplyPart,
  encodeRequest,
  encodeRequestBody,
  encodeTimestamp,
  type KdcReply,
  PaType,
  RequestType,
} from './kdc-messages.ts';
import {
  explainRefusal,
  KdcErrorCode,
  noCommonType,
  type RefusedRequest,
  wrongKey,
} from './kdc-refusals.ts';
import { KerberosError } from './kerberos-error.ts';
import type { KeytabEntry } from './keytab.ts';
import type { Krb5Conf } from './krb5-conf.ts';
import { LoginError } from './login-error.ts';
import { formatPrincipal, isSamePrincipal, type Principal } from './principal.ts';
import { derEncryptedData } from './structures.ts';

export type KdcClientPorts = InitiatorPorts & {
  /** Sends a request to a KDC of a realm, and resolves with its reply. @throws LoginError */
  readonly ask: (realm: string, request: Buffer) => Promise<Buffer>;
};

/** Limit of the realms between a client's and a service's. */
const MAX_REALM_HOPS = 8;

/** The AS and TGS exchanges of RFC 4120. It stores no tickets. All methods throw a LoginError. */
export class KdcClient {
  readonly #conf: Krb5Conf;
  readonly #ports: KdcClientPorts;

  constructor(conf: Krb5Conf, ports: KdcClientPorts) {
    this.#conf = conf;
    this.#ports = ports;
  }

  /**
   * Returns a ticket-granting ticket. Only the newest keys are tried, since each wrong one counts
   * towards the lockout of the account.
   *
   * @param entries keys of one principal, at least one, the highest version first
   */
  logIn(entries: readonly KeytabEntry[]): Promise<Credential> {
    return explainingBytes(this.#logIn(entries));
  }

  /** Returns a ticket for a service, also in another realm that trusts the client's. */
  ticketFor(service: Principal, login: Credential): Promise<Credential> {
    return explainingBytes(this.#ticketFor(service, login));
  }

  async #logIn(entries: readonly KeytabEntry[]): Promise<Credential> {
    const { wallMs, random, ask } = this.#ports;
    const { principal: client, kvno } = entries[0]!;
    const keys = entries.filter((entry) => entry.kvno === kvno).map(({ key }) => key);
    const keyOf = (type: number | undefined): EncryptionKey | undefined =>
      keys.find((key) => key.type === type);
    const enctypes = this.#conf.loginEnctypes.filter(keyOf);
    if (enctypes.length === 0) {
      const types = keys.map(({ type }) => encryptionTypeName(type)).join(', ');
      throw new LoginError(
        'ENCRYPTION_TYPE',
        `krb5.conf allows no encryption type of the keys of ${formatPrincipal(client)} (${types}); add one to permitted_enctypes and default_tkt_enctypes`,
      );
    }
    const service = ticketGrantingService(client.realm);
    const nonce = this.#newNonce();
    const tillMs = wallMs() + this.#conf.ticketLifetimeMs;
    const body = encodeRequestBody({ client, service, tillMs, nonce, enctypes });
    const request = (): RefusedRequest => ({ client, service, enctypes, kvno, nowMs: wallMs() });
    const send = async (proof: Parameters<typeof encodeRequest>[2]) =>
      decodeReply(
        RequestType.AS,
        await ask(client.realm, encodeRequest(RequestType.AS, body, proof)),
      );
    let reply = await send(null);
    if (reply.kind === 'error' && reply.code === KdcErrorCode.PREAUTH_REQUIRED) {
      const offered = reply.data === null ? enctypes : decodeOfferedTypes(reply.data);
      const key = keyOf(offered.find((type) => enctypes.includes(type)));
      if (key === undefined) throw noCommonType(request());
      const time = encodeTimestamp(timestampOf(this.#ports));
      const cipher = encrypt(key, KeyUsage.AS_REQ_TIMESTAMP, time, random);
      const value = derEncryptedData({ type: key.type, kvno: null, cipher });
      reply = await send({ type: PaType.ENC_TIMESTAMP, value });
    }
    if (reply.kind === 'error') throw explainRefusal(reply, request());
    const key = keyOf(reply.encrypted.type);
    const plain = key === undefined ? null : decrypt(key, KeyUsage.AS_REP, reply.encrypted.cipher);
    if (plain === null) throw wrongKey(request());
    return expecting(service, this.#permitted(credentialOf(reply, plain, { client, nonce })));
  }

  async #ticketFor(service: Principal, login: Credential): Promise<Credential> {
    let granting = login;
    for (let hops = 0; granting.service.components[1] !== service.realm; hops += 1) {
      if (hops === MAX_REALM_HOPS) throw noTrust(login, service);
      const next = ticketGrantingService(service.realm, granting.service.components[1]);
      // Without a direct trust, the KDC returns a ticket for a realm on the way.
      granting = await this.#grant(next, granting).catch((error: unknown) => {
        const isUnknown = error instanceof LoginError && error.code === 'SERVICE_UNKNOWN';
        throw isUnknown ? noTrust(login, service) : error;
      });
      expecting(ticketGrantingService(granting.service.components[1] ?? '', next.realm), granting);
    }
    return expecting(service, await this.#grant(service, granting));
  }

  async #grant(service: Principal, granting: Credential): Promise<Credential> {
    const { wallMs, random, ask } = this.#ports;
    const { client, sessionKey, endMs: tillMs } = granting;
    const enctypes = this.#conf.serviceEnctypes;
    const nonce = this.#newNonce();
    const body = encodeRequestBody({ client: null, service, tillMs, nonce, enctypes });
    const authenticator = {
      ...timestampOf(this.#ports),
      checksum: {
        type: typeOfKey(sessionKey).checksumType,
        bytes: checksum(sessionKey, KeyUsage.TGS_REQ_CHECKSUM, body),
      },
      subkey: null,
      sequenceNumber: null,
    };
    const usage = KeyUsage.TGS_REQ_AUTHENTICATOR;
    const value = presentTicket(granting, { options: 0, usage, authenticator }, random);
    const request = encodeRequest(RequestType.TGS, body, { type: PaType.TGS_REQ, value });
    const reply = decodeReply(RequestType.TGS, await ask(service.realm, request));
    if (reply.kind === 'error') {
      throw explainRefusal(reply, { client, service, enctypes, kvno: null, nowMs: wallMs() });
    }
    const plain = decrypt(sessionKey, KeyUsage.TGS_REP, reply.encrypted.cipher);
    if (plain === null) throw new KerberosError('it was altered, or has another key');
    return this.#permitted(credentialOf(reply, plain, { client, nonce }));
  }

  /** The types in the request for a login are not protected, and can be changed on the way. */
  #permitted(credential: Credential): Credential {
    const { service, sessionKey } = credential;
    if (this.#conf.permittedEnctypes.includes(sessionKey.type)) return credential;
    throw new LoginError(
      'ENCRYPTION_TYPE',
      `the session key for ${formatPrincipal(service)} uses ${encryptionTypeName(sessionKey.type)}, which is not permitted; add it to permitted_enctypes in krb5.conf, or remove it in the KDC`,
    );
  }

  #newNonce(): number {
    return this.#ports.random(4).readUInt32BE() >>> 1;
  }
}

function credentialOf(
  { client, ticket }: KdcReply,
  plain: Buffer,
  expected: { readonly client: Principal; readonly nonce: number },
): Credential {
  const { nonce, ...part } = decodeReplyPart(plain);
  if (nonce !== expected.nonce || !isSamePrincipal(client, expected.client)) {
    throw new KerberosError('it belongs to another request');
  }
  typeOfKey(part.sessionKey);
  return { ...part, client, ticket };
}

function expecting(service: Principal, credential: Credential): Credential {
  if (isSamePrincipal(credential.service, service)) return credential;
  const [found, wanted] = [credential.service, service].map(formatPrincipal);
  throw new KerberosError(`its ticket is for ${found}, not for ${wanted}`);
}

function noTrust({ client }: Credential, service: Principal): LoginError {
  const trust = formatPrincipal(ticketGrantingService(service.realm, client.realm));
  return new LoginError(
    'SERVICE_UNKNOWN',
    `the KDC of ${client.realm} knows no way to the realm of ${formatPrincipal(service)}; check that realm, or create ${trust} in both realms`,
  );
}

function explainingBytes(exchange: Promise<Credential>): Promise<Credential> {
  return exchange.catch((cause: unknown) => {
    if (!(cause instanceof DerError || cause instanceof KerberosError)) throw cause;
    const text = `the reply of the KDC is invalid: ${cause.message}; check the lines kdc of krb5.conf`;
    throw new LoginError('REFUSED', text, { cause });
  });
}
