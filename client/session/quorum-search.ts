import type { Endpoint } from '../connect-string.ts';
import type { ClientPorts } from '../ports.ts';
import { SessionDriver } from './session-driver.ts';
import type { SessionOptions, SessionRequest, SessionState } from './session-events.ts';

/** Limits the rate of moves if a load balancer leads back to the read-only server. */
const START_DELAY_MS = 1000;
const REJECTED_DELAY_MS = 30_000;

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
  const writable = { ...options, readOnly: false, resume: null, reopens: false };
  let found: Endpoint | null = null;
  let driver: SessionDriver<SessionRequest> | undefined;
  const start = (): void => {
    driver = new SessionDriver(writable, ports, (it) => {
      if (it.kind === 'state') onState(it.state, driver!);
    });
    driver.step({ kind: 'start' });
  };
  const onState = (state: SessionState, own: SessionDriver<SessionRequest>): void => {
    if (state === 'connected') {
      found = own.session.endpoint;
      own.step({ kind: 'close' });
    } else if (state === 'closed' && found !== null) onFound(found);
    else if (state === 'authFailed') timer = ports.clock.setTimer(REJECTED_DELAY_MS, start);
  };
  let timer = ports.clock.setTimer(START_DELAY_MS, start);
  return () => {
    found = null;
    timer.cancel();
    driver?.step({ kind: 'abandon' });
  };
}
