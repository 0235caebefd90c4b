import { isIP, type LookupFunction } from 'node:net';
import { lookUpHost } from '../../lib/io/dns/system-lookup.ts';
import { LogRateLimiter } from '../../lib/log-rate-limiter.ts';
import type { NameFailure, Trace } from '../ports.ts';

/** IP address of a host. `family` is 4 or 6. */
export type HostAddress = { readonly address: string; readonly family: number };

/** Resolves with the addresses of a host. */
export type Resolve = (host: string) => Promise<readonly HostAddress[]>;

/** Time after which a look-up counts as unanswered; less than the limit of a probe. */
const SLOW_MS = 2000;
const SAME_MESSAGE_MS = 60_000;
/** Servers that are no members also name hosts. */
const MAX_FAILURE_COUNT = 1000;

/** Resolves the host names of servers, each time anew, and remembers which of them fail. */
export class PeerNames {
  readonly #resolve: Resolve;
  readonly #log: Trace | undefined;
  readonly #failures = new Map<string, NameFailure>();
  readonly #repeats = new LogRateLimiter({ intervalMs: SAME_MESSAGE_MS });

  constructor(resolve: Resolve = lookUpHost, log?: Trace) {
    this.#resolve = resolve;
    this.#log = log;
  }

  readonly lookup: LookupFunction = (host, options, callback) => {
    this.#find(host).then(
      (all) => {
        const found = all.filter(({ family }) => !options.family || family === options.family);
        const [first] = found;
        if (first === undefined) callback(new Error(`${host} has no usable address`), '', 0);
        else if (options.all === true) callback(null, [...found]);
        else callback(null, first.address, first.family);
      },
      (error: Error) => callback(error, '', 0),
    );
  };

  /** Returns all addresses of a host name. For an IP address, returns the address itself. */
  async addressesOf(host: string): Promise<readonly string[]> {
    return isIP(host) === 0 ? (await this.#find(host)).map(({ address }) => address) : [host];
  }

  failureOf(host: string): NameFailure | undefined {
    return this.#failures.get(host);
  }

  async #find(host: string): Promise<readonly HostAddress[]> {
    const timer = setTimeout(() => this.#onFailed(host, 'unanswered'), SLOW_MS).unref();
    try {
      const found = await this.#resolve(host);
      this.#failures.delete(host);
      return found;
    } catch (error) {
      const isUnknown = (error as NodeJS.ErrnoException).code === 'ENOTFOUND';
      this.#onFailed(host, isUnknown ? 'unknown' : 'unanswered');
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  #onFailed(host: string, failure: NameFailure): void {
    if (this.#failures.size >= MAX_FAILURE_COUNT) this.#failures.clear();
    this.#failures.set(host, failure);
    // It is normal that a pod that does not run has no name.
    if (failure === 'unknown' || !this.#repeats.passes(host, performance.now())) return;
    this.#log?.warn(
      { host },
      'cannot resolve the name of a server: DNS does not answer; if that server runs, check the name servers in /etc/resolv.conf',
    );
  }
}
