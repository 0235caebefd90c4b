import {
  type ACL,
  ErrorCode,
  type OkapiClient,
  type WatchEvent,
  WatcherType,
} from '../../index.ts';
import { SharedPerPath } from '../per-path.ts';
import { childPath, ensurePath, nullIf, removeRecursiveWatch, repeat } from '../requests.ts';
import { positionOf } from '../sorted-names.ts';
import { Turns } from '../turns.ts';
import { Wakeup } from '../waiting.ts';
import { WatchSet } from '../watching.ts';
import { DelaySchedule } from './delay-schedule.ts';
import type { QueueLayout } from './queue-layout.ts';

/** How long a view outlasts its last use. The more names it has, the more a new one costs. */
const LINGER = { leastMs: 50, perItemMs: 10, mostMs: 300_000 } as const;
/** Servers send no events for znodes that the client may not read, so a waiter counts them. */
const RECOUNT_MS = 30_000;

const WATCHED = ['entries', 'taken', 'delays'] as const;
const VIEWS = new SharedPerPath<QueueView>();

/**
 * The names in a queue, for all consumers of one client. It lists them once, and then follows the
 * events of recursive watches. It can lag: only a claim decides who has an item.
 */
export class QueueView {
  /** `refresh` and `changed` need a turn. */
  readonly turns: Turns = new Turns();
  readonly #client: OkapiClient;
  readonly #layout: QueueLayout;
  readonly #delays: DelaySchedule;
  readonly #wakeup = new Wakeup();
  readonly #childWatch: WatchSet;
  readonly #stopListening: () => void;
  #entries = new Set<string>();
  #taken = new Set<string>();
  #free: string[] = [];
  /** Claims of the last listing, which this client may be unable to read. */
  #unprobed: readonly string[] = [];
  #hasHiddenClaims = false;
  #isStale = true;
  #eventCount = 0;
  /** The events during a listing, which can be older or newer than it; otherwise null. */
  #backlog: WatchEvent[] | null = null;
  #watching: Promise<unknown> = Promise.resolve();
  #endLinger: (() => void) | null = null;

