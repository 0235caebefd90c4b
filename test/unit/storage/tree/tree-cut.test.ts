import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { viewOf } from '../../../../lib/view-of.ts';
import type { ACL, StatPersisted } from '../../../../protocol/generated/data.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import type { NodeImage } from '../../../../storage/tree/node-image.ts';
import { copyContent, dataOf, pathOf, statOf } from '../../../../storage/tree/node-record.ts';
import { limitsPath, statsPath } from '../../../../storage/tree/quota.ts';
import type { CutKind, CutSink, TreeCut } from '../../../../storage/tree/tree-cut.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { encoded } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';
import { randomTxn, SESSIONS } from '../random-txns.ts';
import * as make from '../tree-txns.ts';

/** A node in a plain copy of the tree. */
type Copy = {
  readonly path: string;
  readonly data: string | null;
  readonly acl: readonly ACL[];
  readonly stat: StatPersisted;
  readonly contentCrc: number;
  readonly digest: number;
};

function pathsOf(tree: DataTree, top = '/'): string[] {
  const below = tree.children(tree.find(top));
  const prefix = top === '/' ? '' : top;
  return [top, ...below.flatMap((name) => pathsOf(tree, `${prefix}/${name}`))];
}

function copyOf(tree: DataTree): Map<number, Copy> {
  const copies = new Map<number, Copy>();
  for (const path of pathsOf(tree)) {
    const node = tree.find(path);
    copies.set(tree.nodeId(node), {
      path,
      data: tree.data(node)?.toString('latin1') ?? null,
      acl: tree.acl(node),
      stat: tree.statPersisted(node),
      contentCrc: tree.contentCrc(node),
      digest: tree.nodeDigest(node),
    });
  }
  return copies;
}

/** Keeps the nodes that a cut emits. Reads them in every way that an image can be read. */
class Collector implements CutSink {
  readonly nodes: Map<number, Copy> = new Map();
  readonly removedIds: number[] = [];

  node(image: NodeImage): void {
    assert(!this.nodes.has(image.nodeId), 'a node comes once');
    const { acl, contentCrc, digest } = image;
    const data = dataOf(image);
    const stat = statOf(image);
    const bytes = Buffer.alloc(image.pathBytes + 8 + (data?.length ?? 0));
    const dataEnd = copyContent(image, bytes, viewOf(bytes), 0);
    assert.equal(bytes.toString('utf8', 0, image.pathBytes), pathOf(image));
    assert.equal(bytes.readInt32BE(image.pathBytes), data?.length ?? -1);
    assert.deepEqual(bytes.subarray(image.pathBytes + 4, dataEnd), data ?? Buffer.alloc(0));
    const path = pathOf(image) || '/';
    this.nodes.set(image.nodeId, {
      path,
      data: data?.toString('latin1') ?? null,
      acl,
      stat,
      contentCrc,
      digest: digest >>> 0,
    });
  }

  removed(nodeId: number): void {
    this.removedIds.push(nodeId);
  }
}

/** A cut in progress, and its expected result. */
type Running = {
  readonly cut: TreeCut;
  readonly sink: Collector;
  readonly expected: Map<number, Copy>;
};

/**
 * Applies random txns to a tree with quotas, runs cuts of both kinds meanwhile, and keeps the
 * images as a disk would.
 */
class History {
  readonly #random: Random;
  readonly #tree: DataTree = make.newTree();
  readonly #running: Map<CutKind, Running> = new Map();
  /** Result of all committed 'changed' cuts. */
  readonly #stored: Map<number, Copy> = new Map();
  #zxid = 0;
  readonly counts = { all: 0, changed: 0, cancelled: 0, beforeChange: 0 };

  constructor(seed: number) {
    this.#random = Random.withState(seed);
    for (const path of ['/a0', '/b1']) {
      this.#apply(make.txn(++this.#zxid, make.create(path)));
      this.#makeQuota(path);
    }
  }

