export type KdcAddress = { readonly host: string; readonly port: number };

const KDC_PORT = 88;

/**
 * Parses a value of `kdc` in krb5.conf. Returns null for a proxy over HTTPS, or an invalid text.
 *
 *     kdc = [ "tcp/" / "udp/" ] ( host / "[" IPv6 "]" ) [ ":" port ] / IPv6
 */
export function parseKdcAddress(text: string): KdcAddress | null {
  const address = text.replace(/^(tcp|udp)\//, '');
  const match =
    /^\[([^\]/]+)\](?::(\d{1,5}))?$/.exec(address) ??
    /^([^:/[\]]+)(?::(\d{1,5}))?$/.exec(address) ??
    /^([\da-f:]+)$/i.exec(address);
  const port = Number(match?.[2] ?? KDC_PORT);
  return match === null || port === 0 || port > 65_535 ? null : { host: match[1]!, port };
}
