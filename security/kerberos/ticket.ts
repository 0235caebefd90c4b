/** Tickets (RFC 4120, section 5.3). The decoders throw a DerError. */

import { toBits, toTime } from '../der.ts';
import type { EncryptionKey } from './encryption.ts';
import { Fields } from './fields.ts';
import type { Principal } from './principal.ts';
import { type EncryptedData, toEncryptedData, toPrincipal, toTypedBytes } from './structures.ts';

export type Ticket = {
  /** The service for which the ticket claims to be. This field is not protected. */
  readonly service: Principal;
  /** A {@link TicketPart}, encrypted with the key of the service. */
  readonly encrypted: EncryptedData;
};

/** The encrypted part of a ticket. Times are in ms since 1970. */
export type TicketPart = {
  /** Bits of {@link TicketFlag}. */
  readonly flags: number;
  readonly sessionKey: EncryptionKey;
  readonly client: Principal;
  /** Names of the realms between the client's and the service's; empty if there are none. */
  readonly transited: Buffer;
  readonly startMs: number;
  readonly endMs: number;
  /** Encoded AuthorizationData, such as the PAC of Active Directory; null if there is none. */
  readonly authorizationData: Buffer | null;
};

export const TicketFlag = {
  INVALID: 0x0100_0000,
  TRANSITED_POLICY_CHECKED: 0x0008_0000,
} as const;

const TICKET = 1;
const ENC_TICKET_PART = 3;

/**     Ticket = [APPLICATION 1] { [0] tkt-vno, [1] realm, [2] sname, [3] enc-part } */
export function decodeTicket(bytes: Buffer): Ticket {
  const fields = Fields.ofMessage(bytes, TICKET);
  return {
    service: toPrincipal(fields.get(1), fields.get(2)),
    encrypted: toEncryptedData(fields.get(3)),
  };
}

/**
 *     EncTicketPart = [APPLICATION 3] { [0] flags, [1] key, [2] crealm, [3] cname, [4] transited,
 *       [5] authtime, [6] starttime OPTIONAL, [7] endtime, [8] renew-till OPTIONAL,
 *       [9] caddr OPTIONAL, [10] authorization-data OPTIONAL }
 */
export function decodeTicketPart(bytes: Buffer): TicketPart {
  const fields = Fields.ofMessage(bytes, ENC_TICKET_PART);
  return {
    flags: toBits(fields.get(0)),
    sessionKey: toTypedBytes(fields.get(1)),
    client: toPrincipal(fields.get(2), fields.get(3)),
    transited: toTypedBytes(fields.get(4)).bytes,
    startMs: fields.optional(6, toTime) ?? toTime(fields.get(5)),
    endMs: toTime(fields.get(7)),
    authorizationData: fields.optional(10, (element) => element.bytes),
  };
}