  run(steps: number): void {
    for (let step = 0; step < steps; step++) {
      const kind = this.#random.fraction();
      if (kind < 0.02) this.#begin(this.#random.pick(['all', 'changed'] as const));
      else if (kind < 0.15) this.#step(this.#random.pick(['all', 'changed'] as const));
      else if (kind < 0.155) this.#makeQuota(this.#random.pick(['/a0', '/b1', '/c2']));
      else this.#change();
    }
    for (const kind of ['all', 'changed'] as const)
      while (this.#running.has(kind)) this.#step(kind);
  }

  #change(): void {
    const paths = pathsOf(this.#tree).filter((path) => !path.startsWith('/zookeeper'));
    const emitted = this.#emitted;
    this.#apply(randomTxn(this.#random, ++this.#zxid, paths));
    this.counts.beforeChange += this.#emitted - emitted;
  }

  get #emitted(): number {
    return [...this.#running.values()].reduce((sum, { sink }) => sum + sink.nodes.size, 0);
  }

  #makeQuota(path: string): void {
    const limits = limitsPath(path);
    const parts = limits.split('/');
    for (let end = 4; end < parts.length; end++) {
      this.#apply(make.txn(++this.#zxid, make.create(parts.slice(0, end).join('/'))));
    }
    const data = Buffer.from('count=10,bytes=100');
    this.#apply(make.txn(++this.#zxid, make.create(limits, { data })));
    this.#apply(make.txn(++this.#zxid, make.create(statsPath(path), { data })));
  }

