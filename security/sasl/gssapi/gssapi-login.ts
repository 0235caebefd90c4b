import type { Credential, InitiatorPorts } from '../../kerberos/credential.ts';
import { formatPrincipal } from '../../kerberos/principal.ts';
import type { TicketRenewer } from '../../kerberos/ticket-renewer.ts';
import type { SaslAttempt, SaslLogin } from '../mechanism.ts';
import { GssapiClient } from './gssapi-client.ts';

/** Returns a login that presents the tickets of a keeper, and tells it which are refused. */
export function gssapiLogin(tickets: TicketRenewer, ports: InitiatorPorts): SaslLogin {
  const attempt = (host: string, ticket: Credential): SaslAttempt => ({
    client: new GssapiClient(ticket, ports),
    ticket,
    accepted: () => tickets.accepted(host),
    rejected: () => {
      tickets.refused(host, ticket);
      const [client, service] = [ticket.client, ticket.service].map(formatPrincipal);
      return `the server rejected the ticket of ${client} for ${service}; its log has the cause`;
    },
  });
  return {
    begin: (host) => {
      const ticket = tickets.ticketFor(host);
      return ticket instanceof Promise
        ? ticket.then((it) => attempt(host, it))
        : attempt(host, ticket);
    },
  };
}
