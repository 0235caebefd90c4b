/** Compares the parser of zoo.cfg with java.util.Properties, which Apache ZooKeeper uses. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { parseProperties } from '../../../config/properties.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { runProgram } from '../../support/program.ts';
import { Random } from '../../support/random.ts';
import { JAVA_FOLDER, SMALL_JVM } from '../java-side.ts';

const SEEDS = 20_000;
const MAX_PIECES = 14;
/** Parts of the syntax, and some invalid ones. */
const PIECES = [
  ...['a', 'b', 'dataDir', '1', '/x', 'ü', '"'],
  ...['=', ':', ' ', '\t', '\f', '#', '!', ' # '],
  ...['\n', '\n', '\r\n', '\r', '\n  '],
  ...[
    '\\',
    '\\\\',
    '\\\n',
    '\\\r\n',
    '\\t',
    '\\n',
    '\\z',
    '\\ ',
    '\\=',
    '\\u00fc',
    '\\u41',
    '\x1a',
  ],
];

function textOf(seed: number): string {
  const random = Random.withState(seed);
  return Array.from({ length: 1 + random.below(MAX_PIECES) }, () => random.pick(PIECES)).join('');
}

/**
 * Returns whether an entry has a key. An entry without a key sets nothing. Java adds such an entry
 * for a backslash at the end of a file.
 */
const hasKey = (entry: string): boolean => !entry.startsWith(':');
/** Output of the Java program for a file that Java rejects. */
const REJECTED = '!';

/** Returns the settings in the format of the Java program. */
function entriesOf(text: string): readonly string[] {
  const { properties, faults } = parseProperties(text);
  if (faults.length > 0) return [REJECTED];
  const encoded = (part: string): string => Buffer.from(part, 'utf8').toString('base64');
  const entries = new Map(properties.map(({ key, value }) => [encoded(key), encoded(value)]));
  return [...entries].map(([key, value]) => `${key}:${value}`).filter(hasKey);
}

test('parseProperties returns the same as java.util.Properties for random texts', {
  skip: skipWithoutApache(),
}, async () => {
  const texts = Array.from({ length: SEEDS }, (_, seed) => textOf(seed));
  const { stdout, stderr } = await runProgram({
    command: 'java',
    args: [...SMALL_JVM, path.join(JAVA_FOLDER, 'src/main/java/okapi/PropertiesMain.java')],
    input: texts.map((text) => Buffer.from(text, 'latin1').toString('base64')).join('\n'),
    timeoutMs: 60_000,
  });
  const answers = stdout.split('\n');
  assert.equal(answers.length, SEEDS + 1, stderr);
  let comparedCount = 0;
  for (const [seed, text] of texts.entries()) {
    const entries = answers[seed]!.split(' ').filter((entry) => entry !== '');
    const keys = new Set(entries.map((entry) => entry.split(':')[0]));
    // If keys differ only in the surrounding white space, the server uses any of them.
    if (keys.size < entries.length) continue;
    comparedCount++;
    const expected = entries.filter(hasKey);
    const found = entriesOf(text).toSorted();
    assert.deepEqual(found, expected.toSorted(), `seed ${seed}: ${JSON.stringify(text)}`);
  }
  assert.ok(comparedCount > SEEDS * 0.9, `${comparedCount}`);
});
