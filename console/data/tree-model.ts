import { childPath, isBelow } from '../../lib/text/znode-path.ts';
import type { ApiStat } from '../../subtree/api/api-types.ts';
import type {
  ApiTreeChildren,
  ApiWatched,
  TreeChildrenQuery,
} from '../../subtree/api/tree-types.ts';
import { lineageOf, nameOf, parentOf } from './paths.ts';
import { type Branch, type Child, indexOf, type Listing, layOut, positionOf } from './tree-rows.ts';

/** Children in one request: several screens, so that scrolling rarely waits. */
const WINDOW = 300;
/** Open children outside the window cost a request each; further ones are shown closed. */
const MAX_ANCHORS = 16;

export interface TreePorts {
  /** Returns a page; 'denied' or 'missing' if the parent has no list. Rejects otherwise. */
  children(
    query: TreeChildrenQuery,
  ): Promise<
    | (Pick<ApiTreeChildren, 'offset' | 'total' | 'childCount'> & { children: readonly Child[] })
    | 'denied'
    | 'missing'
  >;
  /** Called after each change of the model. */
  onChange(): void;
}

export type TreeFilter = { readonly parent: string; readonly text: string };

/** The requests for an open parent. */
type Opening = {
  offset: number;
  /** The version of the children that the last event has reported. */
  version?: string;
  isLoading: boolean;
  /** Whether the listing is of another moment or login, and must not outlast a failed load. */
  isForeign?: boolean;
  hasFailed?: boolean;
  /** Why another load must follow. A 'live' load does not move the row under the pointer. */
  wanted?: 'user' | 'live' | undefined;
};

/** Which parents are open, and what is known of their children. */
export class TreeModel {
  /** The rows to show. */
  root: Branch = layOut(new Map());
  /** Why the last load has failed. */
  error: unknown;
  /** The state of the watched znodes, which is newer than that in the listings. */
  live: ReadonlyMap<string, ApiWatched['stat']> = new Map();
  /** Paths that have just changed, each with a number that differs for each change. */
  readonly glowing: Map<string, number> = new Map();

  readonly #ports: TreePorts;
  readonly #openings = new Map<string, Opening>();
  readonly #listings = new Map<string, Listing>();
  /** Listings that wait because they would move the row under the pointer. */
  readonly #deferred = new Map<string, Listing>();
  #selected = '/';
  #filter: TreeFilter | undefined;
  #hovered: string | undefined;

  constructor(ports: TreePorts) {
    this.#ports = ports;
  }

