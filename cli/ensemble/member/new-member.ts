import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import {
  clientAddressesOf,
  parseServerLine,
  type ServerLine,
} from '../../../election/membership/server-line.ts';
import { isSameHost } from '../../../health/same-ensemble.ts';
import { CommandError, InvocationError } from '../../command/exit.ts';

const DEFAULT_PORTS = { port: 2888, electionPort: 3888, clientPort: 2181 } as const;
/** Largest id that Apache's manual permits. */
const MAX_ID = 255;

/** Describes the operand that `newMember` reads. */
export const ADDRESS_WORD = {
  describe:
    "the new server: zk4 (same ports as the other members), 'zk4:2888:3888;2181', or a 'server.4=…' line",
} as const;

/**
 * Reads the operand for a new member. Omitted ports are those of the first present member.
 *
 * @param id null for that in the operand, or the next free one
 * @param usesTls whether the command connects with TLS
 * @throws InvocationError
 */
export function newMember(
  operand: string,
  {
    id,
    config,
    usesTls = false,
  }: { readonly id: number | null; readonly config: QuorumConfig; readonly usesTls?: boolean },
): ServerLine {
  const [, ownId, text = operand] = /^server\.(\d{1,15})=(.*)$/.exec(operand) ?? [];
  const [first] = config.servers.values();
  const usual = {
    ...DEFAULT_PORTS,
    ...first?.addresses[0],
    ...(first?.client ? { clientPort: first.client.port } : {}),
  };
  // The port in a line accepts plain text, which the members may not have.
  const isTlsOnly = (usesTls || first?.secureClient !== undefined) && !publishesClients(config);
  const usualClient = `${isTlsOnly ? '' : usual.clientPort};${first?.secureClient?.port ?? ''}`;
  const [server = '', client = usualClient] = text.split(/;(.*)/s);
  const hasPorts = /:/.test(server.replace(/^\[.*\]/, ''));
  const full = hasPorts ? server : `${server}:${usual.port}:${usual.electionPort}`;
  const number = id ?? (ownId === undefined ? nextId(config) : Number(ownId));
  const line = parseServerLine(number, `${full};${client}`);
  if (typeof line !== 'string') return line;
  throw new InvocationError(
    `${operand} ${line}; write zk4, or 'zk4:2888:3888;2181' with the ports for the other servers, for elections and for clients`,
  );
}

/**
 * Returns a line without its client address if no member has one. Curator adopts the addresses in
 * the configuration, so its clients would all depend on this one server.
 */
export function asListed(line: ServerLine, config: QuorumConfig): ServerLine {
  return publishesClients(config) ? line : { ...line, client: null };
}

function publishesClients({ servers }: QuorumConfig): boolean {
  return [...servers.values()].some(({ client }) => client !== null);
}

/** Returns an id that is probably not that of a removed server. */
function nextId({ servers }: QuorumConfig): number {
  const next = Math.max(0, ...servers.keys()) + 1;
  if (next <= MAX_ID) return next;
  let free = 1;
  while ([...servers.keys()].some((id) => id === free)) free++;
  return free;
}

/** Returns the member that has the addresses of a line, with any id; undefined if there is none. */
export function memberAt(own: ServerLine, config: QuorumConfig): ServerLine | undefined {
  const places = placesOf(asListed(own, config));
  const found = [...config.servers.values()].find((line) => placesOf(line) === places);
  return found && { ...found, client: own.client };
}

/** Returns whether two servers are known to be on one machine. */
export function isOnSameHost(a: ServerLine, b: ServerLine): boolean {
  return a.addresses.some(({ host }) => b.addresses.some((other) => isSameHost(host, other.host)));
}

/** @throws CommandError if a member has the id of a new server */
export function checkIsFree({ id }: ServerLine, { servers }: QuorumConfig): void {
  if (!servers.has(toServerId(id))) return;
  throw new CommandError(
    `server ${id} exists at another address; choose another --id, or run okapi member replace ${id}`,
  );
}

/** @throws InvocationError if another member has a port of a new server on the same host */
export function checkPortsAreFree(own: ServerLine, { servers }: QuorumConfig): void {
  const portsOf = (line: ServerLine): readonly string[] =>
    line.addresses.flatMap(({ host, port, electionPort }) => [
      ...[port, electionPort].map((it) => `${host.toLowerCase()}:${it}`),
      ...clientAddressesOf(line).map((it) => `${(it.host ?? host).toLowerCase()}:${it.port}`),
    ]);
  for (const line of servers.values()) {
    const taken = portsOf(line).find((place) => portsOf(own).includes(place));
    if (line.id === own.id || taken === undefined) continue;
    throw new InvocationError(
      `cannot add server ${own.id}: server ${line.id} has the port ${taken}; name other ports, as in 'zk4:2889:3889;2182'`,
    );
  }
}

function placesOf({ addresses, client, secureClient }: ServerLine): string {
  const places = addresses.map(({ host, port, electionPort }) => `${host}:${port}:${electionPort}`);
  return [places.sort(), ...[client, secureClient].map((it) => [it?.host, it?.port])].join(';');
}
