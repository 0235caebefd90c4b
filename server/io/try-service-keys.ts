import type { ClientKerberos } from '../../config/config-type.ts';
import { KdcNetwork } from '../../security/kerberos/io/kdc-network.ts';
import { SYSTEM_INITIATOR } from '../../security/kerberos/io/open-tickets.ts';
import { KdcClient } from '../../security/kerberos/kdc-client.ts';
import { usableKeys } from '../../security/kerberos/keytab.ts';
import { LoginError } from '../../security/kerberos/login-error.ts';
import { decryptTicket } from '../../security/kerberos/service-keys.ts';
import { decodeTicket } from '../../security/kerberos/ticket.ts';
import { TicketError } from '../../security/kerberos/ticket-error.ts';

/**
 * Logs in at the KDC as the server's principal, gets a ticket for that principal as a client would,
 * and decrypts it with the keytab. Returns the failure, or null. With `principal="*"` there is
 * nothing to try.
 */
export async function tryServiceKeys(
  kerberos: ClientKerberos,
): Promise<LoginError | TicketError | null> {
  const { principal, path, entries, conf } = kerberos;
  if (principal === null) return null;
  const network = new KdcNetwork({ conf, signal: new AbortController().signal });
  const ask = (realm: string, request: Buffer): Promise<Buffer> => network.ask(realm, request);
  const kdc = new KdcClient(conf, { ...SYSTEM_INITIATOR, ask });
  try {
    const login = await kdc.logIn(usableKeys(entries, principal));
    const { ticket } = await kdc.ticketFor(principal, login);
    const keytab = { path, entries: () => entries };
    decryptTicket(decodeTicket(ticket), { ...conf, principal, keytab });
    return null;
  } catch (error) {
    if (error instanceof LoginError || error instanceof TicketError) return error;
    throw error;
  }
}
