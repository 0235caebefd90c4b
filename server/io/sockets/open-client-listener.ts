import type { Config } from '../../../config/config-type.ts';
import { addressesOf, setBackgroundTimer } from '../../../lib/io/listening-sockets.ts';
import { type ListenAddress, ListeningSet } from '../../../lib/listening-set.ts';
import type { ClientListener, SocketOwner } from './client-listener.ts';
import type { SocketListenerOptions } from './socket-listener.ts';

/** Creates the listener of one port, for every address of the host. Port 0 means any port. */
export function openClientListener(
  config: Config,
  { host, port, tls }: ListenAddress & Pick<SocketListenerOptions, 'tls'>,
  owner: SocketOwner,
): ClientListener {
  const { listenBacklog: backlog, tcpKeepAlive: keepAlive } = config;
  const acceptor = owner.createAcceptor({ tls, backlog, keepAlive });
  let set: ListeningSet | null = null;
  return {
    listen: () =>
      new Promise((onListening, onFailed) => {
        set = new ListeningSet(
          [{ host, port }],
          {
            resolve: addressesOf,
            open: (address, asked) => acceptor.open(address, asked),
            setTimer: setBackgroundTimer,
          },
          { onListening, onFailed },
        );
        set.start();
      }),
    updateTls: (context) => acceptor.updateTls(context),
    close: () => set?.close(),
  };
}
