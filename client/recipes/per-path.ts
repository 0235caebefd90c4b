/** State that all recipe objects of one client and one path share. */
import type { OkapiClient } from '../index.ts';

/** One use of a shared value. `end` must be called once; it returns whether it was the last use. */
export type Use<T> = { readonly value: T; readonly end: () => boolean };

/** Values that exist while they are in use. */
export class SharedPerPath<T> {
  readonly #clients = new WeakMap<OkapiClient, Map<string, { value: T; useCount: number }>>();

  use(client: OkapiClient, path: string, create: () => T): Use<T> {
    const entries = mapOf(this.#clients, client);
    const entry = entries.get(path) ?? { value: create(), useCount: 0 };
    entries.set(path, entry);
    entry.useCount++;
    return { value: entry.value, end: () => --entry.useCount === 0 && entries.delete(path) };
  }
}

/** A program can have a path for each of its users. */
const MAX_REMEMBERED_COUNT = 10_000;

/** Small values that outlast their use, for the paths that a client has used last. */
export class RememberedPerPath<T> {
  readonly #clients = new WeakMap<OkapiClient, Map<string, T>>();

  get(client: OkapiClient, path: string, create: () => T): T {
    const values = mapOf(this.#clients, client);
    const value = values.get(path) ?? create();
    values.delete(path);
    values.set(path, value);
    if (values.size > MAX_REMEMBERED_COUNT) values.delete(values.keys().next().value!);
    return value;
  }
}

function mapOf<T>(maps: WeakMap<OkapiClient, Map<string, T>>, client: OkapiClient): Map<string, T> {
  const map = maps.get(client) ?? new Map<string, T>();
  maps.set(client, map);
  return map;
}
