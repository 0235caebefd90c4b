import { REQUEST_HEADER, TICKET_HEADER } from '../../../subtree/api/api-query.ts';
import type { HttpRequest } from './http-message.ts';

const IPV4_ADDRESS = /^\d+(\.\d+){3}$/;
/** No host name has a colon. The first colon ends the first group, so the time is linear. */
const IPV6_ADDRESS = /^[\da-f.]*:[\da-f:.]*(%.*)?$/;

/** Host names under which a server may be addressed. */
export type HostNames = {
  /** Names of this machine, and those of its ports and of the members in the configuration. */
  readonly own: readonly string[];
  /** Names of `http.allowedHosts`; `*` permits every name, `.example.org` all names below it. */
  readonly allowed: readonly string[];
};

/**
 * Returns the host name of a request if it is not among `names`; null if it is.
 *
 * A browser sends requests of any page to any address that it can reach, also to this port. The
 * page cannot read the replies, unless its own name resolves to this server (DNS rebinding). Then
 * `Host` has that name. Only addresses and the names that the operator has given are safe: a
 * neighbour of the browser can answer for a private name (mDNS, LLMNR, DHCP).
 */
export function unknownHostOf({ headers }: HttpRequest, names: HostNames): string | null {
  const host = hostOf(headers['host'] ?? '');
  return isNamedHost(host, names) ? null : host;
}

/**
 * Returns whether a program that fetches URLs for others may have sent a request. Such a program
 * makes `Authorization: Basic` of `http://user:password@host`. A POST must have a body of the API.
 */
export function mayBeUrlAlone({ method, headers }: HttpRequest): boolean {
  return (
    method === 'GET' &&
    [REQUEST_HEADER, TICKET_HEADER, 'okapi-origin'].every((name) => headers[name] === undefined) &&
    !/^(digest |x509$)/.test(headers['authorization'] ?? '')
  );
}

/** Returns how a request shows that it comes from a page of another site; null if it does not. */
export function whyForeign({ headers }: HttpRequest): string | null {
  const { origin } = headers;
  if (headers['sec-fetch-site'] === 'cross-site') return 'the request is from another web site';
  if (origin !== undefined && !isOwnOrigin(origin, headers)) {
    return `the request is from a page of ${JSON.stringify(origin)}`;
  }
  return null;
}

/** As `whyForeign`, but also refuses the pages on other ports and on neighbouring hosts. */
export function whyForeignToApi(request: HttpRequest): string | null {
  const isNeighbour = request.headers['sec-fetch-site'] === 'same-site';
  return (
    whyForeign(request) ?? (isNeighbour ? 'the request is from a page of another origin' : null)
  );
}

/**
 * As `whyForeign`, but lets everybody fetch the files of the console, which contain no data. Links
 * come from other sites, and behind a proxy the request for a script has an unknown `Origin`.
 */
export function whyForeignToPage(request: HttpRequest): string | null {
  return request.method === 'GET' ? null : whyForeign(request);
}

/** Returns the name or address in a `Host` header, without port and brackets. */
function hostOf(header: string): string {
  const host = /^\[([^\]]*)\](:\d*)?$/.exec(header)?.[1] ?? header.replace(/:\d*$/, '');
  return host.replace(/\.$/, '').toLowerCase();
}

function isNamedHost(host: string, { own, allowed }: HostNames): boolean {
  if (host === '' || host === 'localhost') return true;
  if (IPV4_ADDRESS.test(host) || IPV6_ADDRESS.test(host)) return true;
  if (own.some((name) => hostOf(name) === host)) return true;
  return allowed.some((name) => {
    const lower = name.toLowerCase();
    return lower === '*' || lower === host || (lower.startsWith('.') && host.endsWith(lower));
  });
}

/**
 * Returns whether a page of `origin` was loaded from this server itself. Behind a proxy that
 * rewrites `Host`, the page repeats its origin in `Okapi-Origin`. A page of another origin cannot:
 * the browser first asks for permission, with a request that lacks the header and is refused.
 */
function isOwnOrigin(origin: string, headers: HttpRequest['headers']): boolean {
  const [, authority] = /^https?:\/\/([^/]+)$/i.exec(origin) ?? [];
  if (authority === undefined) return false;
  if (authority.toLowerCase() === headers['host']?.toLowerCase()) return true;
  return headers['okapi-origin'] === origin && headers['sec-fetch-site'] !== 'same-site';
}
