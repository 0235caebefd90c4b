import assert from 'node:assert/strict';
import { test } from 'node:test';
import { selectCases } from '../../../cli/bench/cases.ts';
import { figuresOf, type Sample } from '../../../cli/bench/figures.ts';
import { Histogram } from '../../../cli/bench/histogram.ts';
import { commandOf, SECTIONS, type SectionName } from '../../bench/all/sections.ts';
import { hasLevelledOff, levelOff } from '../../bench/levelling.ts';
import { combine, shareOf } from '../../bench/throughput/rounds.ts';

test('a server has levelled off when its throughput is steady and its JVM does not compile', () => {
  const cases: [rates: number[], compilerShare: number, expected: boolean][] = [
    [[100, 100, 100, 100, 100], 0, false],
    [[100, 100, 100, 100, 100, 100], 0, true],
    [[100, 103, 106, 109, 112, 115], 0, false],
    [[10, 50, 100, 101, 99, 100, 103, 102], 0.01, true],
    // One pause in a rise, and one fast period on a level.
    [[100, 110, 120, 130, 40, 150], 0, false],
    [[100, 100, 100, 100, 180, 100], 0, true],
    [[100, 100, 100, 100, 100, 100], 0.1, false],
    [[100, 100, 100, 50, 50, 50], 0, false],
    [[0, 0, 0, 0, 0, 0], 0, false],
  ];
  for (const [rates, compilerShare, expected] of cases) {
    const periods = rates.map((opsPerSecond) => ({ opsPerSecond, compilerShare }));
    assert.equal(hasLevelledOff(periods), expected, `${rates}, ${compilerShare}`);
  }
});

test('the warm-up loads all servers in turn until the last has levelled off, or fails', async (t) => {
  const order: string[] = [];
  const server = (name: string, risingCount: number) => {
    let count = 0;
    const load = async (): Promise<number> => {
      order.push(name);
      return 2 ** Math.min(++count, risingCount);
    };
    return { name, pids: [], load };
  };
  const say = t.mock.fn();
  await levelOff([server('a', 0), server('b', 5)], 60, say);
  assert.equal(order.join(''), 'ab'.repeat(9));
  assert.match(say.mock.calls[1]!.arguments[0], /^b has levelled off in 27 s/);
  await assert.rejects(levelOff([], 15, say), /too short; write 18 or more/);
  await assert.rejects(
    levelOff([server('a', 0), server('b', 100)], 60, say),
    /exceeds 60 s.*\na has levelled off in 60 s.*\nb has not levelled off/,
  );
});

test('every member has clients, and together they have those of the case', () => {
  const counts = (name: string): number[] =>
    [0, 1, 2].map((member) => {
      const share = shareOf(selectCases([name])[0]!, member, 3);
      return share.kind === 'requests' ? share.groups[0]!.connectionCount : 0;
    });
  assert.deepEqual(counts('set-1x1'), [1, 1, 1]);
  assert.deepEqual(counts('set-64x1'), [22, 21, 21]);
  assert.deepEqual(counts('get-16x32'), [6, 5, 5]);
  for (const name of ['create-64x1', 'sessions']) assert.throws(() => counts(name), /standalone/);
});

test('samples of members add their rates, and consecutive samples their times', () => {
  const sample = (operationCount: number, elapsedMs: number, serverCpuShare: number): Sample => {
    const latencies = new Histogram();
    latencies.record(operationCount, operationCount);
    const rest = { threadUsage: null, generatorShare: 0, unansweredCount: 0 };
    return { operationCount, elapsedMs, serverCpuShare, latencies, ...rest };
  };
  const figures = (samples: Sample[], when: 'at once' | 'in turn'): (number | null)[] => {
    const { opsPerSecond, cpuMicrosPerOp, maxMs } = figuresOf(combine(samples, when));
    return [opsPerSecond, cpuMicrosPerOp, maxMs];
  };
  assert.deepEqual(
    figures([sample(1000, 2000, 0.25), sample(3000, 2000, 0.75)], 'at once'),
    [2000, 500, 3],
  );
  assert.deepEqual(
    figures([sample(1000, 1000, 0.5), sample(3000, 3000, 0.5)], 'in turn'),
    [1000, 500, 3],
  );
});

test('published rounds under load last five seconds or more, after a warm-up', () => {
  const commands = Object.keys(SECTIONS)
    .map((name) => commandOf(name as SectionName, 'full'))
    .filter((words) => words.includes('--seconds'));
  assert.notEqual(commands.length, 0);
  for (const words of commands) {
    assert(Number(words[words.indexOf('--seconds') + 1]) >= 5, words.join(' '));
    assert.doesNotMatch(words.join(' '), /--warm-up 0\b/);
  }
});
