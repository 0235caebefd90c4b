import type { OkapiClient } from '../../../client/okapi-client.ts';
import type { WatchListener } from '../../../client/watch.ts';
import { WatcherType } from '../../../protocol/watch-event.ts';

/** The client of a shell, for the time of one command. */
export type Loan = {
  readonly client: OkapiClient;
  /** Fails the pending and all later requests of the command with `reason`. */
  revoke(reason: Error): void;
  /** Removes the watches and listeners that the command has added. */
  end(): void;
};

const SUBSCRIPTIONS: readonly string[] = ['onState', 'onWatch', 'onConnectFailure'];

/**
 * Lends a client to a command that is written for a process of its own, whose end stops its
 * requests and watches. `close` of the lent client does nothing.
 */
export function lendClient(owner: OkapiClient): Loan {
  const cleanups: (() => void)[] = [];
  const pending = new Set<(reason: Error) => void>();
  let revoked: Error | null = null;

  const request = (method: (...args: unknown[]) => unknown, args: unknown[]): unknown => {
    if (revoked !== null) return Promise.reject(revoked);
    const [path, second] = args;
    const listener = typeof second === 'function' ? second : (second as { watch?: unknown })?.watch;
    if (typeof path === 'string' && typeof listener === 'function') {
      const options = { listener: listener as WatchListener, local: true };
      // This fails if the watch has fired or was removed.
      cleanups.push(() => void owner.removeWatches(path, WatcherType.Any, options).catch(() => {}));
    }
    return new Promise((resolve, reject) => {
      pending.add(reject);
      void Promise.resolve(method.apply(owner, args))
        .then(resolve, reject)
        .then(() => pending.delete(reject));
    });
  };

  const client: OkapiClient = new Proxy(owner, {
    get(_, name: string) {
      const member = Reflect.get(owner, name) as unknown;
      if (typeof member !== 'function') return member;
      const method = member as (...args: unknown[]) => unknown;
      if (name === 'close') return async () => {};
      if (name === 'transaction') return method.bind(client);
      if (!SUBSCRIPTIONS.includes(name)) return (...args: unknown[]) => request(method, args);
      return (listener: unknown) => {
        const stop = method.call(owner, listener) as () => void;
        cleanups.push(stop);
        return stop;
      };
    },
  });
  return {
    client,
    revoke: (reason) => {
      revoked = reason;
      for (const reject of pending) reject(reason);
      pending.clear();
    },
    end: () => {
      for (const cleanup of cleanups.splice(0)) cleanup();
    },
  };
}
