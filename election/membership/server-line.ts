/** One line of the form `SERVER_LINE_FORM`. */
export type ServerLine = {
  readonly id: number;
  /**
   * Addresses of the server, one per `|`-separated part. Peers connect to `port` (2888) for
   * replication, and to `electionPort` (3888) for elections.
   */
  readonly addresses: readonly ServerAddress[];
  readonly role: 'participant' | 'observer';
  /** Client address, after the `;`. Null if there is none. */
  readonly client: ClientAddress | null;
  /** Address for TLS clients, after a second `;`. Apache ZooKeeper reads it from 3.10 on. */
  readonly secureClient?: ClientAddress;
};

/** An address at which a server accepts clients. A null host means all interfaces. */
export type ClientAddress = { readonly host: string | null; readonly port: number };

/** An address at which peers reach a server. */
export type ServerAddress = {
  readonly host: string;
  readonly port: number;
  readonly electionPort: number;
};

/** Format of a server line, for messages. */
export const SERVER_LINE_FORM =
  'server.N=host:port:electionPort[:participant|observer][;[address:]clientPort][;[address:]secureClientPort]';

/**
 * Parses the value of `server.<id>=`. Returns a string with the reason if it is invalid.
 *
 * Several addresses of one server are separated by `|`. IPv6 addresses are in brackets.
 */
export function parseServerLine(id: number, text: string): ServerLine | string {
  const [serverPart = '', clientPart = '', securePart = '', ...rest] = text.split(';');
  if (rest.length > 0) return 'has more than two ;';
  const addresses: ServerAddress[] = [];
  const roles = new Set<ServerLine['role']>();
  for (const part of serverPart.split('|')) {
    const parsed = parseAddress(part.trim());
    if (typeof parsed === 'string') return parsed;
    addresses.push(parsed.address);
    if (parsed.role !== null) roles.add(parsed.role);
  }
  if (roles.size > 1) return 'has addresses of different roles';
  const client = parseClient(clientPart.trim());
  if (typeof client === 'string') return client;
  const secureClient = parseClient(securePart.trim());
  if (typeof secureClient === 'string') return secureClient;
  const [role = 'participant'] = roles;
  return { id, addresses, role, client, ...(secureClient && { secureClient }) };
}

/**
 * Returns the value of `server.<id>=` as Apache's server prints it: always with the role, and with
 * the full client address.
 */
export function formatServerLine({ addresses, role, client, secureClient }: ServerLine): string {
  const parts = [...addresses]
    .sort((a, b) => (a.host < b.host ? -1 : a.host > b.host ? 1 : 0))
    .map(({ host, port, electionPort }) => `${bracketed(host)}:${port}:${electionPort}`);
  const server = `${parts.join('|')}:${role}`;
  const ports = [client, secureClient].map((it) =>
    it ? `${bracketed(it.host ?? '0.0.0.0')}:${it.port}` : '',
  );
  return [server, ...ports].join(';').replace(/;+$/, '');
}

/** Returns the addresses of a line for plaintext and for TLS clients, as far as it has them. */
export function clientAddressesOf({ client, secureClient }: ServerLine): readonly ClientAddress[] {
  return [client, secureClient].flatMap((it) => it ?? []);
}

/** Returns a host as it stands before a port: an IPv6 address in brackets. */
export function bracketed(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}

function parseAddress(
  text: string,
): { address: ServerAddress; role: ServerLine['role'] | null } | string {
  const parts = splitHost(text);
  if (parts === undefined || parts.length < 3 || parts.length > 4) {
    return 'is not host:port:electionPort or host:port:electionPort:role';
  }
  const [host = '', portText = '', electionPortText = '', roleText] = parts;
  if (host === '') return 'has no host';
  const port = parsePort(portText);
  const electionPort = parsePort(electionPortText);
  if (port === undefined) return `has ${portText} instead of a port`;
  if (electionPort === undefined) return `has ${electionPortText} instead of a port`;
  if (port === electionPort)
    return `uses port ${port} for peers and for elections; they must differ`;
  const role = roleText?.trim().toLowerCase() ?? null;
  if (role !== null && role !== 'participant' && role !== 'observer') {
    return `has the role ${roleText}; it is participant or observer`;
  }
  return { address: { host, port, electionPort }, role };
}

function parseClient(text: string): ClientAddress | null | string {
  if (text === '') return null;
  const parts = splitHost(text);
  if (parts === undefined || parts.length > 2) return 'has no [address:]clientPort after the ;';
  const portText = parts.at(-1)!;
  const port = parsePort(portText);
  if (port === undefined) return `has ${portText} instead of the client port`;
  return { host: parts.length === 2 ? listenHost(parts[0]!) : null, port };
}

/**
 * Returns the addresses on which a server listens for peers: each address of its line, or all
 * interfaces.
 *
 * @param portOf returns the port to listen on
 */
export function listeningEndpointsOfLine(
  line: Pick<ServerLine, 'addresses'> | undefined,
  portOf: (address: ServerAddress) => number,
  onAllIps: boolean,
): readonly { readonly host: string | null; readonly port: number }[] {
  const places = (line?.addresses ?? []).map((address) => ({
    host: onAllIps ? null : listenHost(address.host),
    port: portOf(address),
  }));
  // On all interfaces, each port needs only one entry.
  return places.filter(
    ({ host, port }, index) =>
      places.findIndex((other) => other.host === host && other.port === port) === index,
  );
}

/**
 * Returns the host to listen on. Null for the wildcard addresses, which mean all interfaces, IPv4
 * and IPv6.
 */
export function listenHost(text: string): string | null {
  const host = text.replace(/^\[(.*)\]$/, '$1');
  return host === '' || host === '0.0.0.0' || host === '::' ? null : host;
}

/** Splits a text at colons, except within a bracketed IPv6 address, and removes the brackets. */
function splitHost(text: string): string[] | undefined {
  if (!text.startsWith('[')) return text.split(':').map((part) => part.trim());
  const match = /^\[([^\]]+)\](?::(.*))?$/.exec(text);
  if (match === null) return undefined;
  return [match[1]!, ...(match[2] === undefined ? [] : match[2].split(':'))];
}

function parsePort(text: string): number | undefined {
  if (!/^\d{1,5}$/.test(text)) return undefined;
  const port = Number(text);
  return port <= 65_535 ? port : undefined;
}
