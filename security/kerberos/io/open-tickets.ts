import { randomBytes } from 'node:crypto';
import type { Credential, InitiatorPorts } from '../credential.ts';
import { KdcClient } from '../kdc-client.ts';
import type { Krb5Conf } from '../krb5-conf.ts';
import type { LoginOptions } from '../login-options.ts';
import type { Principal } from '../principal.ts';
import { HOST_PATTERN, serviceNamesOf } from '../service-names.ts';
import type { TicketRenewerPorts } from '../ticket-renewer.ts';
import { TicketSource } from '../ticket-source.ts';
import { credentialFiles } from './credential-files.ts';
import { KdcNetwork } from './kdc-network.ts';

export type OpenTicketsOptions = {
  readonly login: LoginOptions;
  readonly conf: Krb5Conf;
  /** Principal of the servers, in which `_HOST` stands for the host of each. */
  readonly service: string;
  /** Yields the names of a host that `_HOST` may stand for, the likeliest first. */
  readonly namesOfHost: (host: string) => AsyncIterable<string>;
  /** Ends all requests to the KDC. */
  readonly signal: AbortSignal;
};

/** The time and the randomness of this process. */
export const SYSTEM_INITIATOR: InitiatorPorts = { wallMs: () => Date.now(), random: randomBytes };

/** Timers that do not keep the process alive. */
export const TICKET_CLOCK: TicketRenewerPorts['clock'] = {
  wallMs: () => Date.now(),
  setTimer: (delayMs, fire) => {
    const timer = setTimeout(fire, Math.ceil(delayMs)).unref();
    return { cancel: () => clearTimeout(timer) };
  },
};

/** Returns a function that gets tickets with the files and the network of this machine. */
export function openTickets(options: OpenTicketsOptions): TicketRenewerPorts['fetch'] {
  const { login, conf, service, namesOfHost, signal } = options;
  const network = new KdcNetwork({ conf, signal });
  const ask = (realm: string, request: Buffer): Promise<Buffer> => network.ask(realm, request);
  const kdc = new KdcClient(conf, { ...SYSTEM_INITIATOR, ask });
  const source = new TicketSource({ ...SYSTEM_INITIATOR, ...credentialFiles(login, conf), kdc });
  return (given: string, previous: Credential | null) =>
    source.ticketFor(async function* (client: Principal) {
      const hosts = service.includes(HOST_PATTERN) ? namesOfHost(given) : [given];
      for await (const host of hosts) yield* serviceNamesOf(service, { host, client }, conf);
    }, previous);
}
