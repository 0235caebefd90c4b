import type { PeerKerberosConfig } from '../../config/config-type.ts';
import type { QuorumConfig } from '../../election/membership/quorum-config.ts';
import {
  hostsOfMembers,
  type MemberHosts,
  type PeerAuthorizationRules,
  refusalOf,
} from '../../election/sasl/peer-authorization.ts';
import type { PeerAcceptor, PeerKerberos } from '../../election/sasl/sasl-peers.ts';
import type { Log } from '../../lib/log.ts';
import { LogRateLimiter } from '../../lib/log-rate-limiter.ts';
import { isWildcard } from '../../protocol/election-handshake.ts';
import { KerberosAcceptor } from '../../security/kerberos/acceptor.ts';
import { canonicalHost } from '../../security/kerberos/io/canonical-host.ts';
import { followKeytab } from '../../security/kerberos/io/follow-keytab.ts';
import {
  openTickets,
  SYSTEM_INITIATOR,
  TICKET_CLOCK,
} from '../../security/kerberos/io/open-tickets.ts';
import { LoginError } from '../../security/kerberos/login-error.ts';
import {
  formatPrincipal,
  type Principal,
  parsePrincipal,
  showPrincipal,
} from '../../security/kerberos/principal.ts';
import type { ReplayCache } from '../../security/kerberos/replay-cache.ts';
import { TicketError } from '../../security/kerberos/ticket-error.ts';
import { TicketRenewer, type TicketRenewerPorts } from '../../security/kerberos/ticket-renewer.ts';
import { gssapiLogin } from '../../security/sasl/gssapi/gssapi-login.ts';
import { GssapiServer } from '../../security/sasl/gssapi/gssapi-server.ts';

export type OwnServer = {
  /** The member for which no ticket is needed. */
  readonly ownId: number | null;
  /** The logins that all ports of the server have seen. */
  readonly replays: ReplayCache;
};

/** Interval between two log messages about the ticket for the same host. */
const SAME_MESSAGE_MS = 60_000;
/** Shortest interval between two rounds of lookups that refused servers cause. */
const LOOKUP_INTERVAL_MS = 5000;

/**
 * Starts Kerberos between servers. It asks no KDC before `setMembers`, and never waits for one.
 *
 * @param server null for a command
 */
export function openPeerKerberos(
  config: PeerKerberosConfig,
  server: OwnServer | null,
  log: Pick<Log, 'info' | 'warn'>,
): PeerKerberos {
  const closed = new AbortController();
  const names = new MemberNames(config.canonicalizesHosts);
  const fetch = peerTickets(config, closed.signal);
  let onRecovered = (): void => {};
  const onAttempt = ticketLog(log);
  const tickets =
    fetch &&
    new TicketRenewer({ clock: TICKET_CLOCK, fetch, onAttempt, onRecovered: () => onRecovered() });
  const keytab = config.server && followKeytab(config.server, log);
  const acceptor =
    keytab &&
    new KerberosAcceptor({
      ...config.conf,
      principal: config.server!.principal,
      keytab,
      ...(server && { replays: server.replays }),
    });
  return {
    acceptor: acceptor && peerAcceptor(acceptor, config.admission, names, tickets),
    login: tickets && gssapiLogin(tickets, SYSTEM_INITIATOR),
    get remainingMs() {
      return tickets?.remainingMs ?? null;
    },
    setMembers: (configs, admitted = configs) => {
      if (closed.signal.aborted) return;
      names.set(hostsOfMembers(admitted));
      const others = configs
        .flatMap(({ servers }) => [...servers.values()])
        .filter(({ id }) => id !== server?.ownId);
      tickets?.keep(others.flatMap(({ addresses }) => addresses.map(({ host }) => host)));
    },
    onTicketsBack: (listener) => {
      onRecovered = listener;
    },
    close: () => {
      closed.abort();
      tickets?.keep([]);
      keytab?.stop();
    },
  };
}

/** Gets a ticket for each member once. Returns the distinct failures, each with a remedy. */
export async function tryPeerTickets(
  config: PeerKerberosConfig,
  members: QuorumConfig,
): Promise<readonly LoginError[]> {
  const fetch = peerTickets(config, new AbortController().signal);
  if (fetch === null) return [];
  // A wildcard is this server's own address.
  const hosts = [...hostsOfMembers([members]).values()].flat().filter((host) => !isWildcard(host));
  const results = await Promise.allSettled([...new Set(hosts)].map((host) => fetch(host, null)));
  const failures = results.flatMap((it) => (it.status === 'rejected' ? [it.reason] : []));
  for (const failure of failures) if (!(failure instanceof LoginError)) throw failure;
  return [...new Map(failures.map((it: LoginError) => [it.message, it])).values()];
}

