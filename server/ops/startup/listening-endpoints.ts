import type { Config } from '../../../config/config-type.ts';
import type { WrittenName } from '../../../config/keys/keys.ts';
import {
  listeningEndpointsOfLine,
  type ServerAddress,
  type ServerLine,
} from '../../../election/membership/server-line.ts';

/** A port that a server listens on. */
export type ListeningEndpoint = {
  readonly role: 'clients' | 'elections' | 'followers' | 'observers';
  /** The key that sets the port. */
  readonly key: WrittenName;
  /** Name or address; null for all interfaces. */
  readonly host: string | null;
  readonly port: number;
};

/**
 * Returns the server line of this member; null for a standalone server, or if `myid` is unknown.
 */
export function ownLineOf({ ensemble, servers, serverId }: Config): ServerLine | null {
  return ensemble === null ? null : (servers.find(({ id }) => id === serverId) ?? null);
}

/**
 * Returns the ports that a server can listen on, except those that the operating system chooses.
 */
export function listeningEndpointsOf(config: Config): readonly ListeningEndpoint[] {
  const { clientPort, clientPortAddress: host, secureClient, ensemble } = config;
  const places: ListeningEndpoint[] = [
    { role: 'clients', key: 'clientPort', host, port: clientPort },
  ];
  if (secureClient !== null) {
    const { address, port } = secureClient;
    places.push({ role: 'clients', key: 'secureClientPort', host: address, port });
  }
  const own = ownLineOf(config);
  if (ensemble !== null && own !== null) {
    const add = (
      role: ListeningEndpoint['role'],
      key: WrittenName,
      portOf: (address: ServerAddress) => number,
    ): void => {
      for (const place of listeningEndpointsOfLine(own, portOf, ensemble.listensOnAllIps)) {
        places.push({ role, key, ...place });
      }
    };
    add('elections', `server.${own.id}`, ({ electionPort }) => electionPort);
    // An observer never leads.
    if (own.role !== 'observer') {
      add('followers', `server.${own.id}`, (address) => address.port);
      add('observers', 'observerMasterPort', () => ensemble.observerMasterPort ?? 0);
    }
  }
  return places.filter(({ port }) => port > 0);
}
