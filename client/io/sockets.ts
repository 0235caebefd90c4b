import { connect, type OnReadOpts, type Socket, type TcpSocketConnectOpts } from 'node:net';
import type { Endpoint } from '../connect-string.ts';
import { lookUpOrRecall } from './resolve.ts';

/** Opens sockets to servers, with TLS or in plain text. */
export interface Sockets {
  /** Event of a socket after which it can be used. */
  readonly openEvent: 'connect' | 'trusted';
  /** Why a server can close a new connection without a reply; completes a sentence about it. */
  readonly silentReasons: string;
  /** With TLS: the same if it has not even answered `srvr`, which needs no leader. */
  readonly refusal?: string;
  /**
   * Starts to connect.
   *
   * @param onread a buffer that receives all data, in place of the event `data`
   * @param localAddress source of the connection; by default the kernel chooses it
   */
  open(endpoint: Endpoint, onread?: OnReadOpts, localAddress?: string): Socket;
  /**
   * Explains an error of such a socket. Completes a sentence that begins with the server. For a
   * host name with several addresses, the message of Node.js is empty.
   */
  explain(error: NodeJS.ErrnoException, endpoint: Endpoint): string;
}

export const PLAIN_SOCKETS: Sockets = {
  openEvent: 'connect',
  silentReasons:
    'it has no leader yet, is drained or at a connection limit, expects TLS, or rejects this client',
  open: ({ host, port, address = host }, onread, localAddress) =>
    connect({
      host: address,
      port,
      noDelay: true,
      ...sourceOption(localAddress),
      ...(onread === undefined ? {} : { onread }),
    }),
  explain: explainNetworkError,
};

/** Returns the options of `connect` for a source, in whose family a name resolves, or for none. */
export function sourceOption(
  localAddress?: string,
): Pick<TcpSocketConnectOpts, 'localAddress' | 'family' | 'lookup'> {
  return localAddress === undefined
    ? { lookup: lookUpOrRecall }
    : { localAddress, family: localAddress.includes(':') ? 6 : 4 };
}

/** Explains errors that occur with and without TLS. */
export function explainNetworkError({ code, message }: NodeJS.ErrnoException): string {
  switch (code) {
    case 'ECONNREFUSED':
      return 'connection refused (ECONNREFUSED); no server listens there';
    case 'EAI_AGAIN':
      return `DNS does not answer (${code})`;
    case 'ENOTFOUND':
      return `unknown host name (${code})`;
    default:
      return message === '' ? `${code}` : message;
  }
}
