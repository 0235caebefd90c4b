import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../../../config/config-type.ts';
import { UNKNOWN_PORT } from '../../../config/myid.ts';
import type { ClientAddress, ServerLine } from '../../../election/membership/server-line.ts';
import type { ClientPortKind } from './member-host.ts';

/** The new address of a client port; null closes it. */
type PortChange = readonly [ClientPortKind, ClientAddress | null];

/** Decides which client ports a reconfig of this server's own line opens, moves and closes. */
export class PortChanges {
  #line: ServerLine | undefined;
  #open: Readonly<Record<ClientPortKind, ClientAddress | null>>;

  constructor({ servers, serverId, clientPort, clientPortAddress, secureClient }: Config) {
    this.#line = servers.find(({ id }) => id === serverId);
    this.#open = {
      plain: clientPort === UNKNOWN_PORT ? null : { host: clientPortAddress, port: clientPort },
      secure: secureClient && { host: secureClient.address, port: secureClient.port },
    };
  }

  /**
   * Returns the changes for a new line. A port closes if the line drops it and names the other one.
   * That comes first, because the other one may take its number.
   */
  follow(line: ServerLine): readonly PortChange[] {
    const [before, open] = [this.#line, this.#open];
    const { client, secureClient } = line;
    // An outdated `;2181` must not open a server whose zoo.cfg allows only TLS.
    const isTlsOnly = open.plain === null && !before?.secureClient && !secureClient;
    const next = {
      plain: isTlsOnly ? null : (client ?? (secureClient && before?.client ? null : open.plain)),
      secure: secureClient ?? (client && before?.secureClient ? null : open.secure),
    };
    if (client || secureClient) this.#line = line;
    this.#open = next;
    const order: readonly ClientPortKind[] =
      next.secure === null ? ['secure', 'plain'] : ['plain', 'secure'];
    return order
      .filter((kind) => !isDeepStrictEqual(next[kind], open[kind]))
      .map((kind) => [kind, next[kind]]);
  }
}
