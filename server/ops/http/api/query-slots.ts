import { ApiError } from '../../../../subtree/api/api-error.ts';
import type { ApiRequest } from './api-handler.ts';

/** Queries that run at a time. One address cannot take all; an undo needs two. */
const RUNNING = { total: 3, perAddress: 2 } as const;
const WAITING = { total: 64, perAddress: 32 } as const;

type Waiter = { readonly address: string; readonly start: () => void };

/** Limits the number of queries that run, and of those that wait; first come, first served. */
export class QuerySlots {
  readonly #running: { readonly address: string }[] = [];
  readonly #waiting: Waiter[] = [];

  /**
   * Resolves with the function that releases the slot. Rejects with ApiError BUSY, or with the
   * reason of `signal`.
   */
  take(address: string, signal: AbortSignal): Promise<() => void> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      if (!hasRoom(this.#running, address, RUNNING) && !hasRoom(this.#waiting, address, WAITING)) {
        throw new ApiError('BUSY', 'too many queries are waiting', 'try again');
      }
      const onAbort = (): void => {
        remove(this.#waiting, waiter);
        reject(signal.reason);
      };
      const start = (): void => {
        signal.removeEventListener('abort', onAbort);
        resolve(() => {
          remove(this.#running, waiter);
          this.#admit();
        });
      };
      const waiter = { address, start };
      signal.addEventListener('abort', onAbort);
      this.#waiting.push(waiter);
      this.#admit();
    });
  }

  /** Executes `work` in a slot of the request's caller. */
  async run<T>({ caller, signal }: ApiRequest, work: () => Promise<T>): Promise<T> {
    const release = await this.take(caller.address, signal);
    return work().finally(release);
  }

  #admit(): void {
    for (const waiter of [...this.#waiting]) {
      if (!hasRoom(this.#running, waiter.address, RUNNING)) continue;
      remove(this.#waiting, waiter);
      this.#running.push(waiter);
      waiter.start();
    }
  }
}

function hasRoom(
  list: readonly { readonly address: string }[],
  address: string,
  { total, perAddress }: { readonly total: number; readonly perAddress: number },
): boolean {
  return list.length < total && list.filter((it) => it.address === address).length < perAddress;
}

function remove<T>(list: T[], item: T): void {
  const at = list.indexOf(item);
  if (at >= 0) list.splice(at, 1);
}
