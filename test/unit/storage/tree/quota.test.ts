import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import { checkQuota, limitsPath, statsPath } from '../../../../storage/tree/quota.ts';
import { assertLinear } from '../../../support/linear-work.ts';
import { Random } from '../../../support/random.ts';
import { create, create2, logged, multi, newTree, remove, setData } from '../tree-txns.ts';

class Quotas {
  readonly tree: DataTree = newTree();
  #zxid = 0;

  apply(...ops: Parameters<typeof multi>): void {
    this.#zxid++;
    const result = this.tree.apply(logged(this.#zxid, multi(...ops)));
    assert.equal(result.err, 0);
  }

  set(path: string, limits: string): void {
    let parent = '/zookeeper/quota';
    for (const name of path.split('/').slice(1)) {
      parent += `/${name}`;
      if (this.tree.find(parent) < 0) this.apply(create(parent));
    }
    this.apply(create(limitsPath(path), { data: Buffer.from(limits) }));
    this.apply(create(statsPath(path), { data: Buffer.from('count=0,bytes=0') }));
  }

  usage(path: string): string {
    return this.tree.data(this.tree.find(statsPath(path)))?.toString() ?? 'null';
  }
}

describe('usage of a quota', () => {
  it('is counted when the stats node is created: all nodes with the top one, and bytes of data', () => {
    const quotas = new Quotas();
    quotas.apply(create('/a', { data: Buffer.from('12345') }), create('/a/b', { data: null }));
    quotas.apply(create('/a/b/c', { data: Buffer.from('123') }), create('/aa'));
    quotas.set('/a', 'count=10,bytes=10');
    assert.equal(quotas.usage('/a'), 'count=3,bytes=8');
  });

  it('takes linear time in a multi that creates stats nodes repeatedly, also nested ones', () =>
    assertLinear(30_000, (size) => {
      const quotas = new Quotas();
      quotas.apply(create('/a'), create('/a/b'));
      quotas.set('/a/b', 'count=10');
      quotas.set('/a', 'count=10');
      quotas.apply(...Array.from({ length: size }, (_, i) => create(`/a/b/n${i}`)));
      const ops = Array.from({ length: size / 20 }, (_, i) => {
        const stats = statsPath(i % 2 === 0 ? '/a' : '/a/b');
        return [create(`/a/b/m${i}`), remove(stats), create(stats)];
      }).flat();
      return () => quotas.apply(...ops);
    }));

  it('is the same after one multi as after its operations one by one', () => {
    const tops = ['/a', '/a/b', '/a/b/c', '/zookeeper'];
    for (let seed = 1; seed <= 10; seed++) {
      const random = new Random(seed);
      const nodes = new Set<string>();
      const ops: Parameters<typeof multi> = [];
      const recount = (top: string) => ops.push(remove(statsPath(top)), create(statsPath(top)));
      const [together, single] = [new Quotas(), new Quotas()];
      for (const quotas of [together, single]) {
        quotas.apply(create('/a'), create('/a/b'), create('/a/b/c'));
        quotas.apply(...Array.from({ length: 70 }, (_, i) => create(`/zookeeper/n${i}`)));
        for (const top of tops) quotas.set(top, 'count=10');
      }
      for (let step = 0; step < 800; step++) {
        const path = `${random.pick(tops)}/r${random.below(150)}`;
        const data = random.chance(10) ? null : Buffer.alloc(random.below(20));
        if (random.chance(10)) recount(random.pick(tops));
        else if (!nodes.has(path)) {
          ops.push(create(path, { data }));
          nodes.add(path);
        } else if (random.chance(70)) ops.push(setData(path, data));
        else {
          ops.push(remove(path));
          nodes.delete(path);
        }
      }
      // The slot of a counted node is used again.
      for (const path of nodes) if (path.startsWith('/a/b/c/')) ops.push(remove(path));
      ops.push(remove('/a/b/c'), create('/a/b/c', { data: Buffer.alloc(3) }));
      for (const top of tops) recount(top);
      together.apply(...ops);
      for (const op of ops) single.apply(op);
      for (const top of tops) assert.equal(together.usage(top), single.usage(top), `seed ${seed}`);
      const count = 3 + [...nodes].filter((path) => /^\/a\/(?!b\/c\/)/.test(path)).length;
      assert.match(together.usage('/a'), new RegExp(`^count=${count},`));
    }
  });

  it('follows creates, writes and deletes', () => {
    const quotas = new Quotas();
    quotas.apply(create('/a'));
    quotas.set('/a', 'count=10,bytes=10');
    quotas.apply(create('/a/b', { data: Buffer.from('1234') }));
    assert.equal(quotas.usage('/a'), 'count=2,bytes=4');
    quotas.apply(setData('/a/b', Buffer.from('12')), setData('/a', Buffer.from('1')));
    assert.equal(quotas.usage('/a'), 'count=2,bytes=3');
    quotas.apply(setData('/a/b', null));
    assert.equal(quotas.usage('/a'), 'count=2,bytes=1');
    quotas.apply(create('/ab'), remove('/a/b'));
    assert.equal(quotas.usage('/a'), 'count=1,bytes=1');
  });

  it('is counted only for the longest path with a quota', () => {
    const quotas = new Quotas();
    quotas.apply(create('/a'), create('/a/b'));
    quotas.set('/a', 'count=10,bytes=10');
    quotas.set('/a/b', 'count=10,bytes=10');
    quotas.apply(create('/a/b/c'), create('/a/d'));
    assert.equal(quotas.usage('/a'), 'count=3,bytes=0');
    assert.equal(quotas.usage('/a/b'), 'count=2,bytes=0');
  });

  it('changes only dataLength in the Stat of the stats node', () => {
    const quotas = new Quotas();
    quotas.apply(create('/a'));
    quotas.set('/a', 'count=10,bytes=10');
    const { tree } = quotas;
    const before = tree.statPersisted(tree.find(statsPath('/a')));
    quotas.apply(create('/a/b', { data: Buffer.alloc(1_000_000) }));
    const node = tree.find(statsPath('/a'));
    assert.deepEqual(tree.statPersisted(node), before);
    assert.equal(tree.dataLength(node), 'count=2,bytes=1000000'.length);
  });

  it('is no longer updated when the limits are deleted', () => {
    const quotas = new Quotas();
    quotas.apply(create('/a'));
    quotas.set('/a', 'count=10,bytes=10');
    quotas.apply(remove(limitsPath('/a')), create('/a/b'));
    assert.equal(quotas.usage('/a'), 'count=1,bytes=0');
    assert.equal(quotas.tree.quotaPrefix('/a/b'), null);
  });

  it('is updated when the stats node has a text that makes Apache fail', () => {
    const quotas = new Quotas();
    quotas.apply(create('/a'));
    quotas.set('/a', 'count=10,bytes=10');
    quotas.apply(setData(statsPath('/a'), Buffer.from('count,bytes=x')));
    quotas.apply(create('/a/b', { data: Buffer.from('1') }));
    assert.equal(quotas.usage('/a'), 'count=0,bytes=0');
    quotas.apply(setData(statsPath('/a'), null));
    quotas.apply(create('/a/c'));
    assert.equal(quotas.usage('/a'), 'count=0,bytes=-1');
  });

  it('needs no node at the path, and no stats node', () => {
    const quotas = new Quotas();
    quotas.set('/none', 'count=10,bytes=10');
    assert.equal(quotas.usage('/none'), 'count=0,bytes=0');
    quotas.apply(remove(statsPath('/none')));
    quotas.apply(create('/none'));
    assert.equal(quotas.tree.quotaPrefix('/none'), '/none');
  });

  it('is not counted for the root', () => {
    const quotas = new Quotas();
    quotas.apply(
      create('/zookeeper/quota/zookeeper_limits', { data: Buffer.from('count=1,bytes=1') }),
      create('/zookeeper/quota/zookeeper_stats'),
      create('/a'),
    );
    assert.equal(quotas.tree.quotaPrefix('/a'), null);
    assert.equal(quotas.usage(''), '');
  });

  it('is not yet in the Stat of the reply to the create of the stats node', () => {
    const quotas = new Quotas();
    quotas.apply(create('/a'));
    quotas.set('/a', 'count=10,bytes=10');
    quotas.apply(remove(statsPath('/a')));
    const result = quotas.tree.apply(
      logged(99, create2(statsPath('/a'), { data: Buffer.from('x') })),
    );
    assert.equal(result.stat?.readInt32BE(52), 1);
    assert.equal(quotas.usage('/a'), 'count=1,bytes=0');
  });
});

describe('checkQuota', () => {
  // limits; usage; bytes and nodes to be added; verdict
  const cases: [string, string, number, number, string][] = [
    ['count=5,bytes=100', 'count=4,bytes=99', 1, 1, 'within'],
    ['count=5,bytes=100', 'count=5,bytes=0', 0, 1, 'soft count 6 > 5'],
    ['count=5,bytes=100', 'count=1,bytes=100', 1, 1, 'soft bytes 101 > 100'],
    ['count=5,bytes=100', 'count=9,bytes=100', 0, 0, 'within'],
    ['count=-1,bytes=100', 'count=9,bytes=0', 1, 1, 'within'],
    ['count=-1,bytes=-1', 'count=9,bytes=9', 1, 1, 'within'],
    ['count=5,bytes=100=;countHardLimit=7', 'count=6,bytes=0', 0, 1, 'within'],
    ['count=5,bytes=100=;countHardLimit=7', 'count=7,bytes=0', 0, 1, 'hard count 8 > 7'],
    ['count=-1,bytes=-1=;byteHardLimit=10', 'count=7,bytes=9', 2, 1, 'hard bytes 11 > 10'],
    ['count=-1,bytes=-1=;byteHardLimit=10', 'count=7,bytes=20', -5, 0, 'hard bytes 15 > 10'],
    ['count=1,bytes=-1=;byteHardLimit=10', 'count=7,bytes=9', 2, 1, 'hard bytes 11 > 10'],
    ['count=1,bytes=1', 'count=7,bytes=9', 2, 1, 'soft count 8 > 1'],
    ['count=0,bytes=0=;countHardLimit=0', 'count=0,bytes=0', 0, 1, 'hard count 1 > 0'],
    ['nonsense', 'count=1,bytes=1', 1, 1, 'within'],
  ];
  for (const [limits, usage, bytesDiff, countDiff, expected] of cases) {
    it(`returns ${expected} for ${bytesDiff} B, ${countDiff} nodes: ${limits} with ${usage}`, () => {
      const quotas = new Quotas();
      quotas.set('/a', limits);
      quotas.apply(setData(statsPath('/a'), Buffer.from(usage)));
      const verdict = checkQuota(quotas.tree, { path: '/a/b', bytesDiff, countDiff });
      const text =
        verdict.kind === 'within'
          ? 'within'
          : `${verdict.kind} ${verdict.resource} ${verdict.used} > ${verdict.limit}`;
      assert.equal(text, expected);
      if (verdict.kind !== 'within') assert.equal(verdict.prefix, '/a');
    });
  }

  it('returns «within» when there is no quota, or no stats node', () => {
    const quotas = new Quotas();
    const change = { path: '/b', bytesDiff: 1, countDiff: 1 };
    assert.equal(checkQuota(quotas.tree, change).kind, 'within');
    quotas.set('/b', 'count=0,bytes=0=;countHardLimit=0');
    quotas.apply(remove(statsPath('/b')));
    assert.equal(checkQuota(quotas.tree, change).kind, 'within');
  });
});
