/** Random requests of ClickHouse Keeper, mixed with ordinary ones. Many of them nearly fit. */
import type { Int64 } from 'jute-ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL, Stat } from '../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import type { KeeperModel, Origin } from './keeper-model.ts';
import {
  ANY_STAT,
  type KeeperRead,
  type KeeperRequest,
  type KeeperWrite,
  LIST_FILTERS,
} from './keeper-requests.ts';
import type { Random } from './random.ts';
import { drawNames } from './shapes.ts';

export type RandomKeeperOptions = {
  /** They are few, so that requests often conflict. Their other descendants are used, too. */
  readonly paths: readonly string[];
  /** Those beside the open ACL. With them, there are also setACL, containers and TTLs. */
  readonly acls?: readonly (readonly ACL[])[];
  /** Fields of a Stat that the model does not know, so that no checkStat may name them. */
  readonly unknownFields?: readonly (keyof Stat)[];
};

/** Returns `top` and paths on three levels below it. One name begins with another. */
export function drawSubtreePaths(random: Random, top: string): string[] {
  const [name, other] = drawNames(random, 2);
  const names = [`${name}`, `${name}-`, `${other}+`];
  const below = (parents: readonly string[], count: number): string[] =>
    parents.slice(0, 2).flatMap((path) => names.slice(0, count).map((it) => `${path}/${it}`));
  const children = below([top], 3);
  const grandchildren = below(children, 2);
  return [top, ...children, ...grandchildren, ...below(grandchildren, 1)];
}

export class RandomKeeperRequests {
  readonly #random: Random;
  readonly #options: RandomKeeperOptions;
  #textCount = 0;

  constructor(random: Random, options: RandomKeeperOptions) {
    this.#random = random;
    this.#options = options;
  }

