import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { hexDump } from '../../../console/data/hex-dump.ts';
import { formatJson, jsonSpans } from '../../../console/data/json-format.ts';
import { mergeTexts } from '../../../console/data/merge-texts.ts';
import { MAX_OPENED_BYTES, openGzip } from '../../../console/data/open-gzip.ts';
import { openGzip as openByZlib } from '../../../lib/gzip-value.ts';
import { isJson } from '../../../lib/text/is-json.ts';
import { Random } from '../../support/random.ts';

function randomJson(random: Random, depth: number): unknown {
  const leaves = [null, true, -1.5e-7, '', '"{,:\\', ' a\n', '\u2028'];
  if (depth === 0 || random.chance(30)) return random.pick(leaves);
  const items = Array.from({ length: random.below(4) }, () => randomJson(random, depth - 1));
  return random.chance(50) ? items : Object.fromEntries(items.map((it, n) => [`k:${n}"`, it]));
}

test('JSON is indented as JSON.stringify does, and its spans add up to it', () => {
  for (let seed = 1; seed <= 200; seed += 1) {
    const value = [randomJson(new Random(seed), 4)];
    const formatted = formatJson(JSON.stringify(value, null, seed % 2));
    assert.equal(formatted, JSON.stringify(value, null, 2), `seed ${seed}`);
    const spans = jsonSpans(formatted).map((it) => it.text);
    assert.equal(spans.join(''), formatted);
  }
});

test('formatting keeps large numbers, escapes and duplicate keys', () => {
  const text = '\ufeff{"a":9223372036854775807,"a":"\\u00e9","1":1.0}';
  assert.equal(isJson(text), true);
  assert.equal(
    formatJson(text),
    '{\n  "a": 9223372036854775807,\n  "a": "\\u00e9",\n  "1": 1.0\n}',
  );
  assert.deepEqual(['{a}', '12', ''].filter(isJson), []);
});

test('a hex dump has offsets and printable characters', () => {
  assert.equal(hexDump(Buffer.from('a\0b'), 2), '000000  61 00  a.\n000002  62     b');
});

test('gzip is opened up to a limit, and damage is reported', async () => {
  const small = gzipSync('hello');
  assert.deepEqual(await openGzip(small), {
    bytes: new TextEncoder().encode('hello'),
    isCut: false,
  });
  assert.equal(await openGzip(small.subarray(0, 15)), null);
  const large = await openGzip(gzipSync(Buffer.alloc(MAX_OPENED_BYTES + 1), { level: 1 }));
  assert.deepEqual([large?.bytes.length, large?.isCut], [MAX_OPENED_BYTES, true]);
});

test('gzip of several members, padded or cut, is opened as zlib opens it', async () => {
  for (let seed = 1; seed <= 100; seed += 1) {
    const random = new Random(seed);
    // A stored member can have the bytes with which a member begins.
    const contents = ['', 'text', '\0\0', gzipSync('inner')];
    const members = Array.from({ length: 1 + random.below(4) }, () =>
      gzipSync(random.pick(contents), { level: random.pick([0, 6]) }),
    );
    const whole = Buffer.concat([...members, Buffer.alloc(random.pick([0, 1, 100]))]);
    const gzip = random.chance(30) ? whole.subarray(0, 3 + random.below(whole.length)) : whole;
    const opened = await openGzip(gzip);
    assert.deepEqual(opened && Buffer.from(opened.bytes), openByZlib(gzip), `seed ${seed}`);
  }
  const half = gzipSync(Buffer.alloc(MAX_OPENED_BYTES / 2 + 1), { level: 1 });
  const large = await openGzip(Buffer.concat([half, half, half]));
  assert.deepEqual([large?.bytes.length, large?.isCut], [MAX_OPENED_BYTES, true]);
  const members = Buffer.concat(Array(2000).fill(gzipSync('x')));
  // Unlike a browser, Node.js 20 reads all members with one stream, so no search needs a limit.
  const stream = new Blob([members]).stream().pipeThrough(new DecompressionStream('gzip'));
  const readsAll = (await new Response(stream).text().catch(() => '')).length === 2000;
  const many = await openGzip(members);
  assert.deepEqual([many?.bytes.length, many?.isCut], readsAll ? [2000, false] : [1000, true]);
});

test('changes of different lines are merged, and changes of one line are not', () => {
  const base = 'a\nb\nc';
  for (const [mine, theirs, merged] of [
    ['A\nb\nc', 'a\nB\nc', 'A\nB\nc'],
    ['x\na\nb\nc', 'a\nb\nC', 'x\na\nb\nC'],
    ['b\nc', 'b\nC', 'b\nC'],
    ['a\n1\nc', 'a\n2\nc', null],
    ['a\nx\nb\nc', 'a\ny\nb\nc', null],
    ['a\nc', 'a\nB\nc', null],
  ] as const) {
    assert.equal(mergeTexts({ base, mine, theirs }), merged, mine);
    assert.equal(mergeTexts({ base, mine: theirs, theirs: mine }), merged, mine);
  }
});
