import type { Socket } from 'node:net';
import {
  endpointToString,
  isUnresolved,
  parseConnectString,
} from '../../../client/connect-string.ts';
import { startClient } from '../../../client/io/connect.ts';
import { nodePorts } from '../../../client/io/node-ports.ts';
import { lookUp } from '../../../client/io/resolve.ts';
import { PLAIN_SOCKETS, type Sockets } from '../../../client/io/sockets.ts';
import type { SaslOptions } from '../../../client/sasl-options.ts';
import { EnsembleSessions } from '../ensemble-sessions.ts';
import { DIGEST_USER } from '../node-owner.ts';
import { connectionLimits, type OpenConnection } from '../server-connection.ts';
import { followName } from '../server-names.ts';
import { ClientConnection } from './client-connection.ts';
import { socketsLike } from './own-source-sockets.ts';

export type EnsembleOptions = {
  /** `host:port,host:port/chroot`. */
  readonly servers: string;
  /** Password of the instance (`auth_pass`); null for none. */
  readonly password: string | null;
  /** Password before a change, so that the nodes can be taken along, see `adopt`. */
  readonly oldPassword?: string | null;
  /** Longest lease time of the instances, which sets the time limits; default: the shortest. */
  readonly leaseMs?: number;
  /** For an ensemble that requires SASL. */
  readonly sasl?: SaslOptions | undefined;
};

/**
 * Opens a session with each server, also with each address of a name. Requests can be made at once.
 *
 * @param sockets opens each connection, also those after an interruption
 * @throws ConnectStringError
 */
export function openEnsemble(
  options: EnsembleOptions,
  sockets: Sockets = PLAIN_SOCKETS,
): EnsembleSessions {
  const { endpoints, chroot } = parseConnectString(options.servers);
  const { requestLimitMs } = connectionLimits(options.leaseMs ?? 0);
  const { clock } = nodePorts();
  const lookups: (() => void)[] = [];
  const onClose = (): void => {
    for (const end of lookups) end();
  };
  const { password } = options;
  const own = { chroot, password, requestLimitMs, serverCount: endpoints.length, onClose };
  const sessions = new EnsembleSessions([], own, clock);
  const open = (servers: string): (() => void) =>
    sessions.add(opener({ ...options, servers }, sockets));
  for (const endpoint of endpoints) {
    if (isUnresolved(endpoint)) lookups.push(followName(endpoint, { clock, lookUp, open }));
    else open(endpointToString(endpoint));
  }
  return sessions;
}

/** Returns the function that opens a session with the one server of `options`. */
function opener(options: EnsembleOptions, sockets: Sockets): OpenConnection {
  const { sessionTimeoutMs, handshakeTimeoutMs } = connectionLimits(options.leaseMs ?? 0);
  return (onState) => {
    let socket: Socket | undefined;
    const open: Sockets['open'] = (endpoint, onread) => {
      socket = sockets.open(endpoint, onread);
      return socket;
    };
    const client = startClient(
      {
        servers: options.servers,
        sessionTimeoutMs,
        handshakeTimeoutMs,
        // Ends a request that a server never answers, although it answers pings.
        requestTimeoutMs: sessionTimeoutMs,
        reconnectMinMs: 20,
        reconnectMaxMs: 250,
        ...(options.sasl && { sasl: options.sasl }),
        auth: [options.password, options.oldPassword]
          .flatMap((password) => password ?? [])
          .map((password) => ({ scheme: 'digest', credentials: `${DIGEST_USER}:${password}` })),
      },
      socketsLike(() => sockets, open),
    );
    client.onState((state) =>
      onState(state === 'connected' || state === 'expired' ? state : 'disconnected'),
    );
    return new ClientConnection(client, () => socket);
  };
}
