import { canonicalHost } from '../../security/kerberos/io/canonical-host.ts';
import { KRB5_CONF_FILES } from '../../security/kerberos/io/krb5-conf-files.ts';
import {
  openTickets,
  SYSTEM_INITIATOR,
  TICKET_CLOCK,
} from '../../security/kerberos/io/open-tickets.ts';
import {
  DEFAULT_KRB5_CONF,
  EMPTY_KRB5_CONF,
  type Krb5Conf,
  Krb5ConfError,
  readKrb5Conf,
} from '../../security/kerberos/krb5-conf.ts';
import { LoginError } from '../../security/kerberos/login-error.ts';
import { pathOfFileName } from '../../security/kerberos/login-options.ts';
import { HOST_PATTERN } from '../../security/kerberos/service-names.ts';
import { TicketRenewer, type TicketRenewerPorts } from '../../security/kerberos/ticket-renewer.ts';
import { gssapiLogin } from '../../security/sasl/gssapi/gssapi-login.ts';
import type { SaslLogin } from '../../security/sasl/mechanism.ts';
import type { SaslKerberos } from '../sasl-options.ts';

/**
 * Returns a login that has a ticket ready for each host, so that a client can change its server
 * while the KDC is away.
 *
 * @param signal ends all activity of the login
 */
export function openKerberosLogin(
  options: SaslKerberos,
  hosts: () => readonly string[],
  signal: AbortSignal,
): SaslLogin {
  const { keytab, principal, ticketCache, canonicalizeHostNames = true } = options;
  const login = {
    principal: principal ?? null,
    usesKeytab: keytab !== undefined,
    keytab: keytab === undefined ? null : pathOfFileName(keytab),
    usesTicketCache: keytab === undefined || ticketCache !== undefined,
    ticketCache: typeof ticketCache === 'string' ? ticketCache : null,
  };
  const service = options.serverPrincipal ?? `zookeeper/${HOST_PATTERN}`;
  async function* namesOfHost(loginHost: string): AsyncIterable<string> {
    const [host = '', address = host] = loginHost.split('=');
    yield host;
    const canonical = canonicalizeHostNames ? await canonicalHost(address) : null;
    if (canonical !== null && canonical !== host.toLowerCase()) yield canonical;
  }
  let fetch: TicketRenewerPorts['fetch'] | null = null;
  const tickets = new TicketRenewer({
    clock: TICKET_CLOCK,
    fetch: async (host, previous) => {
      if (fetch === null) {
        const conf = await readConf(options.krb5Conf);
        fetch ??= openTickets({ login, conf, service, namesOfHost, signal });
      }
      return fetch(service.includes(HOST_PATTERN) ? host : host.split('=')[0]!, previous);
    },
  });
  if (!signal.aborted) tickets.keep(hosts());
  signal.addEventListener('abort', () => tickets.keep([]));
  const gssapi = gssapiLogin(tickets, SYSTEM_INITIATOR);
  return {
    begin: (host) => {
      tickets.keep(hosts());
      return gssapi.begin(host);
    },
  };
}

/** @throws LoginError */
async function readConf(given: string | undefined): Promise<Krb5Conf> {
  const paths =
    given === undefined ? process.env['KRB5_CONFIG']?.split(':').filter(Boolean) : [given];
  const isNamed = paths !== undefined && paths.length > 0;
  const conf = await readKrb5Conf(isNamed ? paths : [DEFAULT_KRB5_CONF], KRB5_CONF_FILES).catch(
    (cause: unknown) => {
      if (!(cause instanceof Krb5ConfError)) throw cause;
      throw new LoginError('CONFIGURATION', cause.message, { cause });
    },
  );
  if (conf !== null || !isNamed) return conf ?? EMPTY_KRB5_CONF;
  const text = `cannot read ${paths.join(', ')}: it does not exist; name the krb5.conf of the realm`;
  throw new LoginError('CONFIGURATION', text);
}
