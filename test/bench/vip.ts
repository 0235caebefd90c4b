/**
 * How long an address is without a machine: `okapi vip` beside keepalived, with the same file, the
 * same faults and the same clock, in turn. A client asks by ARP every 10 ms.
 *
 *   npm run bench -- vip --rounds 5 --fault cable
 *
 * Needs root, keepalived, nftables and arping. All machines are network namespaces.
 */
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { median } from '../../cli/bench/figures.ts';
import { fittedTable } from '../../cli/output/fitted-table.ts';
import type { Surroundings } from '../system/fault/vip/address-network.ts';
import { record } from './samples.ts';
import { Contestant } from './vip/contestant.ts';
import type { Change } from './vip/holder-log.ts';

type Fault = {
  readonly name: string;
  /** Which time counts. */
  readonly time: 'silentMs' | 'takenMs';
  /** Longest time that `okapi vip` may need, by that of keepalived. */
  readonly atMostMs: (keepalivedMs: number) => number;
  readonly happen: (it: Contestant) => unknown;
  readonly mend: (it: Contestant) => unknown;
  readonly prepare?: (it: Contestant) => void;
};

/** Replies that were on their way can arrive late. */
const OVERLAP_MS = 100;

/** `fall` × `interval`, and 0.3 s. */
const CHECK_GOAL_MS = 2300;

const restart = async (it: Contestant): Promise<void> => {
  await it.ended('a');
  await it.startAgent('a');
};
const FAILED_CHECK = {
  time: 'takenMs',
  atMostMs: () => CHECK_GOAL_MS,
  happen: (it: Contestant) => it.setCheck('a', false),
} as const;

const FAULTS: readonly Fault[] = [
  {
    name: 'stopped in order: nobody answers',
    time: 'silentMs',
    atMostMs: (keepalivedMs) => keepalivedMs / 4,
    happen: (it) => it.signal('a', 'SIGTERM'),
    mend: restart,
  },
  {
    name: 'cable disconnected: nobody answers',
    time: 'silentMs',
    atMostMs: (keepalivedMs) => keepalivedMs,
    happen: (it) => it.network.setCable('a', 'down'),
    mend: (it) => it.network.setCable('a', 'up'),
  },
  {
    name: 'SIGKILL: nobody answers',
    time: 'silentMs',
    atMostMs: () => 500,
    happen: (it) => it.signal('a', 'SIGKILL'),
    mend: restart,
  },
  {
    name: 'SIGSTOP: nobody answers',
    time: 'silentMs',
    atMostMs: () => 500,
    happen: (it) => it.signal('a', 'SIGSTOP'),
    mend: (it) => it.signal('a', 'SIGCONT'),
  },
  {
    ...FAILED_CHECK,
    name: 'check fails: until the other answers',
    mend: (it) => it.setCheck('a', true),
  },
  {
    ...FAILED_CHECK,
    name: 'check fails, nopreempt on the other: until it answers',
    prepare: (it) => it.setNopreempt('b', true),
    mend: (it) => {
      it.setCheck('a', true);
      it.setNopreempt('b', false);
    },
  },
];

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

function shown(changes: readonly Change[], time: Fault['time']): string {
  const times = changes.flatMap((change) => change[time] ?? []);
  const isNever = changes.every(({ takenMs }) => takenMs === null);
  if (isNever) return 'never moves';
  const range = `${Math.min(...times).toFixed()} to ${Math.max(...times).toFixed()}`;
  const both = median(changes.map(({ bothMs }) => bothMs));
  return `${median(times).toFixed()} ms (${range})${both > OVERLAP_MS ? ', then both answer' : ''}`;
}

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    // Parts of the names of faults, with commas between them.
    fault: { type: 'string', default: '' },
  },
});
const ends: (() => unknown)[] = [];
const surroundings: Surroundings = {
  after: (end) => void ends.unshift(end),
  diagnostic: () => {},
  skip: (reason) => say(`skipped: ${reason}`),
};

async function main(): Promise<void> {
  if (spawnSync('keepalived', ['-v']).error !== undefined) {
    say('skipped: keepalived is not installed');
    return;
  }
  const okapi = await Contestant.start('okapi vip', surroundings);
  const keepalived = await Contestant.start('keepalived', surroundings);
  if (okapi === null || keepalived === null) return;
  const faults = FAULTS.filter((fault) =>
    values.fault.split(',').some((it) => fault.name.includes(it)),
  );
  const rows: string[][] = [['the holder is', 'okapi vip', 'keepalived', 'goal']];
  for (const { name, time, atMostMs, happen, mend, prepare } of faults) {
    const changes = new Map<Contestant, Change[]>([
      [okapi, []],
      [keepalived, []],
    ]);
    for (let round = 1; round <= Number(values.rounds); round++) {
      for (const [it, all] of changes) {
        prepare?.(it);
        const change = await it.log.measure('a', 'b', () => happen(it));
        all.push(change);
        record([it.name, name, 'silent'], change.silentMs);
        record([it.name, name, 'both answer'], Number(change.bothMs > OVERLAP_MS));
        record([it.name, name, 'moves'], Number(change.takenMs !== null));
        say(`${it.name}, ${name}, round ${round}: ${JSON.stringify(change)}`);
        await mend(it);
        await it.log.untilSettled('a');
      }
    }
    const [own, other] = [changes.get(okapi)!, changes.get(keepalived)!];
    const timesOf = (all: readonly Change[]): readonly number[] =>
      all.map((change) => change[time] ?? Number.POSITIVE_INFINITY);
    const goalMs = atMostMs(median(timesOf(other)));
    const verdict = median(timesOf(own)) <= goalMs ? 'met' : 'MISSED';
    rows.push([name, shown(own, time), shown(other, time), `≤ ${goalMs.toFixed()} ms: ${verdict}`]);
  }
  say(`\n${fittedTable(rows).join('\n')}`);
}

try {
  await main();
} finally {
  for (const end of ends) await end();
}