/** Returns the function that gets tickets for other members; null if this server needs none. */
function peerTickets(
  { learner, conf, servicePrincipal, canonicalizesHosts }: PeerKerberosConfig,
  signal: AbortSignal,
): TicketRenewerPorts['fetch'] | null {
  async function* namesOfHost(host: string): AsyncIterable<string> {
    yield (canonicalizesHosts ? await canonicalHost(host) : null) ?? host;
  }
  if (learner === null) return null;
  return openTickets({ login: learner, conf, service: servicePrincipal, namesOfHost, signal });
}

function peerAcceptor(
  acceptor: KerberosAcceptor,
  rules: PeerAuthorizationRules,
  names: MemberNames,
  tickets: TicketRenewer | null,
): PeerAcceptor {
  return {
    newExchange: () => new GssapiServer({ ...SYSTEM_INITIATOR, acceptor, authorize: nameOfPeer }),
    refusalOf: (name, sid) => {
      const refusal = refusalOf({ principal: parsePrincipal(name, null), sid }, rules, names.all);
      // The name of a member that was not in DNS a moment ago can be there now.
      if (refusal !== null) names.refresh();
      // The KDC may be back, and this server may have to follow the other one in a moment.
      else tickets?.retry();
      return refusal;
    },
  };
}

/** Returns a name that `parsePrincipal` reads. @throws TicketError */
function nameOfPeer(principal: Principal): string {
  const { components, realm } = principal;
  if (components.length > 0 && ![...components, realm].includes('')) {
    return formatPrincipal(principal);
  }
  const why = `${showPrincipal(principal)} has an empty part`;
  throw new TicketError('principal', why, 'let the server log in as service/host');
}

/** The hosts of the members, with their canonical names as far as DNS has told them. */
class MemberNames {
  readonly #canonicalizes: boolean;
  readonly #lookups = new LogRateLimiter({ intervalMs: LOOKUP_INTERVAL_MS });
  readonly #canonical = new Map<string, string>();
  #written: MemberHosts = new Map();

  constructor(canonicalizes: boolean) {
    this.#canonicalizes = canonicalizes;
  }

  get all(): MemberHosts {
    const namesOf = (host: string): readonly string[] => [host, this.#canonical.get(host) ?? host];
    return new Map(
      [...this.#written].map(([id, hosts]) => [id, [...new Set(hosts.flatMap(namesOf))]]),
    );
  }

  set(written: MemberHosts): void {
    this.#written = written;
    this.#lookUp();
  }

  refresh(): void {
    if (this.#lookups.passes('', performance.now())) this.#lookUp();
  }

  #lookUp(): void {
    if (!this.#canonicalizes) return;
    for (const host of new Set([...this.#written.values()].flat())) {
      void canonicalHost(host).then((name) => name !== null && this.#canonical.set(host, name));
    }
  }
}

/** Logs the first ticket for a host, each failure once a minute, and the end of failures. */
function ticketLog(log: Pick<Log, 'info' | 'warn'>): NonNullable<TicketRenewerPorts['onAttempt']> {
  const repeats = new LogRateLimiter({ intervalMs: SAME_MESSAGE_MS });
  const working = new Set<string>();
  return (host, held, error) => {
    const endsInSeconds = held && Math.floor((held.endMs - Date.now()) / 1000);
    if (error === null) {
      if (held === null || working.has(host)) return;
      working.add(host);
      const [principal, service] = [held.client, held.service].map(showPrincipal);
      log.info({ host, principal, service, endsInSeconds }, 'got a Kerberos ticket for a server');
      return;
    }
    working.delete(host);
    if (!repeats.passes(`${host} ${error.code} ${held === null}`, performance.now())) return;
    const facts = { host, cause: error.code, reason: error.message };
    if (held === null) {
      log.warn(facts, 'no Kerberos ticket for a server; this server cannot connect to it');
    } else {
      log.warn({ ...facts, endsInSeconds }, 'cannot renew the Kerberos ticket for a server');
    }
  };
}
