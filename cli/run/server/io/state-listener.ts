import type { Log } from '../../../../lib/log.ts';
import { ServiceNotifier } from '../../../../server/io/service-notifier.ts';
import type { ServerState, StateListener } from '../../../../server/server-state.ts';

/** Message of a server to `okapi start`. */
export type StateMessage = { readonly okapiState: ServerState };

/**
 * Returns the listener for the program that has started this process: systemd, which sets
 * NOTIFY_SOCKET, or `okapi start`, which opens a channel.
 */
export function stateListener(log: Log): StateListener {
  const listeners: StateListener[] = [];
  if ((process.env['NOTIFY_SOCKET'] ?? '') !== '') {
    const notifier = new ServiceNotifier({ log });
    listeners.push((state) => notifier.report(state));
  }
  if (process.send !== undefined) listeners.push(sendState);
  return (state) => {
    for (const listener of listeners) listener(state);
  };
}

function sendState(okapiState: ServerState): void {
  // `okapi start` closes the channel when it has seen enough, or has been interrupted.
  if (!process.connected) return;
  const message: StateMessage = { okapiState };
  process.send?.(message, undefined, undefined, () => {});
}