  get isLoading(): boolean {
    return [...this.#openings.values()].some((it) => it.isLoading);
  }

  get hasDeferred(): boolean {
    return this.#deferred.size > 0;
  }

  listing(path: string): Listing | undefined {
    return this.#listings.get(path);
  }

  /** Returns the newest known Stat; null if there is none. */
  stat(path: string): ApiStat | null {
    const live = this.live.get(path);
    if (live === 'denied') return null;
    return typeof live === 'object' ? live : (this.#child(path)?.stat ?? null);
  }

  isOpen(path: string): boolean {
    return this.#openings.has(path);
  }

  /** Opens the ancestors of `path`, and loads what is needed for its row. */
  select(path: string): void {
    this.#selected = path;
    const lineage = lineageOf(path);
    for (const [depth, step] of lineage.slice(1).entries()) {
      if (this.#child(step) === undefined) this.#load(lineage[depth]!, 'user');
    }
  }

  open(path: string): void {
    if (this.#child(path)?.stat?.numChildren === 0 && !this.stat(path)?.numChildren) {
      // The first child that is created makes it load.
      if (!this.isOpen(path)) this.#openings.set(path, { offset: 0, isLoading: false });
    } else if (!this.#listings.has(path) && !this.#openings.get(path)?.isLoading) {
      this.#load(path, 'user');
    }
  }

  close(path: string): void {
    for (const map of [this.#openings, this.#listings, this.#deferred]) {
      for (const key of map.keys()) if (isBelow(key, path)) map.delete(key);
    }
    this.#update();
  }

  setFilter(filter: TreeFilter | undefined): void {
    const before = this.#filter;
    if (before?.parent === filter?.parent && before?.text === filter?.text) return;
    this.#filter = filter;
    for (const parent of new Set([before?.parent, filter?.parent])) {
      if (parent === undefined || (parent !== filter?.parent && !this.isOpen(parent))) continue;
      // A new object makes a reply for the old filter invalid.
      this.#openings.set(parent, { offset: 0, isLoading: false });
      this.#load(parent, 'user');
    }
  }

  /** Loads the children of `parent` around a position that has come into view. */
  show(parent: string, position: number): void {
    const opening = this.#openings.get(parent);
    const offset = Math.max(0, position - WINDOW / 4);
    if (opening === undefined || opening.offset === offset) return;
    opening.offset = offset;
    this.#load(parent, 'user');
  }

  /** Loads all open parents again, and drops the replies that are in flight. */
  reload(): void {
    this.live = new Map();
    this.#deferred.clear();
    for (const [path, { offset, isLoading }] of this.#openings) {
      this.#openings.set(path, { offset, isLoading: false, isForeign: true });
      if (isLoading || this.#listings.has(path) || isBelow(this.#selected, path))
        this.#load(path, 'user');
    }
  }

  /** Repeats the loads that have failed. */
  retry(): void {
    for (const [path, { hasFailed }] of this.#openings) if (hasFailed) this.#load(path, 'user');
  }

  /** Drops all that was read, and loads the open parents again. */
  forget(): void {
    this.reload();
    this.#listings.clear();
    this.glowing.clear();
    this.error = undefined;
    this.#update();
  }

  /** Names the row under the pointer, which live changes must not move. */
  hover(path: string | undefined): void {
    this.#hovered = path;
    if (this.hasDeferred) this.#update();
  }

  /** Takes an event. `watched` are all paths of its stream. */
  onEvent(nodes: readonly ApiWatched[], watched: readonly string[]): void {
    const live = new Map([...this.live].filter(([path]) => watched.includes(path)));
    for (const { path, stat } of nodes) {
      const before = live.get(path);
      live.set(path, stat);
      if (before !== undefined && versionOf(before) !== versionOf(stat)) this.#glow(path);
      const opening = this.#openings.get(path);
      const version = typeof stat === 'object' ? `${stat.pzxid} ${stat.aversion}` : stat;
      if (opening === undefined || opening.version === version) continue;
      opening.version = version;
      const isLeaf = typeof stat === 'object' && stat.numChildren === 0;
      if (!isLeaf || this.#listings.has(path)) this.#load(path, 'live');
    }
    this.live = live;
    this.#ports.onChange();
  }

  #child(path: string): Child | undefined {
    const listing = this.#listings.get(parentOf(path));
    return listing?.children.get(positionOf(listing, nameOf(path)) ?? -1);
  }

  #glow(path: string): void {
    this.glowing.set(path, (this.glowing.get(path) ?? 0) + 1);
  }

  #load(path: string, cause: 'user' | 'live'): void {
    const opening = this.#openings.get(path) ?? { offset: 0, isLoading: false };
    this.#openings.set(path, opening);
    if (opening.wanted !== 'user') opening.wanted = cause;
    if (!opening.isLoading) void this.#runLoads(path, opening);
  }

  /** Has one load in flight for a parent, however often it is asked for. */
  async #runLoads(path: string, opening: Opening): Promise<void> {
    opening.isLoading = true;
    while (opening.wanted !== undefined) {
      const cause = opening.wanted;
      opening.wanted = undefined;
      try {
        const listing = await this.#read(path, opening);
        if (this.#openings.get(path) !== opening) return;
        opening.isForeign = opening.hasFailed = false;
        if (![...this.#openings.values()].some((it) => it.hasFailed)) this.error = undefined;
        this.#deferred.delete(path);
        (cause === 'live' ? this.#deferred : this.#listings).set(path, listing);
      } catch (error) {
        if (this.#openings.get(path) !== opening) return;
        this.error = error;
        opening.hasFailed = true;
        if (opening.isForeign) this.#listings.delete(path);
      }
      opening.isLoading = opening.wanted !== undefined;
      this.#update();
    }
  }

  async #read(path: string, opening: Opening): Promise<Listing> {
    const query = { path, ...(this.#filter?.parent === path && { filter: this.#filter.text }) };
    const page = await this.#ports.children({ ...query, offset: opening.offset, limit: WINDOW });
    const selected = lineageOf(this.#selected).filter((it) => it !== '/' && parentOf(it) === path);
    if (typeof page === 'string') {
      // A znode can be readable below a parent that is not.
      const known =
        page === 'denied' ? selected.map((it) => ({ name: nameOf(it), stat: null })) : [];
      return { total: known.length, childCount: known.length, children: new Map(known.entries()) };
    }
    const children = new Map(page.children.map((it, index) => [page.offset + index, it]));
    const listing = { total: page.total, childCount: page.childCount, children };
    if (children.size === page.total) return listing;
    const open = [...this.#listings.keys()].filter((it) => it !== '/' && parentOf(it) === path);
    const anchors = [...new Set([...selected, ...open].map(nameOf))]
      .filter((name) => positionOf(listing, name) === undefined)
      .slice(0, MAX_ANCHORS);
    const place = async (name: string): Promise<void> => {
      const found = await this.#ports.children({ ...query, from: name, limit: 1 });
      if (typeof found === 'string' || found.children[0]?.name !== name) return;
      const position = Math.min(found.offset, page.total - 1);
      if (!children.has(position)) children.set(position, found.children[0]);
    };
    await Promise.all(anchors.map(place));
    return listing;
  }

  /** Applies each deferred listing that leaves the hovered row in its place. */
  #update(): void {
    const hoveredIndex = (listings: ReadonlyMap<string, Listing>): number | undefined =>
      this.#hovered === undefined ? undefined : indexOf(layOut(listings), this.#hovered);
    for (const [path, listing] of this.#deferred) {
      const moved = hoveredIndex(new Map(this.#listings).set(path, listing));
      if (moved !== hoveredIndex(this.#listings)) continue;
      const known = this.#listings.get(path)?.children.values() ?? [];
      const old = new Set(Array.from(known, ({ name }) => name));
      for (const { name } of listing.children.values()) {
        if (!old.has(name)) this.#glow(childPath(path, name));
      }
      this.#listings.set(path, listing);
      this.#deferred.delete(path);
    }
    this.root = layOut(this.#listings);
    this.#ports.onChange();
  }
}

function versionOf(stat: ApiWatched['stat']): string {
  return typeof stat === 'object' ? `${stat.mzxid} ${stat.pzxid} ${stat.aversion}` : stat;
}
