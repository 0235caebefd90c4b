/** The resolver of the system. Named imports and `dns/promises` would bypass `isolateLookups`. */
import dns, { type LookupAddress, type LookupOptions } from 'node:dns';

/** What `isolateLookups` adds to `dns.lookup`, which is all that the bundles of a process share. */
export type IsolatedLookup = { readonly whenReady: (host?: string) => Promise<void> };

/** Resolves with all addresses of a host. Rejects with the error of getaddrinfo. */
export function lookUpHost(host: string, options: LookupOptions = {}): Promise<LookupAddress[]> {
  return new Promise((resolve, reject) => {
    dns.lookup(host, { ...options, all: true }, (error, found) =>
      error ? reject(error) : resolve(found),
    );
  });
}

/** Resolves with the name of an address. Rejects with the error of getnameinfo. */
export function lookUpAddress(address: string): Promise<string> {
  return new Promise((resolve, reject) => {
    dns.lookupService(address, 0, (error, name) => (error ? reject(error) : resolve(name)));
  });
}

/**
 * Resolves when a look-up can begin, so that a short time limit does not count a process's start.
 *
 * @param host absent for the look-up of an address
 */
export async function whenResolverReady(host?: string): Promise<void> {
  await (dns.lookup as Partial<IsolatedLookup>).whenReady?.(host);
}

/**
 * The default resolver reads resolv.conf only once, so it differs from a new one now only if the
 * program has called `setServers`. A later call replaces this function.
 */
const OF_SYSTEM =
  `${dns.promises.getServers()}` === `${new dns.Resolver().getServers()}`
    ? dns.promises.getServers
    : null;

/**
 * Returns a resolver for SRV records, which reads resolv.conf anew. It needs no thread, and ignores
 * the search path.
 */
export function recordResolver(): dns.promises.Resolver {
  const resolver = new dns.promises.Resolver({ timeout: 2000, tries: 2 });
  // A program that uses the client can have chosen its own name servers.
  if (dns.promises.getServers !== OF_SYSTEM) resolver.setServers(dns.promises.getServers());
  return resolver;
}