  #apply(txn: Txn): void {
    this.#tree.apply(encoded(txn));
  }

  #begin(kind: CutKind): void {
    if (this.#running.has(kind)) return;
    const expected = copyOf(this.#tree);
    const sink = new Collector();
    const cut = this.#tree.beginCut(kind, sink);
    assert.equal(cut.nodeCount, expected.size);
    assert.equal(cut.lastNodeId >= Math.max(...expected.keys()), true);
    this.#running.set(kind, { cut, sink, expected });
  }

  #step(kind: CutKind): void {
    const running = this.#running.get(kind);
    if (running === undefined) return;
    const { cut } = running;
    if (this.#random.fraction() < 0.03) {
      cut.cancel();
      this.#running.delete(kind);
      this.counts.cancelled++;
      return;
    }
    if (!cut.step(1 + this.#random.below(40))) return;
    this.#running.delete(kind);
    if (kind === 'all') this.#checkAll(running);
    else this.#checkChanged(running);
    this.counts[kind]++;
  }

  #checkAll({ cut, sink, expected }: Running): void {
    cut.keep();
    assert.deepEqual(sink.nodes, expected);
    const seen = new Set<string>();
    for (const { path } of sink.nodes.values()) {
      const parent = path.slice(0, path.lastIndexOf('/')) || '/';
      assert(path === '/' || seen.has(parent), `${parent} comes before ${path}`);
      seen.add(path);
    }
    assert.deepEqual(sink.removedIds, []);
  }

  #checkChanged({ cut, sink, expected }: Running): void {
    if (this.#random.fraction() < 0.2) {
      // Simulates a failure of the disk at the very end.
      cut.cancel();
      this.counts.cancelled++;
      return;
    }
    cut.keep();
    for (const nodeId of sink.removedIds) this.#stored.delete(nodeId);
    for (const [nodeId, copy] of sink.nodes) this.#stored.set(nodeId, copy);
    const sorted = new Map([...this.#stored].sort(([a], [b]) => a - b));
    assert.deepEqual(sorted, new Map([...expected].sort(([a], [b]) => a - b)));
  }
}

describe('A cut', () => {
  for (let seed = 1; seed <= seedCount(1, 6); seed++) {
    it(`equals the tree at its zxid when the tree changes meanwhile (4000 steps, seed ${seed})`, () => {
      const history = new History(seed);
      try {
        history.run(4000);
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error });
      }
      const { all, changed, cancelled, beforeChange } = history.counts;
      assert(
        all > 3 && changed > 3 && cancelled > 3 && beforeChange > 100,
        JSON.stringify(history.counts),
      );
    });
  }

  it('of the changes emits only changed nodes', () => {
    const tree = make.newTree();
    const paths = Array.from({ length: 100 }, (_, i) => `/n${i}`);
    paths.forEach((path, i) => {
      tree.apply(encoded(make.txn(i + 1, make.create(path))));
    });
    assert.deepEqual(emittedBy(tree).nodes.length, 104);
    assert.deepEqual(emittedBy(tree), { nodes: [], removed: [] });
    const gone = tree.nodeId(tree.find('/n7'));
    tree.apply(encoded(make.txn(200, make.setData('/n3', Buffer.from('x')))));
    tree.apply(encoded(make.txn(201, make.setAcl('/n5', make.READ_ONLY))));
    tree.apply(encoded(make.txn(202, make.remove('/n7'))));
    tree.apply(encoded(make.txn(203, make.create('/new'))));
    tree.apply(encoded(make.txn(204, make.create('/short-lived'))));
    tree.apply(encoded(make.txn(205, make.remove('/short-lived'))));
    assert.deepEqual(emittedBy(tree), { nodes: ['/', '/n3', '/n5', '/new'], removed: [gone] });
    assert.equal(tree.changedCount, 0);
  });

  it('includes a changed quota usage, which has no txn', () => {
    const tree = make.newTree();
    const limits = limitsPath('/q');
    const data = Buffer.from('count=10,bytes=100');
    const ops = ['/q', '/zookeeper/quota/q'].map((path) => make.create(path));
    ops.push(make.create(limits, { data }), make.create(statsPath('/q'), { data }));
    ops.forEach((op, i) => {
      tree.apply(encoded(make.txn(i + 1, op)));
    });
    emittedBy(tree);
    tree.apply(encoded(make.txn(9, make.setData('/q', Buffer.alloc(7)))));
    assert.deepEqual(emittedBy(tree).nodes, ['/q', statsPath('/q')]);
  });

  it('takes only a few nodes per step when their data is large', () => {
    const tree = make.newTree();
    for (let i = 1; i <= 10; i++) {
      tree.apply(encoded(make.txn(i, make.create(`/n${i}`, { data: Buffer.alloc(100_000) }))));
    }
    for (const kind of ['all', 'changed'] as const) {
      const sink = new Collector();
      const cut = tree.beginCut(kind, sink);
      let steps = 1;
      while (!cut.step(1000)) steps++;
      assert.equal(steps >= 5, true);
      assert.equal(sink.nodes.size, 14);
      cut.keep();
    }
  });

  it('keeps the raw owner of ephemerals, containers and TTL nodes', () => {
    const tree = make.newTree();
    const session = SESSIONS[0]!;
    tree.apply(encoded(make.txn(1, make.create('/e', { ephemeral: true }), session)));
    tree.apply(encoded(make.txn(2, make.createContainer('/c'))));
    tree.apply(encoded(make.txn(3, make.createTtl('/t', 5000))));
    const sink = new Collector();
    const cut = tree.beginCut('all', sink);
    tree.apply(encoded(make.txn(4, make.closeSession(null), session)));
    while (!cut.step(1));
    cut.keep();
    const owners = [...sink.nodes.values()]
      .filter(({ path }) => path.length === 2)
      .map(({ path, stat }) => [path, stat.ephemeralOwner.hi, stat.ephemeralOwner.lo]);
    assert.deepEqual(owners, [
      ['/e', session.hi, session.lo],
      ['/c', -0x8000_0000, 0],
      ['/t', 0xff00_0000 | 0, 5000],
    ]);
  });
});

function emittedBy(tree: DataTree): { readonly nodes: string[]; readonly removed: number[] } {
  const sink = new Collector();
  const cut = tree.beginCut('changed', sink);
  while (!cut.step(7));
  cut.keep();
  const nodes = [...sink.nodes.values()].map(({ path }) => path).sort();
  return { nodes, removed: sink.removedIds };
}
