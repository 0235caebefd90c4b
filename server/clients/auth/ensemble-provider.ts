import type { Id } from '../../../protocol/generated/data.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { AuthenticationProvider } from './authentication-provider.ts';

/**
 * The scheme `ensemble`: a client presents the name of the ensemble that it expects. It proves no
 * identity, and no ACL entry can have this scheme.
 */
export class EnsembleProvider implements AuthenticationProvider {
  readonly scheme = 'ensemble';
  readonly authenticates = false;
  readonly #names: readonly string[];
  readonly #metrics: ServerMetrics;

  /** @param names names of this ensemble; empty if every name is accepted */
  constructor(names: readonly string[], metrics: ServerMetrics) {
    this.#names = names;
    this.#metrics = metrics;
  }

  expectsOther(data: Uint8Array | null): boolean {
    if (data === null || data.length === 0 || this.#names.length === 0) {
      this.#metrics.ensemble_auth_skip.add(1);
      return false;
    }
    if (this.#names.includes(Buffer.from(data).toString('utf8'))) {
      this.#metrics.ensemble_auth_success.add(1);
      return false;
    }
    this.#metrics.ensemble_auth_fail.add(1);
    return true;
  }

  authenticate(): readonly Id[] {
    return [];
  }

  isValid(): boolean {
    return false;
  }

  matches(): boolean {
    return false;
  }

  keysMatching(): readonly string[] {
    return [];
  }

  userName(id: string): string {
    return id;
  }
}
