/**
 * The znodes that readers know. They follow from the seed, so each thread draws the same ones, and
 * a reply can be checked without asking the writer.
 */
import { Random } from '../../support/random.ts';
import {
  drawChildCount,
  drawDepth,
  drawName,
  MAX_CHILD_COUNT,
  MAX_DEPTH,
  MAX_NAME_BYTES,
  MAX_VALUE_BYTES,
} from '../../support/shapes.ts';
import { type ValueRule, valueRule } from './checks/value.ts';

/**
 * - `lasting`: exists during the whole run, with all its children;
 * - `window`: lasts, too. Its children are created in the order of `children`, round and round, and
 *   deleted in the same order. So its Stat tells exactly which ones exist;
 * - `transient`: a child of a window;
 * - `denied`: lasts, but nobody may read it;
 * - `missing`: never exists.
 */
export type ZnodeKind = 'lasting' | 'window' | 'transient' | 'denied' | 'missing';

export type Znode = ValueRule & {
  readonly kind: ZnodeKind;
  readonly children: Znode[];
  /** Position in `children`, by name. */
  readonly indexOf: Map<string, number>;
};

export type Catalog = {
  readonly root: Znode;
  /** A subtree of all depths, which is small enough for a cache. */
  readonly config: Znode;
  /** Znodes of `config` whose values change now and then. */
  readonly settings: readonly Znode[];
  /** Short values that change all the time. */
  readonly heartbeats: readonly Znode[];
  /** Values of up to 1 MB. */
  readonly blobs: readonly Znode[];
  /** Parents of up to 50,000 children. */
  readonly wide: readonly Znode[];
  /** Windows whose children come and go one by one. */
  readonly tasks: readonly Znode[];
  /** Pairs of windows, with a long and a short path, between which multis move children. */
  readonly moves: readonly (readonly [long: Znode, short: Znode])[];
  /** Znodes that cannot be read. */
  readonly unreadable: readonly Znode[];
};

export const ROOT = '/soak';
/** A window has at most so many children at a time, which is half of its names. */
export const WINDOW_CHILD_COUNT = 48;
const SETTING_BYTES = 8192;
const SHORT_BYTES = 32;
/** With it, the widest listing has less than 1 MB. */
const WIDEST_NAME_BYTES = 16;

/** @param load from 0 to 1; it scales the widest parents */
export function drawCatalog(seed: number, load: number): Catalog {
  const random = new Random(seed);
  const root = znode(ROOT, {});
  const folder = (name: string): Znode => add(root, name, {});
  const child = (parent: Znode, options: Options = {}, maxNameBytes = MAX_NAME_BYTES): Znode => {
    for (;;) {
      const name = drawName(random, maxNameBytes);
      if (!parent.indexOf.has(name)) return add(parent, name, options);
    }
  };
  const children = (parent: Znode, count: number, options: Options, maxNameBytes?: number) =>
    Array.from({ length: count }, () => child(parent, options, maxNameBytes));
  /** Returns the last of `depth` znodes, each below the other. */
  const branch = (parent: Znode, depth: number, options: Options): Znode =>
    depth === 1 ? child(parent, options) : branch(child(parent), depth - 1, options);
  const window = (parent: Znode, maxNameBytes: number): Znode => {
    children(parent, 2 * WINDOW_CHILD_COUNT, { kind: 'transient' }, maxNameBytes);
    return parent;
  };

  const config = folder('config');
  const setting = { maxBytes: SETTING_BYTES };
  const settings = [
    add(config, 'n'.repeat(MAX_NAME_BYTES), setting),
    add(config, 'e', { maxBytes: 0 }),
    branch(config, MAX_DEPTH - 2, setting),
  ];
  for (let i = 0; i < 24; i += 1) {
    const parent = branch(config, drawDepth(random, MAX_DEPTH - 3), setting);
    settings.push(parent, ...children(parent, drawChildCount(random, 24), setting));
  }

  const blobFolder = folder('blobs');
  const blobs = [
    child(blobFolder, { minBytes: MAX_VALUE_BYTES, maxBytes: MAX_VALUE_BYTES }),
    child(blobFolder, { minBytes: 100_000, maxBytes: MAX_VALUE_BYTES }),
    child(blobFolder, { minBytes: 30_000, maxBytes: MAX_VALUE_BYTES }),
    ...children(blobFolder, 9, { maxBytes: MAX_VALUE_BYTES }),
  ];

  const wide = children(folder('wide'), 12, {}, 100);
  children(wide[0]!, Math.ceil(MAX_CHILD_COUNT * load), {}, WIDEST_NAME_BYTES);
  children(wide[1]!, Math.ceil(2000 * load), {});
  for (const parent of wide.slice(2)) children(parent, drawChildCount(random, 2000), {});

  const taskFolder = folder('tasks');
  const tasks = [1, 2, 3, 4].map(() =>
    window(
      branch(taskFolder, drawDepth(random, MAX_DEPTH - 3), { kind: 'window' }),
      MAX_NAME_BYTES,
    ),
  );
  const moves = ['a', 'b'].map((name) => {
    const service = add(folder(`services-${name}`), 'org.example.OrderService'.repeat(4), {});
    const long = branch(service, drawDepth(random, 4), { kind: 'window' });
    return [window(long, 24), window(add(root, name, { kind: 'window' }), 24)] as const;
  });

  const heartbeats = children(folder('heartbeats'), 8, {});
  const unreadable = [
    ...children(folder('secrets'), 4, { kind: 'denied' }),
    ...settings.slice(0, 8).map(({ path }) => znode(`${path}/.missing`, { kind: 'missing' })),
  ];
  return { root, config, settings, heartbeats, blobs, wide, tasks, moves, unreadable };
}

/** Returns a znode and its descendants, parents first, without the transient ones. */
export function lastingBelow(top: Znode): Znode[] {
  const all = [top];
  for (const { kind, children } of all) {
    if (kind !== 'window') for (const child of children) all.push(child);
  }
  return all;
}

type Options = {
  readonly kind?: ZnodeKind;
  readonly minBytes?: number;
  readonly maxBytes?: number;
};

function znode(path: string, options: Options): Znode {
  const { kind = 'lasting', minBytes = 0, maxBytes = SHORT_BYTES } = options;
  const { pathHash } = valueRule(path, maxBytes);
  return { path, pathHash, minBytes, maxBytes, kind, children: [], indexOf: new Map() };
}

function add(parent: Znode, name: string, options: Options): Znode {
  const child = znode(`${parent.path}/${name}`, options);
  parent.indexOf.set(name, parent.children.length);
  parent.children.push(child);
  return child;
}
