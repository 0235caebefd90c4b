import { PLAIN_SOCKETS, type Sockets } from '../../../../client/io/sockets.ts';
import type { TlsOptions } from '../../../../client/tls-options.ts';
import type { LoginDefaults } from '../../login-defaults.ts';

/** How a command connects to servers. */
export type ServerAccess = {
  /** Option `tls` of a client. */
  readonly tls: TlsOptions | false;
  /** The same for connections without a session. */
  readonly sockets: Sockets;
  /** Servers and credentials of the client configuration; absent without that file. */
  readonly defaults?: LoginDefaults;
  /** With TLS: reads keys and certificates again. While they are unusable, the last ones stay. */
  readonly renewed?: () => Promise<ServerAccess>;
};

export const PLAIN_ACCESS: ServerAccess = { tls: false, sockets: PLAIN_SOCKETS };
