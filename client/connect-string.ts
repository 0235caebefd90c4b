/** Address of a server for clients; or `dns-srv://name` as `host`, with the port 0. */
export type Endpoint = {
  readonly host: string;
  readonly port: number;
  /** The IP address that is meant, if the name in `host` stands for several servers. */
  readonly address?: string;
};

/** Servers of an ensemble, and the path that replaces the root; '' for none. */
export type ConnectString = { readonly endpoints: readonly Endpoint[]; readonly chroot: string };

/** A connect string, or its servers one by one; the last one or each has the chroot. */
export type Servers = string | readonly string[];

/** An invalid connect string, or an invalid path. */
export class ConnectStringError extends Error {
  override readonly name: string = 'ConnectStringError';
  readonly connectString: string;

  constructor(connectString: string, reason: string, form: string = 'host:port[,host:port...]') {
    super(`'${connectString}': ${reason}; write ${form}[/chroot]`);
    this.connectString = connectString;
  }
}

/** Default port for clients. */
export const DEFAULT_PORT = 2181;

/** Begins the name of SRV records that list the servers, as in Apache ZooKeeper 3.10. */
export const SRV_PREFIX = 'dns-srv://';

/**
 * Parses `host:port,host:port/chroot` as ZooKeeper's clients do. The default port is 2181. An IPv6
 * address with a port needs brackets. A chroot of `/` is none. `name=address:port` is one
 * address of a name, whose certificate and Kerberos principal are still found by the name.
 * `dns-srv://name` can replace the list of hosts.
 *
 * @throws ConnectStringError
 */
export function parseConnectString(text: string): ConnectString {
  const { hosts, chroot: path } = splitChroot(text);
  const chroot = path === '/' ? '' : path;
  const isRecords = /^dns-srv:\/\/[\w.-]+$/.test(hosts);
  if (!isRecords && /dns-srv:\/\//i.test(text)) {
    throw new ConnectStringError(
      text,
      `${SRV_PREFIX} must come first, with one name and no port`,
      `${SRV_PREFIX}name`,
    );
  }
  if (chroot.endsWith('/') || chroot.includes('//')) {
    throw new ConnectStringError(text, `'${chroot}' is not a path`);
  }
  if (isRecords) return { endpoints: [{ host: hosts, port: 0 }], chroot };
  const endpoints = hosts
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map((part) => parseEndpoint(part, text));
  if (endpoints.length === 0) throw new ConnectStringError(text, 'there is no host');
  return { endpoints, chroot };
}

function splitChroot(text: string): { readonly hosts: string; readonly chroot: string } {
  const slash = text.indexOf('/', isSrvName(text) ? SRV_PREFIX.length : 0);
  const end = slash < 0 ? text.length : slash;
  return { hosts: text.slice(0, end), chroot: text.slice(end) };
}

/** Returns whether a host or a connect string names SRV records. */
export function isSrvName(text: string): boolean {
  return text.startsWith(SRV_PREFIX);
}

/** @throws ConnectStringError if the servers of an array have different chroots */
export function toConnectString(servers: Servers): string {
  if (typeof servers === 'string') return servers;
  const parts = servers.map(splitChroot);
  const chroot = parts.at(-1)?.chroot ?? '';
  if (parts.some((part) => part.chroot !== '' && part.chroot !== chroot)) {
    throw new ConnectStringError(
      servers.join(','),
      'a chroot differs from that of the last server',
    );
  }
  return parts.map(({ hosts }) => hosts).join(',') + chroot;
}

/** Returns `host:port` or `host=address:port`, with brackets around an IPv6 address. */
export function endpointToString({ host, port, address }: Endpoint): string {
  if (isSrvName(host)) return host;
  if (address !== undefined) return `${host}=${endpointToString({ host: address, port })}`;
  return `${isIpv6(host) ? `[${host}]` : host}:${port}`;
}

/** Returns whether an endpoint is only a name, which may stand for several servers. */
export function isUnresolved({ host, address }: Endpoint): boolean {
  if (isSrvName(host)) return true;
  return address === undefined && !isIpv6(host) && !/^[\d.]+$/.test(host);
}

export function isIpv6(address: string | undefined): boolean {
  return address?.includes(':') === true;
}

/**
 * Returns a server for each address of a name. One address of IPv4 and one of IPv6, as `localhost`
 * has, are one server, for which the system chooses the address. The addresses of SRV records are
 * `host:port`.
 */
export function serversAt(name: Endpoint, addresses: readonly string[]): readonly Endpoint[] {
  const distinct = [...new Set(addresses)];
  if (isSrvName(name.host)) return distinct.map((it) => parseHostAndPort(it, name.host));
  const isOne = new Set(distinct.map(isIpv6)).size === distinct.length;
  return isOne ? [name] : distinct.map((address) => ({ ...name, address }));
}

function parseEndpoint(part: string, text: string): Endpoint {
  const equals = part.indexOf('=');
  if (equals < 0) return parseHostAndPort(part, text);
  const host = part.slice(0, equals);
  const at = parseHostAndPort(part.slice(equals + 1), text);
  if (!/^[\w.-]+$/.test(host) || !/^[\da-f.:]+(%[\w.-]+)?$/i.test(at.host) || isUnresolved(at)) {
    throw new ConnectStringError(text, `'${part}' is not a name with one of its IP addresses`);
  }
  return { host, port: at.port, address: at.host };
}

function parseHostAndPort(part: string, text: string): Endpoint {
  const bracketed = /^\[([^\]]+)\](?::(\d+))?$/.exec(part);
  if (bracketed !== null) {
    return { host: bracketed[1] ?? '', port: parsePort(bracketed[2], text) };
  }
  const colon = part.indexOf(':');
  // More than one colon is an IPv6 address without brackets, hence without a port.
  if (colon < 0 || colon !== part.lastIndexOf(':')) return { host: part, port: DEFAULT_PORT };
  if (colon === 0) throw new ConnectStringError(text, `'${part}' has no host`);
  return { host: part.slice(0, colon), port: parsePort(part.slice(colon + 1), text) };
}

function parsePort(digits: string | undefined, text: string): number {
  if (digits === undefined) return DEFAULT_PORT;
  const port = Number(digits);
  if (!/^\d{1,5}$/.test(digits) || port < 1 || port > 65535) {
    throw new ConnectStringError(text, `'${digits}' is not a port`);
  }
  return port;
}
