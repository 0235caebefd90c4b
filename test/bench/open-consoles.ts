/**
 * Sends the requests of open consoles without a browser, whose CPU time would disturb a benchmark.
 * Routes, parameters and intervals are those of the pages in console/.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { ApiSeries } from '../../server/http/api/ensemble-types.ts';
import type { ApiTreeChildren, ApiTreeEvent } from '../../znodes/api/tree-types.ts';
import type { ApiRows } from '../../znodes/api/undo-types.ts';
import type { ApiVisitor } from '../support/api-visitor.ts';

export type View =
  | { readonly screen: 'data' | 'history' | 'clients'; readonly path: string }
  | { readonly screen: 'ensemble' };

const STEP_MS = 50;
const TREE_ROWS = 30;

/** Tabs that are shown and hidden together. Their timers stand still while they are hidden. */
export class OpenConsoles {
  /** Requests by route, and lines of `events`. */
  readonly counts: Map<string, number> = new Map();
  readonly #visitor: ApiVisitor;
  readonly #tasks: Promise<void>[] = [];
  /** Aborted when the tabs are hidden. */
  #shown = new AbortController();
  #isClosed = false;

  constructor(visitor: ApiVisitor) {
    this.#visitor = visitor;
  }

  /** Resolves when the screen has loaded. */
  async open(view: View): Promise<void> {
    this.#poll(3000, 'me');
    this.#poll(5000, 'ensemble');
    if (view.screen === 'ensemble') this.#ensemble();
    else if (view.screen === 'clients') this.#clients(view.path);
    else if (view.screen === 'history') await this.#history(view.path);
    else await this.#data(view.path);
  }

  setVisible(isVisible: boolean): void {
    if (!isVisible) this.#shown.abort();
    else if (this.#shown.signal.aborted) this.#shown = new AbortController();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#shown.abort();
    await Promise.all(this.#tasks);
  }

  #ensemble(): void {
    this.#poll(1000, 'ensemble');
    this.#poll(2000, 'top', { limit: 8 });
    this.#poll(15_000, 'advice');
    let query = {};
    this.#repeat(0, async () => {
      const lastMs = (await this.#get<ApiSeries>('series', query)).wallMs.at(-1);
      if (lastMs !== undefined) query = { since: lastMs - 5000 };
      return 1000;
    });
  }

  #clients(lock: string): void {
    this.#poll(2000, 'sessions', { sort: 'rate', limit: 200 });
    this.#poll(2000, 'blame', { path: lock });
  }

  async #history(path: string): Promise<void> {
    const filter = { path, recursive: 'true', ephemerals: 'false' };
    let page = await this.#get<ApiRows>('rows', { ...filter, limit: 50 });
    await this.#get('activity', filter);
    this.#repeat(3000, async () => {
      const since = page.reach.to.zxid;
      page = await this.#get<ApiRows>('rows', { ...filter, since, limit: 50, live: 'true' });
      return Math.max(3000, page.pauseMs);
    });
  }

  /** The znode is selected, its ancestors are open, and its first siblings are in view. */
  async #data(path: string): Promise<void> {
    const names = path.split('/').slice(1, -1);
    const parents = ['/', ...names.map((_, at) => `/${names.slice(0, at + 1).join('/')}`)];
    const parent = parents.at(-1)!;
    const list = (of: string) => this.#get<ApiTreeChildren>('children', { path: of, limit: 300 });
    const rows = (await list(parent)).children.slice(0, TREE_ROWS);
    const watched = new Set([path, ...parents, ...rows.map(({ name }) => `${parent}/${name}`)]);
    const query = [...watched].map((it): [string, string] => ['path', it]);
    const versions = new Map<string, string>();
    let hasChanged = false;
    await this.#get('rows', { path, limit: 5 });
    this.#poll(10_000, 'blame', { path });
    this.#repeat(1000, async () => {
      if (!hasChanged) return 0;
      hasChanged = false;
      const { pauseMs } = await this.#get<ApiRows>('rows', { path, limit: 5, live: 'true' });
      return 400 + Math.max(1000, pauseMs);
    });
    const onEvent = async (event: ApiTreeEvent): Promise<void> => {
      this.#count('events');
      for (const { path: changed, stat } of event.kind === 'tree' ? event.nodes : []) {
        if (typeof stat === 'string') continue;
        const version = changed === path ? stat.mzxid : stat.pzxid;
        if (versions.get(changed) === version) continue;
        versions.set(changed, version);
        if (changed === path) {
          hasChanged = true;
          await this.#get('node', { path });
        } else if (parents.includes(changed)) await list(changed);
      }
    };
    this.#repeat(0, async () => {
      const { signal } = this.#shown;
      try {
        for await (const it of this.#visitor.lines<ApiTreeEvent>('events', query, signal)) {
          await onEvent(it);
        }
      } catch (error) {
        if (!signal.aborted) throw error;
      }
      return 0;
    });
  }

  #poll(everyMs: number, route: string, query: Record<string, string | number> = {}): void {
    // Tabs are not opened at the same moment.
    const firstMs = (this.#tasks.length * 370) % everyMs;
    this.#repeat(firstMs, () => this.#get(route, query).then(() => everyMs));
  }

  /** @param work resolves with the pause that follows it, in ms */
  #repeat(firstMs: number, work: () => Promise<number>): void {
    const run = async (): Promise<void> => {
      for (let leftMs = firstMs; !this.#isClosed; await delay(STEP_MS)) {
        if (this.#shown.signal.aborted) continue;
        leftMs -= STEP_MS;
        if (leftMs <= 0) leftMs = await work();
      }
    };
    this.#tasks.push(run());
  }

  #get<Reply>(route: string, query: Record<string, string | number>): Promise<Reply> {
    this.#count(route);
    return this.#visitor.get(route, query);
  }

  #count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }
}
