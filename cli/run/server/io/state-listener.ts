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
  const notifier = process.env['NOTIFY_SOCKET'] ? new ServiceNotifier({ log }) : null;
  return (okapiState) => {
    notifier?.report(okapiState);
    // `okapi start` closes the channel when it has seen enough, or has been interrupted.
    if (!process.connected) return;
    process.send?.({ okapiState } satisfies StateMessage, undefined, undefined, () => {});
  };
}