  /** Draws a request that suits `tree`, which should include the requests that are under way. */
  next(tree: KeeperModel, origin: Origin): KeeperRequest {
    const random = this.#random;
    const reads = (): KeeperRead[] =>
      Array.from({ length: random.between(1, 5) }, () => this.#read(tree));
    return random.weighted<() => KeeperRequest>([
      [8, () => this.#write(tree)],
      [6, () => this.#multi(tree.fork(), origin)],
      [4, () => this.#read(tree)],
      [3, () => ({ kind: 'multiRead', ops: reads() })],
      [this.#options.acls === undefined ? 0 : 2, () => this.#rareWrite(tree)],
    ])();
  }

  /** Each operation suits the changes of those before it. Most multis succeed. */
  #multi(draft: KeeperModel, origin: Origin): KeeperRequest {
    const random = this.#random;
    const ops: KeeperWrite[] = [];
    for (let count = random.between(1, 8); ops.length < count;) {
      const op: KeeperWrite = random.chance(5)
        ? { kind: 'check', ...this.#versioned(draft) }
        : this.#write(draft);
      const { err } = draft.execute(op, origin).outcome;
      if (err === ErrorCode.OK || random.chance(20)) ops.push(op);
    }
    return { kind: 'multi', ops };
  }

  #write(tree: KeeperModel): KeeperWrite {
    const random = this.#random;
    return random.weighted<() => KeeperWrite>([
      [5, () => ({ kind: 'create', ...this.#creation(tree) })],
      [9, () => ({ kind: 'createIfNotExists', ...this.#creation(tree) })],
      [2, () => ({ kind: 'setData', ...this.#versioned(tree), data: this.#data() })],
      [1, () => ({ kind: 'delete', ...this.#versioned(tree) })],
      [3, () => ({ kind: 'tryRemove', ...this.#versioned(tree) })],
      [3, () => ({ kind: 'removeRecursive', ...this.#limited(tree) })],
      [2, () => ({ kind: 'checkNotExists', ...this.#versioned(tree) })],
      [4, () => this.#checkStat(tree)],
    ])();
  }

  #rareWrite(tree: KeeperModel): KeeperWrite {
    const random = this.#random;
    const { CONTAINER, PERSISTENT_WITH_TTL } = CreateMode;
    const acl = random.pick([OPEN_ACL_UNSAFE, ...(this.#options.acls ?? [])]);
    return random.weighted<() => KeeperWrite>([
      [2, () => ({ kind: 'setACL', path: this.#path(tree), acl, version: -1 })],
      [1, () => ({ kind: 'createContainer', ...this.#creation(tree), flags: CONTAINER })],
      [1, () => ({ kind: 'createTTL', ...this.#creation(tree), flags: PERSISTENT_WITH_TTL })],
    ])();
  }

  #read(tree: KeeperModel): KeeperRead {
    const random = this.#random;
    const parents = this.#options.paths.filter((it) => tree.nodeAt(it)?.children.length);
    const path = parents.length > 0 && random.chance(60) ? random.pick(parents) : this.#path(tree);
    const [watch, withStat, withData] = [random.chance(40), random.chance(50), random.chance(50)];
    const filter = random.pick(LIST_FILTERS);
    const kind = random.pick(['exists', 'getData', 'getChildren', 'getChildren2'] as const);
    const limit = random.pick([random.below(tree.subtree(path).length + 1), 2 ** 31 - 1]);
    return random.weighted<KeeperRead>([
      [4, { kind, path: this.#path(tree), watch }],
      [2, { kind: 'filteredList', path, watch, filter }],
      [3, { kind: 'listWithStatAndData', path, watch, filter, withStat, withData }],
      [2, { kind: 'listRecursive', path, limit }],
    ]);
  }

  /** Names some fields of the Stat, of which one may be wrong. */
  #checkStat(tree: KeeperModel): KeeperWrite {
    const random = this.#random;
    const { path, version } = this.#versioned(tree);
    const present = tree.nodeAt(path)?.stat ?? ANY_STAT;
    const known = (Object.keys(ANY_STAT) as (keyof Stat)[]).filter(
      (name) => !this.#options.unknownFields?.includes(name),
    );
    const stat: Record<keyof Stat, number | Int64> = { ...ANY_STAT };
    for (const name of known) if (random.chance(40)) stat[name] = present[name];
    if (random.chance(40)) {
      const name = random.pick(known);
      const value = present[name];
      const half = random.pick(['hi', 'lo'] as const);
      stat[name] = typeof value === 'number' ? value + 1 : { ...value, [half]: value[half] ^ 1 };
    }
    return { kind: 'checkStat', path, version, stat: stat as Stat };
  }

  #creation(tree: KeeperModel): { path: string; data: string; acl: readonly ACL[]; flags: number } {
    const random = this.#random;
    const { paths, acls } = this.#options;
    const hasParent = (path: string): boolean =>
      tree.nodeAt(path.slice(0, path.lastIndexOf('/')) || '/') !== null;
    const possible = paths.filter(hasParent);
    const path = random.pick(possible.length > 0 && random.chance(90) ? possible : paths);
    const acl = acls !== undefined && random.chance(15) ? random.pick(acls) : OPEN_ACL_UNSAFE;
    // Siblings of the topmost paths would never be removed.
    const isTopmost = !paths.some((other) => path.startsWith(`${other}/`));
    const flags = isTopmost ? 0 : random.pick([0, 0, 0, 0, 0, 0, 0, 1, 1, random.pick([2, 3])]);
    return { path, data: this.#data(), acl, flags };
  }

  #versioned(tree: KeeperModel): { path: string; version: number } {
    const path = this.#path(tree);
    const present = tree.nodeAt(path)?.stat.version ?? 0;
    return { path, version: this.#random.pick([-1, -1, present, present, present + 1]) };
  }

  #limited(tree: KeeperModel): { path: string; limit: number } {
    const path = this.#path(tree);
    const count = tree.subtree(path).length;
    const limit = this.#random.pick([0, Math.max(count - 1, 0), count, count, 2 ** 32 - 1]);
    return { path, limit };
  }

  /** Most paths exist. */
  #path(tree: KeeperModel): string {
    const random = this.#random;
    const path = random.pick(this.#options.paths);
    const present = tree.subtree(random.chance(50) ? path : this.#options.paths[0]!);
    return present.length > 0 && random.chance(80) ? random.pick(present) : path;
  }

  #data(): string {
    const random = this.#random;
    return random.chance(15) ? '' : `k${this.#textCount++}`.padEnd(random.pick([0, 9, 300]), '.');
  }
}
