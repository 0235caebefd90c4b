import type { OkapiClient } from '../../client/okapi-client.ts';
import type { Timer } from '../../lib/clock.ts';

/** Connections that servers may close in place of one reply, before a command fails. */
export const MAX_REFUSALS = 10;

/** Longer than an election. */
const QUIET_MS = 10_000;
/** A connection that lasts this long ends an outage. It is longer than the limit of a request. */
const STABLE_MS = 60_000;

/** Says once in each outage that a session has no connection, or loses one after the other. */
export function reportOutages(client: OkapiClient, report: (text: string) => void): void {
  const { clock } = client;
  let timer: Timer | null = null;
  let connectedMs = clock.monotonicMs();
  let lossCount = 0;
  const say = (what: string): void => report(`${what} (${client.lastFailure}); still trying`);
  client.onState((state) => {
    if (state === 'disconnected' && !client.hasEnded) {
      lossCount = clock.monotonicMs() - connectedMs < STABLE_MS ? lossCount + 1 : 1;
      if (lossCount === 2 * MAX_REFUSALS) say('each connection to a server is lost');
      timer = clock.setTimer(QUIET_MS, () => say('no connection to a server'));
    } else if (state === 'connected' || client.hasEnded) {
      timer?.cancel();
      connectedMs = clock.monotonicMs();
    }
  });
}
