import {
  type Endpoint,
  endpointToString,
  isSrvName,
  isUnresolved,
  serversAt,
} from '../../../../client/connect-string.ts';
import { lookUpOrRecall, resolveServers } from '../../../../client/io/resolve.ts';
import type { HttpLink, ServerLinks } from '../../../command/context.ts';
import { KeptConnection, type KeptConnectionPorts } from './kept-connection.ts';

/** A name that DNS does not answer must not delay the other servers for longer. */
const LOOKUP_MS = 1000;

/** Returns the links to the servers that `named` stand for. A server keeps its link. */
export function serverLinks(named: readonly Endpoint[], ports: KeptConnectionPorts): ServerLinks {
  let links = new Map<string, HttpLink>();
  let endpoints = named;
  return async () => {
    // The last records remain while DNS fails.
    endpoints = named.some(({ host }) => isSrvName(host))
      ? ((await resolveServers(named[0]!)) ?? endpoints)
      : (await Promise.all(named.map(serversOf))).flat();
    links = new Map(
      endpoints.map((endpoint) => {
        const name = endpointToString(endpoint);
        return [name, links.get(name) ?? new KeptConnection(endpoint, ports)];
      }),
    );
    return links;
  };
}

/** An unknown name remains, so that its connection reports the error. */
async function serversOf(name: Endpoint): Promise<readonly Endpoint[]> {
  if (!isUnresolved(name)) return [name];
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, LOOKUP_MS, [name]);
    lookUpOrRecall(name.host, { all: true }, (_error, found) => {
      clearTimeout(timer);
      const addresses = Array.isArray(found) ? found.map(({ address }) => address) : [];
      resolve(serversAt(name, addresses));
    });
  });
}
