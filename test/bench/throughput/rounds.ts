import { type BenchPlan, windowOf } from '../../../cli/bench/bench-plan.ts';
import type { BenchCase } from '../../../cli/bench/cases.ts';
import { type Figures, figuresOf, type Sample } from '../../../cli/bench/figures.ts';
import { Histogram } from '../../../cli/bench/histogram.ts';
import { measureCase } from '../../../cli/bench/io/bench-run.ts';
import type { BenchTarget } from '../../../cli/bench/io/bench-target.ts';
import type { LoadAddress } from '../../../cli/bench/io/load-connection.ts';
import type { SourceOptions } from '../../../cli/bench/request-source.ts';
import { totalCpuMs } from '../settle.ts';
import { isPlaced, type PlacedCase } from './placed-cases.ts';

/** A standalone server or an ensemble, with the znodes of the run. */
export type Contestant = {
  readonly name: string;
  /** The leader is the first. */
  readonly members: readonly { readonly address: LoadAddress; readonly pid: number }[];
  readonly znodes: Pick<BenchTarget, 'dataAcl' | 'root' | 'prepareCase' | 'cleanUpCase'>;
  stop(): Promise<void>;
};

/** If the load generator is busy all the time, it limits the throughput, and not the server. */
export type RoundFigures = Figures & { readonly generatorShare: number };

/**
 * Measures a case for `plan.caseMs` or longer, and returns the figures of each of its rows. A case
 * that ends after a number of znodes or sessions is repeated until that time is full.
 */
export async function measureRound(
  contestant: Contestant,
  benchCase: BenchCase,
  plan: BenchPlan,
): Promise<readonly RoundFigures[]> {
  let rows: readonly Sample[] = [];
  // The end of a window is a sum of fractions.
  while ((rows[0]?.elapsedMs ?? 0) < plan.caseMs - 1) {
    await contestant.znodes.prepareCase(benchCase, plan.znodeCount);
    const more = isPlaced(benchCase)
      ? await measurePlaced(contestant, benchCase, plan)
      : await measureMembers(contestant, benchCase, plan);
    await contestant.znodes.cleanUpCase();
    if (more.some(({ unansweredCount }) => unansweredCount > 0)) {
      throw new Error(`${contestant.name} has left requests of ${benchCase.name} unanswered`);
    }
    rows = more.map((it, row) => combine([it, ...rows.slice(row, row + 1)], 'in turn'));
  }
  return rows.map((it) => ({ ...figuresOf(it), generatorShare: it.generatorShare }));
}

/** Returns the part of a case for one of the members. Each has at least one connection. */
export function shareOf(benchCase: BenchCase, member: number, memberCount: number): BenchCase {
  if (memberCount === 1) return benchCase;
  if (benchCase.kind !== 'requests' || !benchCase.groups.every(canBeShared)) {
    throw new Error(`${benchCase.name} needs a standalone server; omit --members`);
  }
  const groups = benchCase.groups.map((group) => ({
    ...group,
    connectionCount: Math.max(1, Math.ceil((group.connectionCount - member) / memberCount)),
  }));
  return { ...benchCase, groups };
}

/** Loads that create znodes would use the same names on all members. */
function canBeShared({ operation }: { readonly operation: string }): boolean {
  return ['get', 'set', 'mixed', 'getChildren'].includes(operation);
}

/** Adds up the samples of one row, which were taken at the same time or one after the other. */
export function combine(samples: readonly Sample[], when: 'at once' | 'in turn'): Sample {
  const sum = (of: (sample: Sample) => number): number =>
    samples.reduce((total, it) => total + of(it), 0);
  const elapsedMs = sum((it) => it.elapsedMs) / (when === 'at once' ? samples.length : 1);
  const latencies = new Histogram();
  for (const sample of samples) latencies.add(sample.latencies);
  const hasCpu = samples.every((it) => it.serverCpuShare !== null);
  return {
    operationCount: sum((it) => it.operationCount),
    elapsedMs,
    latencies,
    serverCpuShare: hasCpu ? sum((it) => it.serverCpuShare! * it.elapsedMs) / elapsedMs : null,
    threadUsage: null,
    generatorShare: Math.max(...samples.map((it) => it.generatorShare)),
    unansweredCount: sum((it) => it.unansweredCount),
  };
}

function sourcesOf({ znodes }: Contestant, { znodeCount, dataBytes }: BenchPlan): SourceOptions {
  const { root, dataAcl: acl } = znodes;
  return { root, znodeCount, dataBytes, acl, hasKeeperRequests: false };
}

/** `plan.rate` is that of the single writer. The first row gets the CPU time of all members. */
async function measurePlaced(
  contestant: Contestant,
  placed: PlacedCase,
  plan: BenchPlan,
): Promise<readonly Sample[]> {
  const { members } = contestant;
  const pids = members.map(({ pid }) => pid);
  const [startMs, startCpuMs] = [performance.now(), totalCpuMs(pids)];
  const rows = await Promise.all(
    placed.groups.map((group) =>
      measureCase({ ...placed, groups: [group] }, sourcesOf(contestant, { ...plan, ...group }), {
        address: members[group.member % members.length]!.address,
        rate: group.depth === 1 ? plan.rate : null,
        process: null,
        windowAt: (nowMs) => windowOf(placed, plan, nowMs),
        signal: new AbortController().signal,
      }),
    ),
  );
  const serverCpuShare = (totalCpuMs(pids) - startCpuMs) / (performance.now() - startMs);
  return rows.flat().map((it, row) => (row === 0 ? { ...it, serverCpuShare } : it));
}

async function measureMembers(
  contestant: Contestant,
  benchCase: BenchCase,
  plan: BenchPlan,
): Promise<readonly Sample[]> {
  const { members } = contestant;
  const { rate } = plan;
  const sources = sourcesOf(contestant, plan);
  const parts = await Promise.all(
    members.map(({ address, pid }, i) =>
      measureCase(shareOf(benchCase, i, members.length), sources, {
        address,
        rate: rate === null ? null : rate / members.length,
        process: { pid, whyNoThreads: 'this benchmark reports no threads' },
        windowAt: (nowMs) => windowOf(benchCase, plan, nowMs),
        signal: new AbortController().signal,
      }),
    ),
  );
  return parts[0]!.map((_, row) =>
    combine(
      parts.map((part) => part[row]!),
      'at once',
    ),
  );
}
