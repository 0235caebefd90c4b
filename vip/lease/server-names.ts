import { type Endpoint, endpointToString, serversAt } from '../../client/connect-string.ts';
import type { Timer } from '../../lib/clock.ts';
import type { Clock } from './ports.ts';

/** Interval at which a name is resolved again. */
const INTERVAL_MS = 5000;
/** Kubernetes omits a server that is not ready, as during an election. Its session stays. */
const MAX_MISS_COUNT = 2;

/**
 * Keeps a session with each server that a name stands for. While DNS fails, the sessions remain.
 * Returns a function that ends the lookups.
 */
export function followName(
  name: Endpoint,
  ports: {
    readonly clock: Pick<Clock, 'setTimer'>;
    readonly lookUp: (host: string) => Promise<readonly string[] | null>;
    /** Opens a session, and returns the function that closes it. */
    readonly open: (server: string) => () => void;
  },
): () => void {
  const sessions = new Map<string, { readonly close: () => void; missesLeft: number }>();
  let timer: Timer | undefined;
  let hasEnded = false;
  const keep = (endpoints: readonly Endpoint[], missesLeft: number = MAX_MISS_COUNT): void => {
    const servers = endpoints.map(endpointToString);
    for (const it of servers) {
      sessions.set(it, { close: sessions.get(it)?.close ?? ports.open(it), missesLeft });
    }
    for (const [it, session] of sessions) {
      if (servers.includes(it) || session.missesLeft-- > 0) continue;
      sessions.delete(it);
      session.close();
    }
  };
  const look = async (): Promise<void> => {
    const found = await ports.lookUp(name.host);
    if (hasEnded) return;
    if (found !== null) {
      // A name that had several servers keeps the session with its last one.
      const wasOne = sessions.size === 1 && sessions.has(endpointToString(name));
      keep(wasOne ? serversAt(name, found) : found.map((address) => ({ ...name, address })));
    }
    timer = ports.clock.setTimer(INTERVAL_MS, () => void look());
  };
  // Requests need not wait for the first lookup.
  keep([name], 0);
  void look();
  return () => {
    hasEnded = true;
    timer?.cancel();
  };
}
