import { isoUtcTime } from '../../lib/utc-time.ts';
import {
  ApOption,
  type ApRequest,
  type Authenticator,
  decodeAuthenticator,
} from './ap-messages.ts';
import { decrypt, type EncryptionKey, KeyUsage } from './encryption.ts';
import { formatPrincipal, isSamePrincipal, showPrincipal } from './principal.ts';
import { ReplayCache } from './replay-cache.ts';
import { checkEncryptionType, decryptTicket, type ServiceKeys } from './service-keys.ts';
import { decodeTicket, decodeTicketPart, TicketFlag, type TicketPart } from './ticket.ts';
import { TicketError } from './ticket-error.ts';

export type KerberosAcceptorOptions = ServiceKeys & {
  /** `clockskew` of krb5.conf. */
  readonly clockSkewMs: number;
  /** Default: a cache of its own. Acceptors with the same principal should share one. */
  readonly replays?: ReplayCache;
};

/** What a valid AP-REQ contains. `authenticator.client` is the principal of the ticket. */
export type AcceptedRequest = {
  readonly sessionKey: EncryptionKey;
  readonly authenticator: Authenticator;
};

const SYNCHRONIZE = 'synchronize the clocks of the client, the server and the KDC';
const LOG_IN_AGAIN = 'let the client log in again';

/**
 * Checks the AP-REQs for one service (RFC 4120, section 3.2.3), without a KDC. One instance serves
 * all connections, since it remembers the authenticators.
 */
export class KerberosAcceptor {
  readonly #options: KerberosAcceptorOptions;
  readonly #replays: ReplayCache;

  constructor(options: KerberosAcceptorOptions) {
    this.#options = options;
    this.#replays = options.replays ?? new ReplayCache();
  }

  /**
   * @param nowMs time since 1970
   * @throws TicketError if the request is refused; DerError or KerberosError if it is malformed
   */
  accept(request: ApRequest, nowMs: number): AcceptedRequest {
    const { clockSkewMs, permittedEnctypes } = this.#options;
    if (request.options & ApOption.USE_SESSION_KEY) {
      const remedy = "let the client ask for a ticket for the server's principal";
      throw new TicketError('ticket', 'the ticket is for user-to-user authentication', remedy);
    }
    const ticket = decodeTicketPart(decryptTicket(decodeTicket(request.ticket), this.#options));
    const { sessionKey } = ticket;
    const client = showPrincipal(ticket.client);
    checkEncryptionType(sessionKey.type, `the session key of ${client}`, permittedEnctypes);
    const { cipher } = request.authenticator;
    const authenticator = openAuthenticator(cipher, ticket);
    if (authenticator.subkey !== null) {
      checkEncryptionType(authenticator.subkey.type, `the subkey of ${client}`, permittedEnctypes);
    }
    checkTimes(ticket, authenticator, { nowMs, clockSkewMs });
    checkTrust(ticket);
    const endMs = authenticator.timeMs + clockSkewMs;
    switch (this.#replays.add({ cipher, client: formatPrincipal(ticket.client), endMs }, nowMs)) {
      case 'added':
        return { sessionKey, authenticator };
      case 'replay':
        throw new TicketError(
          'replay',
          `the authenticator of ${client} was used before`,
          'find out who repeats recorded logins, and use TLS',
        );
      case 'full':
        throw new TicketError(
          'replay',
          `the replay cache has no room for another login of ${client}`,
          'let the clients retain their connections, so that they log in less often',
        );
    }
  }
}

function openAuthenticator(cipher: Buffer, { sessionKey, client }: TicketPart): Authenticator {
  const plain = decrypt(sessionKey, KeyUsage.AP_REQ_AUTHENTICATOR, cipher);
  const authenticator = plain === null ? null : decodeAuthenticator(plain);
  if (authenticator !== null && isSamePrincipal(authenticator.client, client)) return authenticator;
  const fault =
    authenticator === null
      ? 'does not decrypt with its session key'
      : `names ${showPrincipal(authenticator.client)}`;
  throw new TicketError(
    'ticket',
    `the ticket is that of ${showPrincipal(client)}, but the authenticator ${fault}`,
    'find out who alters or forges logins',
  );
}

function checkTimes(
  { client, startMs, endMs }: TicketPart,
  { timeMs }: Authenticator,
  { nowMs, clockSkewMs }: { readonly nowMs: number; readonly clockSkewMs: number },
): void {
  const name = showPrincipal(client);
  if (Math.abs(timeMs - nowMs) > clockSkewMs) {
    const seconds = Math.ceil(Math.abs(timeMs - nowMs) / 1000);
    const difference = `${seconds} s ${timeMs > nowMs ? 'ahead of' : 'behind'} this server's`;
    const why = `the clock of ${name} is ${difference}, and clockskew is ${clockSkewMs / 1000} s`;
    throw new TicketError('clock', why, SYNCHRONIZE);
  }
  const ownTime = `this server's time is ${isoUtcTime(nowMs)}`;
  if (startMs - nowMs > clockSkewMs) {
    const why = `the ticket of ${name} is not valid before ${isoUtcTime(startMs)}, and ${ownTime}`;
    throw new TicketError('clock', why, SYNCHRONIZE);
  }
  if (nowMs - endMs > clockSkewMs) {
    const why = `the ticket of ${name} has ended at ${isoUtcTime(endMs)}, and ${ownTime}`;
    throw new TicketError('ticket', why, LOG_IN_AGAIN);
  }
}

function checkTrust({ client, flags, transited }: TicketPart): void {
  const what = `the ticket of ${showPrincipal(client)}`;
  if (flags & TicketFlag.INVALID) {
    throw new TicketError('ticket', `${what} is postdated and not validated`, LOG_IN_AGAIN);
  }
  if (transited.length > 0 && !(flags & TicketFlag.TRANSITED_POLICY_CHECKED)) {
    const why = `${what} has passed through other realms, and the KDC has not checked them`;
    throw new TicketError('ticket', why, "add the path to [capaths] in the KDC's krb5.conf");
  }
  // RFC 8062: such a ticket is issued without any credentials.
  if (isSamePrincipal(client, { components: ['WELLKNOWN', 'ANONYMOUS'], realm: client.realm })) {
    throw new TicketError('principal', `${what} is anonymous`, 'let the client log in as a user');
  }
}