  private constructor(client: OkapiClient, layout: QueueLayout) {
    this.#client = client;
    this.#layout = layout;
    this.#delays = new DelaySchedule(client, layout);
    this.#childWatch = new WatchSet(client, this.#wakeup.notify, WatcherType.Children);
    this.#stopListening = client.onState((state) => {
      if (state !== 'connected') this.invalidate();
      if (client.hasEnded) this.#endLinger?.();
    });
  }

  /** Returns the client's view of a queue. `end` must be called once. */
  static use(client: OkapiClient, layout: QueueLayout): { view: QueueView; end: () => void } {
    const { value, end } = VIEWS.use(client, layout.entries, () => new QueueView(client, layout));
    return { view: value, end: () => value.#linger(end) };
  }

  /** Sorted names of the items that are neither claimed nor delayed. */
  get free(): readonly string[] {
    return this.#free;
  }

  get eventCount(): number {
    return this.#eventCount;
  }

  /** Makes the next `refresh` list the names again. */
  invalidate(): void {
    this.#isStale = true;
    this.#wakeup.notify();
  }

  /** Catches up with the server, creates missing parents, and ends the delays that are over. */
  async refresh(acl: readonly ACL[], signal: AbortSignal | undefined): Promise<void> {
    const client = this.#client;
    const paths = [this.#layout.entries, this.#layout.taken];
    const before = this.#eventCount;
    // The replies follow the events of all earlier changes.
    const read = () => Promise.all(paths.map((path) => client.exists(path)));
    const stats = await repeat(client, read, signal);
    const counts = [this.#entries.size, this.#taken.size];
    if (before === this.#eventCount && stats.some((it, at) => it?.numChildren !== counts[at])) {
      this.#isStale = true;
    }
    for (const [at, path] of paths.entries()) {
      if (stats[at] === null) await ensurePath(client, path, { acl, signal });
    }
    while (this.#isStale) await this.#load(signal);
    await this.#delays.endDue(acl, signal);
  }

  /** Resolves when another `refresh` may find a free item. Rejects if a delay cannot be ended. */
  async changed(signal: AbortSignal | undefined): Promise<void> {
    const client = this.#client;
    this.#delays.throwIfRefused();
    await repeat(client, () => this.#watchHiddenClaims(), signal);
    const waitMs = Math.ceil(Math.min(this.#delays.waitMs, RECOUNT_MS));
    await this.#wakeup.waitAtMost(client, waitMs, signal, client.sessionSignal);
  }

  /** Only a child watch reports the end of a claim that this client may not read. */
  async #watchHiddenClaims(): Promise<void> {
    const [{ taken }, unprobed] = [this.#layout, this.#unprobed];
    if (!this.#hasHiddenClaims && unprobed.length > 0) {
      const delayed = this.#delays.items();
      const probe = async (name: string): Promise<void> => {
        const read = nullIf(ErrorCode.NONODE, this.#client.getData(childPath(taken, name)));
        const node = await nullIf(ErrorCode.NOAUTH, read);
        this.#hasHiddenClaims ||= node === null && this.#taken.has(name) && !this.#isStale;
      };
      await Promise.all(
        unprobed.filter((it) => this.#taken.has(it) && !delayed.has(it)).map(probe),
      );
      if (this.#unprobed === unprobed) this.#unprobed = [];
    }
    if (!this.#hasHiddenClaims) return;
    const names = new Set(await nullIf(ErrorCode.NONODE, this.#childWatch.getChildren(taken)));
    if ([...this.#taken].some((it) => !names.has(it))) this.invalidate();
  }

  async #load(signal: AbortSignal | undefined): Promise<void> {
    const client = this.#client;
    const paths = WATCHED.map((it) => this.#layout[it]);
    const attempt = async (): Promise<(readonly string[])[]> => {
      this.#isStale = false;
      this.#backlog = [];
      const added = paths.map((path) => client.addWatch(path, this.#onEvent, { recursive: true }));
      this.#watching = Promise.allSettled(added);
      await Promise.all(added);
      return await Promise.all(paths.map((path) => listNames(client, path)));
    };
    try {
      const [entries = [], taken = [], delays = []] = await repeat(client, attempt, signal);
      this.#entries = new Set(entries);
      this.#taken = new Set(taken);
      this.#unprobed = taken;
      this.#free = entries.filter((name) => !this.#taken.has(name)).sort();
      this.#delays.clear();
      for (const name of delays) this.#delays.add(name);
      for (const event of this.#backlog ?? []) this.#apply(event);
    } catch (error) {
      this.#isStale = true;
      throw error;
    } finally {
      this.#backlog = null;
    }
  }

  readonly #onEvent = (event: WatchEvent): void => {
    this.#eventCount++;
    if (this.#backlog === null) this.#apply(event);
    else this.#backlog.push(event);
  };

  #apply({ type, path }: WatchEvent): void {
    if (type === 'PersistentWatchRemoved') this.invalidate();
    if (type !== 'NodeCreated' && type !== 'NodeDeleted') return;
    const slash = path.lastIndexOf('/');
    const [parent, name] = [path.slice(0, slash), path.slice(slash + 1)];
    const part = WATCHED.find((it) => this.#layout[it] === parent);
    if (part === undefined) return;
    const names = { entries: this.#entries, taken: this.#taken, delays: this.#delays }[part];
    if (type === 'NodeCreated') names.add(name);
    else names.delete(name);
    const isFree = this.#entries.has(name) && !this.#taken.has(name);
    const at = positionOf(this.#free, name);
    if (isFree && this.#free[at] !== name) this.#free.splice(at, 0, name);
    if (!isFree && this.#free[at] === name) this.#free.splice(at, 1);
    if (isFree || part === 'delays') this.#wakeup.notify();
  }

  /** Ends a use later, in place of the one that has lingered so far. */
  #linger(endUse: () => boolean): void {
    this.#endLinger?.();
    const end = (): void => {
      timer.cancel();
      this.#endLinger = null;
      if (endUse()) void this.#close();
    };
    const lingerMs = LINGER.leastMs + LINGER.perItemMs * this.#entries.size;
    const timer = this.#client.clock.setTimer(Math.min(lingerMs, LINGER.mostMs), end);
    this.#endLinger = end;
    if (this.#client.hasEnded) end();
  }

  async #close(): Promise<void> {
    this.#stopListening();
    void this.#childWatch.remove();
    await this.#watching;
    await Promise.all(
      WATCHED.map((it) => removeRecursiveWatch(this.#client, this.#layout[it], this.#onEvent)),
    );
  }
}

async function listNames(client: OkapiClient, path: string): Promise<readonly string[]> {
  return (await nullIf(ErrorCode.NONODE, client.getChildren(path))) ?? [];
}
