import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { TopList } from '../../../../../cli/files/snapshot/top-list.ts';
import { Random } from '../../../../support/random.ts';
import { runOkapiTool } from '../../../../support/tool-run.ts';
import { VECTORS } from '../tool-fixtures.ts';

const FILE = path.join(VECTORS, 'apache-3.9.5/data/version-2/snapshot.45');

async function summary(...args: string[]): Promise<string[]> {
  const { out, errors, exitCode } = await runOkapiTool(['snapshot', 'summary', FILE, ...args]);
  assert.deepEqual(errors, []);
  assert.equal(exitCode, 0);
  return out.map((line) => line.replace(FILE, 'snapshot.45'));
}

test("okapi snapshot summary prints the counts and the largest znodes of Apache's snapshot", async () => {
  assert.deepEqual(await summary('--limit', '3'), [
    'snapshot   snapshot.45, zxid 0x45, 3.2 kB',
    'znodes     31: 23 persistent, 4 ephemeral, 1 container, 3 with a TTL',
    'sessions   6, 1 of them with ephemerals',
    'ACL lists  5; 26 znodes are open to everyone',
    'data       98 B in 23 znodes; 6 empty, 2 null',
    'paths      306 B, up to 4 levels',
    'digest     0xb1c0051fb, which matches the one in the snapshot, of zxid 0x45',
    '',
    'the largest znodes:',
    '  52 B  /zookeeper/quota/quota/zookeeper_limits',
    '  15 B  /zookeeper/quota/quota/zookeeper_stats',
    '   5 B  /a',
    '',
    'the most children (with the size of their list in a reply):',
    '  13  109 B  /',
    '   7   90 B  /a',
    '   3   25 B  /m',
    '',
    'by path (znodes, data, share of all data):',
    '  8  14 B  14 %  /a',
    '  4   6 B   6 %  /m',
    '  6  67 B  68 %  /zookeeper',
    '                 and 10 more; --limit shows them',
  ]);
});

test('okapi snapshot summary --path counts a subtree, and --depth sets the levels of its table', async () => {
  const lines = await summary('--path', '/zookeeper/', '--depth', '2');
  assert.equal(
    lines[1],
    'znodes     6: 6 persistent, 0 ephemeral, 0 containers, 0 with a TTL (at and below /zookeeper)',
  );
  assert.deepEqual(lines.slice(lines.indexOf('by path (znodes, data, share of all data):') + 1), [
    '  1   0 B    0 %  /zookeeper/config',
    '  4  67 B  100 %  /zookeeper/quota',
    '  3  67 B  100 %  /zookeeper/quota/quota',
  ]);
});

test('okapi snapshot summary --json prints the rows of the tables and a summary', async () => {
  const objects = (await summary('--json', '--limit', '1')).map((line) => JSON.parse(line));
  assert.deepEqual(objects.slice(0, 3), [
    { table: 'largest', path: '/zookeeper/quota/quota/zookeeper_limits', dataBytes: 52 },
    { table: 'widest', path: '/', children: 13, listBytes: 109 },
    { table: 'subtrees', path: '/zookeeper', znodes: 6, dataBytes: 67, pathBytes: 142 },
  ]);
  assert.equal(objects.length, 4);
  const { znodes, ephemerals, containers, ttls, digestVerdict, openAcl, depth } = objects[3];
  assert.deepEqual(
    { znodes, ephemerals, containers, ttls, digestVerdict, openAcl, depth },
    {
      znodes: 31,
      ephemerals: 4,
      containers: 1,
      ttls: 3,
      digestVerdict: 'equal',
      openAcl: 26,
      depth: 4,
    },
  );
});

test('TopList keeps the largest items in order', () => {
  const random = Random.withState(5);
  for (const limit of [0, 1, 7, 200]) {
    const list = new TopList<number>(limit);
    const all = Array.from({ length: 100 }, (_, item) => ({ number: random.below(30), item }));
    for (const { number, item } of all) list.add(number, item);
    const expected = all.toSorted((a, b) => b.number - a.number || a.item - b.item).slice(0, limit);
    assert.deepEqual(list.items, expected);
  }
});
