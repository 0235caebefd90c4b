import assert from 'node:assert/strict';
import type { RoutingEntry } from '../config/model.ts';
import { ipError } from '../kernel/address-commands.ts';
import { type CommandShell, runLine } from '../kernel/command-shell.ts';

/**
 * `ip -4 -batch -` and `ip -6 -batch -`. A rule takes its family from the process, and `ip` exits
 * on a name that it does not know, which must not delay the addresses.
 */
export type RoutingShells = Readonly<Record<4 | 6, CommandShell>>;

/**
 * Marks the routes and rules of `okapi vip`; `ip route` shows `proto 181`. The kernel deletes only
 * an entry whose protocol matches, so that an equal entry of another program stays.
 */
const ROUTING_PROTOCOL = 181;

const REMOVAL_ATTEMPTS = 3;

/**
 * The routes and rules of this process in the kernel. An entry stays as long as one owner, such as
 * an instance, wants it. Calls are executed one after the other.
 */
export class KernelRouting {
  readonly #shells: RoutingShells;
  readonly #wanted = new Map<string, readonly RoutingEntry[]>();
  #queue: Promise<unknown> = Promise.resolve();

  constructor(shells: RoutingShells) {
    this.#shells = shells;
  }

  /** Whether entries of an owner are set. */
  has(owner: string): boolean {
    return this.#wanted.has(owner);
  }

  /**
   * Adds the entries that are missing, and deletes those that the owner had and no longer wants.
   * Resolves with the reason why the first entry was refused; null if the kernel has all.
   */
  keep(owner: string, entries: readonly RoutingEntry[]): Promise<string | null> {
    const stale = this.#replace(owner, entries);
    return this.#enqueue(async () => {
      await this.#delete(stale);
      const problems: (string | null)[] = [];
      for (const entry of entries) problems.push(await this.#add(entry));
      return problems.find((it) => it !== null) ?? null;
    });
  }

  /** Deletes the entries of an owner, and `left`, which an earlier process may have set. */
  remove(owner: string, left: readonly RoutingEntry[] = []): Promise<void> {
    this.#wanted.set(owner, [...left, ...(this.#wanted.get(owner) ?? [])]);
    const stale = this.#replace(owner, []);
    return this.#enqueue(() => this.#delete(stale));
  }

  /**
   * Deletes all entries with the protocol of `okapi vip`, whichever process has set them. Resolves
   * with their number.
   */
  flush(): Promise<number> {
    return this.#enqueue(async () => {
      let count = 0;
      for (const family of [4, 6] as const) {
        const own = `protocol ${ROUTING_PROTOCOL}`;
        const rules = await this.#run(family, 'rule show');
        const mark = new RegExp(` proto ${ROUTING_PROTOCOL}\\b`);
        // Each command deletes the first rule with this protocol.
        for (const rule of (rules ?? '').split('\n')) {
          if (mark.test(rule) && (await this.#run(family, `rule del ${own}`)) === '') count += 1;
        }
        const routes = await this.#run(family, `route show table all ${own}`);
        if (!routes || ipError(routes) !== null) continue;
        await this.#run(family, `route flush table all ${own}`);
        count += routes.trim().split('\n').length;
      }
      return count;
    });
  }

  /** Changes what an owner wants, and returns its former entries that no owner wants now. */
  #replace(owner: string, entries: readonly RoutingEntry[]): readonly RoutingEntry[] {
    const before = this.#wanted.get(owner) ?? [];
    if (before === entries) return [];
    if (entries.length === 0) this.#wanted.delete(owner);
    else this.#wanted.set(owner, entries);
    const stale = new Map(before.map((it) => [routingText(it), it]));
    for (const entry of [...this.#wanted.values()].flat()) stale.delete(routingText(entry));
    return [...stale.values()];
  }

  async #add(entry: RoutingEntry): Promise<string | null> {
    const reply = await this.#run(entry.family, routingCommand(entry, entry.verb));
    const error =
      reply === null
        ? 'ip has ended, as on a table or scope that it does not know'
        : ipError(reply);
    if (error === null || /File exists/i.test(error)) return null;
    return `cannot set the ${routingText(entry)}: ${error}; correct the line or the network`;
  }

  async #delete(entries: readonly RoutingEntry[]): Promise<void> {
    for (const entry of entries.toReversed()) {
      // An error means that the kernel does not have the entry; null, that `ip` has ended.
      for (let attempt = 0; attempt < REMOVAL_ATTEMPTS; attempt++) {
        if ((await this.#run(entry.family, routingCommand(entry, 'del'))) !== null) break;
      }
    }
  }

  #enqueue<T>(job: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(job);
    this.#queue = result;
    return result;
  }

  #run(family: 4 | 6, line: string): Promise<string | null> {
    return runLine(this.#shells[family], line);
  }
}

/** Returns the line for `ip -batch` that adds or deletes a route or a rule. */
export function routingCommand(entry: RoutingEntry, verb: RoutingEntry['verb'] | 'del'): string {
  const { kind, selector, nexthops } = entry;
  const line = [kind, verb, selector, 'protocol', ROUTING_PROTOCOL, ...nexthops].join(' ');
  assert.match(line, /^[\w .:/@+-]+$/, 'a route or rule is a single command');
  return line;
}

/** Returns a text that is the same for equal entries, and names them in the log. */
export function routingText({ kind, family, selector, nexthops }: RoutingEntry): string {
  return [`IPv${family}`, kind, selector.replace(/^unicast /, ''), ...nexthops].join(' ');
}
