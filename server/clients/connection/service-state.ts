import type { Timer } from '../../../lib/clock.ts';
import type { RetainedClients } from './retained-clients.ts';
import type { Service } from './service.ts';

/**
 * How a server treats its clients. `service` has the sessions, watches and requests of the
 * connections. Four-letter words get replies in every state.
 */
export type ServiceState =
  /** No service runs, and handshakes are refused. */
  | { readonly kind: 'refusing'; readonly service: null }
  /**
   * No service runs, and handshakes wait for the next one until `limit`. A client that is refused
   * tries the other servers, and would wait for seconds at a former leader that is frozen.
   */
  | { readonly kind: 'awaiting'; readonly service: null; readonly limit: Timer }
  | { readonly kind: 'serving'; readonly service: Service }
  /** The service of a witness, or of a leader with `leaderServes=no`. Handshakes are refused. */
  | { readonly kind: 'without clients'; readonly service: Service }
  /** A hand-over is being prepared. Pending requests get replies, and new ones wait unread. */
  | { readonly kind: 'deferring'; readonly service: Service }
  /**
   * The leader changes, and `service` has stopped. Its clients stay connected, and their new
   * requests wait unread. Replies and watch events wait as well, because the next leader may lack
   * the transactions that caused them.
   */
  | { readonly kind: 'retaining'; readonly service: Service; readonly retained: RetainedClients }
  | { readonly kind: 'stopped'; readonly service: null };

type Kind = ServiceState['kind'];

/** The states that can follow each state. A service never replaces one that still runs. */
export const SERVICE_TRANSITIONS: Readonly<Record<Kind, readonly Kind[]>> = {
  refusing: ['refusing', 'awaiting', 'serving', 'without clients', 'stopped'],
  awaiting: ['refusing', 'awaiting', 'serving', 'stopped'],
  serving: ['refusing', 'awaiting', 'deferring', 'retaining', 'stopped'],
  'without clients': ['refusing', 'awaiting', 'stopped'],
  deferring: ['refusing', 'awaiting', 'serving', 'retaining', 'stopped'],
  retaining: ['refusing', 'awaiting', 'serving', 'stopped'],
  stopped: [],
};
