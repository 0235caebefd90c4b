export type Address = {
  readonly host: string;
  readonly port: number;
  /** The IP address that is meant, if the name in `host` stands for several servers. */
  readonly address?: string;
};

/** Returns an address as it is written in a connect string. */
export function addressText({ host, port, address }: Address): string {
  if (host.startsWith('dns-srv://')) return host;
  if (address !== undefined) return `${host}=${addressText({ host: address, port })}`;
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** The client ports of one member; null if it is not known to have such a port. */
export type MemberPorts = { readonly plain: Address | null; readonly secure: Address | null };
