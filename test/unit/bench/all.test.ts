import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { replaceBlock, spread } from '../../bench/all/markdown.ts';
import { PAGES, renderPage } from '../../bench/all/pages.ts';
import { checkRenderable, continued, parseSamples, type Results } from '../../bench/all/results.ts';
import { README_BLOCKS } from '../../bench/all/tables.ts';
import { REPOSITORY } from '../../support/repository.ts';

const SETTING = {
  commit: 'aaaaaaaa',
  node: '24.1.0',
  java: 'openjdk 17',
  apache: '3.9.7',
  processor: 'two cores',
  fileSystem: 'ext4',
};
const NOTHING: Results = { setting: SETTING, sections: {} };

test('a figure is the median with the lowest and the highest value', () => {
  assert.equal(spread([105_400, 98_049, 250_000]), '105,000 (98,000–250,000)');
  assert.equal(spread([0.1, 0.2], 's'), '0.150 s (0.100–0.200)');
  assert.equal(spread([12], 'ms'), '12.0 ms (one run)');
});

test('a table replaces only what stands between its markers', () => {
  const once = replaceBlock('a\n<!-- x -->\nold\n<!-- /x -->\nb', 'x', '$& new');
  assert.equal(once, 'a\n<!-- x -->\n\n$& new\n\n<!-- /x -->\nb');
  assert.equal(replaceBlock(once, 'x', '$& new'), once);
  for (const page of ['', '<!-- x -->', '<!-- /x --><!-- x -->', once + once]) {
    assert.throws(() => replaceBlock(page, 'x', ''), /no place for a table/);
  }
});

test('the pages have the markers of all their tables', () => {
  for (const [file, blocks] of Object.entries(PAGES)) {
    const page = readFileSync(path.join(REPOSITORY, file), 'utf8');
    assert.deepEqual(renderPage(page, blocks, NOTHING).missing, []);
  }
});

test('no earlier figure remains where a section or a sample is missing', () => {
  const samples = parseSamples('["Okapi/first write",60]\n["Okapi/first write",80]\n');
  const results = { setting: SETTING, sections: { kill: { samples, seconds: 1 } } };
  const page = '<!-- figures -->\n| Start without data | 0.15 s |\n<!-- /figures -->';
  const { text, missing } = renderPage(page, README_BLOCKS, results);
  assert.match(text, /\| Start without data \| not measured \| not measured \|/);
  assert.match(text, /\| 70\.0 ms \(60\.0–80\.0\) \| not measured \|/);
  assert.deepEqual(missing, ['kill: Apache ZooKeeper/first write']);
});

test('a partial run rewrites only the rows that it has measured, and names its commit', () => {
  const render = (file: string, section: string): readonly string[] => {
    const samples = { 'Okapi/first write': [1], 'Apache ZooKeeper/first write': [2] };
    const results = { setting: SETTING, sections: { [section]: { samples, seconds: 1 } } };
    const page = readFileSync(path.join(REPOSITORY, file), 'utf8');
    const { text } = renderPage(page, PAGES[file]!, results, 'measured');
    return text.split('\n').filter((line) => !page.includes(line));
  };
  assert.deepEqual(render('README.md', 'kill'), [
    '| Failover: killed leader to next acknowledged write | 1.00 ms (one run) | 2.00 ms (one run) |',
  ]);
  assert.deepEqual(render('docs/reference/performance.md', 'slow-disk'), [
    '# Measured on commit aaaaaaaa, with Apache ZooKeeper 3.9.7.',
    '| SIGKILL of the leader | 0.00100 s (one run) | 0.00200 s (one run) |',
  ]);
  assert.throws(() => render('docs/reference/performance.md', 'kill'), /in part; add freeze/);
});

test('results are completed only in the same setting', () => {
  assert.deepEqual(
    continued(NOTHING, { ...SETTING }, () => []),
    NOTHING,
  );
  for (const key of Object.keys(SETTING).filter((it) => it !== 'commit')) {
    const other = { ...SETTING, [key]: 'other' };
    assert.throws(() => continued(NOTHING, other, () => []), new RegExp(key));
  }
});

test('a later commit completes results only if it has the same product', () => {
  const sections = { start: { samples: { time: [1] }, seconds: 1 } };
  const setting = { ...SETTING, commit: 'bbbbbbbb' };
  const resume = (file: string) => continued({ setting: SETTING, sections }, setting, () => [file]);
  assert.deepEqual(resume('test/bench/everyday.ts'), { setting, sections });
  assert.throws(() => resume('server/a.ts'), /server\/a.ts has changed since aaaaaaaa/);
});

test('a later commit renders results only if it changes nothing but documents and tests', () => {
  checkRenderable('aaaaaaaa', ['README.md', 'docs/a.md', 'test/bench/all.ts']);
  for (const file of ['server/a.ts', 'package-lock.json', 'cli/test/a.ts']) {
    assert.throws(() => checkRenderable('aaaaaaaa', ['docs/a.md', file]), /out of date/);
  }
});
