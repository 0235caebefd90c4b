import type { Endpoint } from '../connect-string.ts';
import type { ClientPorts } from '../ports.ts';
import { SessionDriver } from './session-driver.ts';
import type { SessionOptions, SessionRequest } from './session-events.ts';

/** Limits the rate of moves if a load balancer leads back to the read-only server. */
const START_DELAY_MS = 1000;

/**
 * Looks for a server that has a quorum, for a client whose server is read-only. It asks for a
 * session of its own, which only such a server grants; `isro` would depend on the whitelist.
 * Returns a function that ends the search.
 */
export function searchQuorum(
  options: SessionOptions,
  ports: ClientPorts,
  onFound: (endpoint: Endpoint) => void,
): () => void {
  const own = { ...options, readOnly: false, resume: null, reopens: false };
  let found: Endpoint | null = null;
  const driver: SessionDriver<SessionRequest> = new SessionDriver(own, ports, (delivery) => {
    if (delivery.kind !== 'state') return;
    if (delivery.state === 'connected') {
      found = driver.session.endpoint;
      driver.step({ kind: 'close' });
    } else if (delivery.state === 'closed' && found !== null) onFound(found);
  });
  const timer = ports.clock.setTimer(START_DELAY_MS, () => driver.step({ kind: 'start' }));
  return () => {
    found = null;
    timer.cancel();
    driver.step({ kind: 'abandon' });
  };
}
