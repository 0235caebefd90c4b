import type { Server } from 'node:http';
import { createServer, type Server as NetServer } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { AdminTls } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import { openTls } from '../../../security/tls/io/open-tls.ts';
import { TlsAcceptor } from '../../../security/tls/io/tls-acceptor.ts';
import type { TlsContext } from '../../../security/tls/tls-settings.ts';
import { limitedLog } from '../../limited-log.ts';
import { SystemClock } from '../system-clock.ts';

export type SecureHttpOptions = {
  readonly tls: AdminTls;
  /** Time in which a client must complete the handshake. */
  readonly handshakeTimeoutMs: number;
  readonly log: Log;
  /** Called with each connection without TLS that is accepted. */
  readonly onPlainText: () => void;
  /** Called with the first context, and with each later one. */
  readonly onContext: (context: TlsContext) => void;
};

/** A port whose connections are secured before a server for HTTP gets them. */
export type SecureHttp = {
  /** Does not listen yet. */
  readonly port: NetServer;
  /** Ends the watch of the files. */
  readonly endWatch: () => void;
};

/**
 * Reads the files of TLS, and creates a port for HTTPS.
 *
 * @throws KeyStoreError, CipherSuiteError
 */
export async function secureHttp(server: Server, options: SecureHttpOptions): Promise<SecureHttp> {
  const { tls, log, onPlainText, onContext } = options;
  // Log for what clients can cause.
  const clientLog = limitedLog(log, new SystemClock());
  let acceptor: TlsAcceptor | null = null;
  const { context, endWatch } = await openTls(tls, {
    onChange: (changed) => {
      acceptor?.update(changed);
      onContext(changed);
      log.info({}, 'using the new certificates for new HTTPS connections');
    },
    onProblem: (reason) => log.error({ reason }, 'cannot use the new certificates for HTTPS'),
  });
  onContext(context);
  acceptor = new TlsAcceptor(
    {
      context,
      clientAuth: tls.clientAuth,
      acceptsPlainText: tls.acceptsPlainText,
      handshakeTimeoutMs: options.handshakeTimeoutMs,
    },
    {
      onSocket: (socket) => {
        if (!(socket instanceof TLSSocket)) onPlainText();
        // A client can close its side and still receive the reply.
        socket.allowHalfOpen = true;
        server.emit('connection', socket);
      },
      onFailed: (client, reason) =>
        clientLog.info({ client, reason }, 'TLS handshake failed (HTTPS)'),
    },
  );
  const accept = acceptor.accept.bind(acceptor);
  return { port: createServer({ noDelay: true, allowHalfOpen: true }, accept), endWatch };
}
