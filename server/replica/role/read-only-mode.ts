import type { Config } from '../../../config/config-type.ts';
import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { ClientService } from '../../clients/connection/client-service.ts';
import { NOT_RETAINED } from '../../clients/connection/retained-clients.ts';
import type { Service, ServiceParts } from '../../clients/connection/service.ts';
import type { Clock } from '../../ports.ts';
import type { ReplicaStore } from '../store/replica-store.ts';
import { readOnlyService } from './read-only-service.ts';

/** Minimum time for which a server looks for a leader before it serves read-only clients. */
const MIN_DELAY_MS = 2000;

export type ReadOnlyModeParts = {
  readonly config: Pick<Config, 'tickTimeMs'>;
  readonly isEnabled: boolean;
  readonly replica: Pick<ReplicaStore, 'hasDatabase'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly clients: Pick<ClientService, 'readOnly' | 'state' | 'disconnectClients'>;
  /** Returns whether a silence has ended the last role, which Apache's server tolerates longer. */
  readonly hasLeftEarly: () => boolean;
  readonly serviceParts: () => ServiceParts;
  /** Runs the service until `clients.disconnectClients`. */
  readonly serve: (service: Service) => void;
};

/** Serves read-only clients while a member has found no leader for some time. */
export class ReadOnlyMode {
  readonly #parts: ReadOnlyModeParts;
  #timer: Timer | null = null;

  constructor(parts: ReadOnlyModeParts) {
    this.#parts = parts;
  }

  /** Starts to serve unless `end` is called in time. */
  expect(): void {
    const { config, isEnabled, clock, clients } = this.#parts;
    if (!isEnabled || this.#timer !== null || clients.readOnly) return;
    const delayMs = Math.max(MIN_DELAY_MS, config.tickTimeMs);
    this.#timer = clock.setTimer(delayMs, () => this.#serve());
  }

  /** Stops serving, because there is a leader. */
  end(): void {
    this.stop();
    const { clients } = this.#parts;
    if (clients.readOnly) clients.disconnectClients();
  }

  /** Does not start any more, because the server stops. */
  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #serve(): void {
    const { replica, clients, hasLeftEarly, log, serviceParts, serve } = this.#parts;
    this.#timer = null;
    const isRetaining = clients.state === 'retaining';
    // Without a database, clients would read an empty tree.
    if (!replica.hasDatabase || (isRetaining && hasLeftEarly())) {
      this.expect();
      return;
    }
    if (isRetaining) clients.disconnectClients(NOT_RETAINED.late);
    log.warn({}, 'no leader: serving read-only clients');
    serve(readOnlyService(serviceParts()));
  }
}
