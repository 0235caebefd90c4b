import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import type { StatPersisted } from '../../../../../protocol/generated/data.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { prepareOkapiTool, runOkapiTool } from '../../../../support/tool-run.ts';
import {
  type PlainNode,
  type PlainSnapshot,
  randomSnapshot,
  writeSnapshot,
} from '../../../storage/snapshot-fixtures.ts';
import { VECTORS } from '../tool-fixtures.ts';

const dir = await makeTempDir('snapshot-compare');
after(() => dir.remove());

const long = (lo: number): { hi: number; lo: number } => ({ hi: 0, lo });
const STAT: StatPersisted = {
  czxid: long(1),
  mzxid: long(2),
  ctime: long(1000),
  mtime: long(2000),
  version: 1,
  cversion: 2,
  aversion: 3,
  ephemeralOwner: long(0),
  pzxid: long(3),
};
const READ = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
const WRITE = [{ perms: 2, id: { scheme: 'world', id: 'anyone' } }];

function node(
  name: string,
  stat: Partial<StatPersisted> = {},
  more: Partial<PlainNode> = {},
): PlainNode {
  return { path: name, data: Buffer.alloc(0), aclKey: -1, stat: { ...STAT, ...stat }, ...more };
}

const TRAILER = { digest: null, lastProcessedZxid: null };
const A: PlainSnapshot = {
  sessions: [
    { id: long(1), timeoutMs: 4000 },
    { id: long(2), timeoutMs: 4000 },
  ],
  acls: [
    { key: 1, acl: READ },
    { key: 2, acl: WRITE },
  ],
  nodes: [
    node(''),
    node('/a', {}, { data: Buffer.from('one'), aclKey: 1 }),
    node('/a/gone', {}, { data: Buffer.alloc(7) }),
    node('/same', {}, { data: null, aclKey: 2 }),
    node('/zookeeper', { pzxid: long(9) }),
    node('/é'),
  ],
  trailer: TRAILER,
};
/** Has the lists and znodes in another order. */
const B: PlainSnapshot = {
  sessions: [
    { id: long(3), timeoutMs: 4000 },
    { id: long(2), timeoutMs: 5000 },
  ],
  acls: [
    { key: 7, acl: WRITE },
    { key: 8, acl: READ },
  ],
  nodes: [
    node('', { cversion: 3 }),
    node('/zookeeper', { pzxid: long(8) }),
    node('/é'),
    node('/new', {}, { data: null }),
    node('/same', {}, { data: null, aclKey: 7 }),
    node('/a', { mzxid: long(5), mtime: long(2001), ephemeralOwner: long(3) }, { aclKey: 7 }),
  ],
  trailer: TRAILER,
};

async function save(name: string, snapshot: PlainSnapshot): Promise<string> {
  const file = path.join(dir.path, name);
  await writeFile(file, writeSnapshot(snapshot));
  return file;
}

const a = await save('a', A);
const b = await save('b', B);

async function compare(...args: string[]): Promise<string[]> {
  const { out, errors, exitCode } = await runOkapiTool(['snapshot', 'compare', ...args]);
  assert.deepEqual(errors, []);
  assert.equal(exitCode, out.at(-1) === 'no difference' ? 0 : 1);
  return [...out];
}

test('okapi snapshot compare prints a line for each difference', async () => {
  assert.deepEqual(await compare(a, b), [
    'only in B  session 0x3',
    'differs    session 0x2  timeout 4000 ms | 5000 ms',
    'differs    /  cversion 2 | 3',
    'differs    /zookeeper  pzxid 0x9 | 0x8',
    'only in B  /new  null',
    'differs    /a  data "one" | ""  acl world:anyone:r | world:anyone:w  mzxid 0x2 | 0x5  ' +
      'mtime 1970-01-01T00:00:02.000Z | 1970-01-01T00:00:02.001Z  ephemeralOwner 0x0 | 0x3',
    'only in A  session 0x1',
    'only in A  /a/gone  7 B',
    '8 differences: 1 znode only in A, 1 only in B, 3 different, 3 sessions different',
  ]);
});

test('okapi snapshot compare prints the same differences when A and B are exchanged', async () => {
  const swapped = (await compare(b, a))
    .slice(0, -1)
    .map((line) => line.replace(/only in (A|B)/, (_, it) => `only in ${it === 'A' ? 'B' : 'A'}`))
    .map((line) => line.replace(/(\w+) ([^ ]+|\d+ ms) \| ([^ ]+(?: ms)?)/g, '$1 $3 | $2'));
  assert.deepEqual(swapped.sort(), (await compare(a, b)).slice(0, -1).sort());
});

