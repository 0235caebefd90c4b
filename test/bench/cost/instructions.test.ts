/** Processor instructions for each request, which do not depend on what else the machine does. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, test } from 'node:test';
import { makeTempDir } from '../../support/temp-dir.ts';
import { COUNTED_ROUNDS, LOADS, REQUESTS_PER_ROUND } from './loads.ts';

/**
 * If a change needs half as much again, requests have become slower. If there is a good reason,
 * enter the new number and state the reason in the commit. CI checks those of Node.js 26.
 */
const USUAL = process.versions.node.startsWith('20.')
  ? {
      get: 18_500,
      set: 22_000,
      'create and delete': 51_000,
      'multi of 10': 165_000,
      'watch and event': 40_000,
    }
  : {
      get: 12_800,
      set: 27_500,
      'create and delete': 58_000,
      'multi of 10': 198_000,
      'watch and event': 53_000,
    };
/** V8 can decide otherwise about which code to compile, which changes the numbers by a quarter. */
const TOLERANCE = 1.5;

/** Functions run in the same order each time, and nothing runs in other threads. */
const NODE_OPTIONS = ['--single-threaded', '--predictable', '--hash-seed=1', '--random-seed=1'];
const PROGRAM = path.join(import.meta.dirname, 'request-load.js');

const isMissing = spawnSync('valgrind', ['--version']).error !== undefined;
const skip = isMissing && process.env['CI'] !== 'true' ? 'valgrind is not installed' : false;

describe('a server', { skip }, () => {
  test('needs no more instructions for a request than usual', async (t) => {
    const folder = await makeTempDir('cost');
    t.after(() => folder.remove());
    // Callgrind can count a part of a run by itself, but takes more than twice as long.
    const options = [
      '--tool=cachegrind',
      '--cache-sim=no',
      '--smc-check=all-non-file',
      `--cachegrind-out-file=${path.join(folder.path, '%p')}`,
    ];
    const run = spawnSync('valgrind', [...options, process.execPath, ...NODE_OPTIONS, PROGRAM], {
      encoding: 'utf8',
    });
    assert.equal(run.status, 0, run.stderr);
    const counts = countsIn(folder.path).slice(1, -1);
    assert.equal(counts.length, 2 * LOADS.length);
    for (const [i, load] of LOADS.entries()) {
      const total = counts[2 * i + 1]! - counts[2 * i]!;
      const each = Math.round(total / (COUNTED_ROUNDS * REQUESTS_PER_ROUND));
      t.diagnostic(`${load}: ${each} instructions`);
      const limit = USUAL[load] * TOLERANCE;
      assert(each < limit, `${load} needs ${each} instructions instead of ${USUAL[load]}`);
    }
  });
});

/** Returns the totals of the files that valgrind has written, in the order of time. */
function countsIn(folder: string): number[] {
  return readdirSync(folder)
    .map((name) => readFileSync(path.join(folder, name), 'utf8'))
    .map((text) => Number(/^summary: (\d+)/m.exec(text)?.[1]))
    .sort((a, b) => a - b);
}
