import type { Observation } from '../../../support/session-order.ts';
import type { GuardedWrite } from './lock-client.ts';
import type { RegisterOperation } from './register-client.ts';

/** Paths of the clients' znodes. The test creates them before it starts the clients. */
export const PATHS = {
  registers: ['/register-0', '/register-1', '/register-2'],
  /** Parent of one ephemeral node per session. */
  alive: '/alive',
  lock: '/lock',
  guarded: '/guarded',
} as const;

export type ClientOptions = {
  /** Prefix of the names of its sessions. */
  readonly name: string;
  readonly servers: string;
  /** Servers whose registers are compared at the end; by default, all. */
  readonly lastServers?: string;
  /** Those of the servers that are Apache ZooKeeper's; by default, none. */
  readonly apacheServers?: readonly string[];
  readonly seed: number;
  readonly sessionTimeoutMs: number;
  readonly registerClients: number;
  readonly lockClients: number;
  /** Maximum pause in ms between the operations of a session. */
  readonly maxRestMs: number;
};

/** Numbers of operations on registers and of writes under the lock, since the start. */
export type Workload = { readonly operations: number; readonly guardedWrites: number };

export type ClientCommand =
  | 'stop'
  /** The answer is 'exceeded' when the clients have done more than this. */
  | Workload
  /** The answer is 'alone' when no other process has sessions. */
  | 'wait until alone';

export type ClientMessage =
  /** All sessions are open. */
  | { readonly kind: 'ready' }
  | { readonly kind: 'alone' }
  | { readonly kind: 'exceeded' }
  | { readonly kind: 'report'; readonly report: ClientReport };

/** Results of a process of clients. */
export type ClientReport = {
  readonly operations: readonly RegisterOperation[];
  readonly observations: readonly Observation[];
  readonly guardedWrites: readonly GuardedWrite[];
  /** Sessions that were lost, or whose ephemeral node was lost. */
  readonly lost: readonly string[];
};