test('okapi snapshot compare --ignore omits the named kinds of differences', async () => {
  const cases: readonly [ignore: string, left: RegExp][] = [
    ['sessions', /session/],
    ['data', /data "/],
    ['acl', /acl /],
    ['owner', /ephemeralOwner/],
    ['zxids', /[cmp]zxid/],
    ['versions', /version/],
    ['times', /[cm]time/],
    ['system', /\/zookeeper/],
  ];
  const all = await compare(a, b);
  for (const [ignore, left] of cases) {
    assert.ok(
      all.slice(0, -1).some((line) => left.test(line)),
      ignore,
    );
    const lines = await compare(a, b, '--ignore', ignore);
    assert.ok(
      !lines.slice(0, -1).some((line) => left.test(line)),
      `${ignore}: ${lines.join('\n')}`,
    );
  }
  const rest = await compare(a, b, '--ignore', cases.map(([name]) => name).join(', '));
  assert.deepEqual(rest.slice(0, -1), ['only in B  /new  null', 'only in A  /a/gone  7 B']);
  const { exitCode, errors } = await runOkapiTool(['snapshot', 'compare', a, b, '--ignore', 'x']);
  assert.equal(exitCode, 2);
  assert.match(errors.join(), /--ignore x is invalid; choose from data, acl/);
});

test('okapi snapshot compare --path compares a subtree, and --limit still counts all differences', async () => {
  assert.deepEqual(await compare(a, b, '--path', '/a', '--limit', '0'), [
    'and 2 more; --limit shows them',
    '2 differences: 1 znode only in A, 0 only in B, 1 different, 0 sessions different',
  ]);
  assert.deepEqual(await compare(a, b, '--path', '/same'), ['no difference']);
});

test('okapi snapshot compare --json prints an object for each difference and a summary', async () => {
  const { out, exitCode } = await runOkapiTool(['snapshot', 'compare', a, b, '--json']);
  const objects = out.map((line) => JSON.parse(line) as Record<string, unknown>);
  assert.equal(exitCode, 1);
  assert.deepEqual(objects[2], {
    kind: 'differs',
    path: '/',
    fields: [{ field: 'cversion', a: '2', b: '3' }],
  });
  assert.deepEqual(objects.at(-1), {
    total: true,
    same: false,
    differences: 8,
    onlyInA: 1,
    onlyInB: 1,
    different: 3,
    sessions: 3,
  });
});

test('okapi snapshot compare finds no difference when only the compression differs', async () => {
  const plain = path.join(VECTORS, 'apache-3.9.5/data/version-2/snapshot.45');
  for (const kind of ['gz', 'snappy']) {
    const other = path.join(VECTORS, `snapshots/snapshot.45.${kind}`);
    assert.deepEqual(await compare(plain, other), ['no difference']);
    assert.deepEqual(await compare(other, plain), ['no difference']);
  }
});

test('okapi snapshot compare finds exactly one change of a random snapshot', async () => {
  const files = ['before', 'changed'].map((name) => path.join(dir.path, name));
  const runOnFiles = prepareOkapiTool(['snapshot', 'compare', ...files]);
  for (let seed = 1; seed <= seedCount(8, 25); seed++) {
    const random = Random.withState(seed);
    const snapshot = randomSnapshot(random);
    await save('before', { ...snapshot, trailer: TRAILER });
    const at = random.below(snapshot.nodes.length);
    const nodes = snapshot.nodes.map((it, index) =>
      index === at ? { ...it, stat: { ...it.stat, version: it.stat.version ^ 1 } } : it,
    );
    await save('changed', { ...snapshot, trailer: TRAILER });
    assert.deepEqual((await runOnFiles()).out, ['no difference'], `seed ${seed}`);
    await save('changed', { ...snapshot, nodes, trailer: TRAILER });
    const lines = (await runOnFiles()).out;
    assert.equal(lines.length, 2, `seed ${seed}: ${lines.join('\n')}`);
    assert.match(lines[0]!, /^differs {4}.* {2}version -?\d+ \| -?\d+$/);
  }
});

test('okapi snapshot compare reports damage when a znode appears twice or has no parent', async () => {
  const twice = await save('twice', { ...A, nodes: [...A.nodes, node('/a')] });
  const orphan = await save('orphan', { ...A, nodes: [node(''), node('/x/y')] });
  const cases: readonly [first: string, second: string, says: RegExp][] = [
    [twice, a, /twice: "\/a" appears twice; use an older snapshot/],
    [a, twice, /twice at offset \d+: node "\/a" appears twice/],
    [orphan, a, /orphan at offset \d+: "\/x\/y" has no parent before it/],
  ];
  for (const [first, second, says] of cases) {
    const { errors, exitCode } = await runOkapiTool(['snapshot', 'compare', first, second]);
    assert.match(errors.join('\n'), says);
    assert.equal(exitCode, 1);
  }
});
