import { type Authenticator, encodeApRequest, encodeAuthenticator } from './ap-messages.ts';
import { type EncryptionKey, encrypt, type RandomBytes } from './encryption.ts';
import type { Principal } from './principal.ts';

/** A ticket with what its client knows about it. Times are the KDC's, in ms since 1970. */
export type Credential = {
  readonly client: Principal;
  readonly service: Principal;
  /** The encoded ticket, which only the service can decrypt. */
  readonly ticket: Buffer;
  readonly sessionKey: EncryptionKey;
  readonly startMs: number;
  readonly endMs: number;
};

/** Time and randomness of a client. */
export type InitiatorPorts = {
  /** Milliseconds since 1970. */
  readonly wallMs: () => number;
  readonly random: RandomBytes;
};

export type Timestamp = Pick<Authenticator, 'timeMs' | 'microseconds'>;

/** Share of its life after which a ticket is replaced. */
const RENEWAL_SHARE = 0.8;

/** Returns the time at which a ticket is due for replacement, in ms since 1970. */
export function renewalTimeOf({ startMs, endMs }: Credential): number {
  return startMs + RENEWAL_SHARE * (endMs - startMs);
}

/** Returns `krbtgt/realm@issuer`, the service whose tickets the KDC of `realm` accepts. */
export function ticketGrantingService(realm: string, issuer: string = realm): Principal {
  return { components: ['krbtgt', realm], realm: issuer };
}

/**
 * Returns the present time as whole seconds and microseconds. The digits below a millisecond are
 * random, because a replay cache may compare only the times of two authenticators.
 */
export function timestampOf({ wallMs, random }: InitiatorPorts): Timestamp {
  const nowMs = Math.floor(wallMs());
  const microseconds = (nowMs % 1000) * 1000 + (random(2).readUInt16BE() % 1000);
  return { timeMs: nowMs - (nowMs % 1000), microseconds };
}

/** Returns an AP-REQ that presents a ticket with this authenticator. */
export function presentTicket(
  { client, ticket, sessionKey }: Credential,
  request: {
    /** Bits of `ApOption`. */
    readonly options: number;
    readonly usage: number;
    readonly authenticator: Omit<Authenticator, 'client'>;
  },
  random: RandomBytes,
): Buffer {
  const plain = encodeAuthenticator({ ...request.authenticator, client });
  const cipher = encrypt(sessionKey, request.usage, plain, random);
  const authenticator = { type: sessionKey.type, kvno: null, cipher };
  return encodeApRequest({ options: request.options, ticket, authenticator });
}
