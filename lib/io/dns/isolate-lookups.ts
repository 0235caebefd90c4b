import dns, { type LookupOptions } from 'node:dns';
import { ResolverPool } from './resolver-pool.ts';
import type { Answer, Query } from './resolver-process.ts';
import type { IsolatedLookup } from './system-lookup.ts';

type Done = (...answer: Answer) => void;

/**
 * Moves all look-ups of this thread into child processes. Returns a function that ends these. It is
 * for our entry files: the client library must not change its user's program.
 *
 * Only getaddrinfo knows all names of a machine, and it cannot be cancelled. In this process, two
 * slow calls would block all others, take threads from the disk, and delay the exit. `dns.lookup`
 * is the documented default of all sockets, so replacing it also covers those of dependencies.
 */
export function isolateLookups(): () => Promise<void> {
  const own = { lookup: dns.lookup, lookupService: dns.lookupService };
  const pool = new ResolverPool(([name, ...args]) =>
    new Promise<Answer>((resolve) => {
      Reflect.apply(own[name], dns, [...args, (...answer: Answer) => resolve(answer)]);
    }).catch((error: Error): Answer => [error]),
  );
  // Callers share an answer, and may change their list of addresses.
  const ask = (query: Query, done: Done): void =>
    void pool.ask(query).then(([error, ...results]) => done(error, ...structuredClone(results)));
  const lookup = (host: string, ...rest: [Done] | [LookupOptions | number, Done]): void => {
    if (!canBeSlow(host)) return void Reflect.apply(own.lookup, dns, [host, ...rest]);
    const [given, done] = rest.length === 1 ? [{}, rest[0]] : rest;
    const options: LookupOptions = typeof given === 'number' ? { family: given } : { ...given };
    if (options.verbatim === undefined) options.order ??= dns.getDefaultResultOrder();
    ask(['lookup', host, options], done);
  };
  const isolated: IsolatedLookup = {
    whenReady: async (host) =>
      host === undefined || canBeSlow(host) ? pool.whenReady() : undefined,
  };
  Object.assign(dns, {
    lookup: Object.assign(lookup, isolated),
    lookupService: (address: string, port: number, done: Done) =>
      ask(['lookupService', address, port], done),
  });
  return () => pool.close();
}

/** Every system knows `localhost` (RFC 6761), so a health check starts no process. */
function canBeSlow(host: string): boolean {
  return !!host && host !== 'localhost' && process.getBuiltinModule('node:net').isIP(host) === 0;
}
