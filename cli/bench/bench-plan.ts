import {
  ConnectStringError,
  type Endpoint,
  parseConnectString,
} from '../../client/connect-string.ts';
import { addressText } from '../../health/address.ts';
import { toCountText, toPlural } from '../../lib/text/quantities.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { Arguments } from '../command/command.ts';
import { InvocationError } from '../command/exit.ts';
import { parseAcl } from '../data/node/acl-operand.ts';
import { DATA_BYTES, KEY_COUNT, MAX_CREATED, NAME_COUNT, TABLE_COUNT } from './bench-paths.ts';
import type { benchText } from './bench-text.ts';
import { type BenchCase, CASES, CLICKHOUSE_CASE, selectCases } from './cases.ts';
import { TABLE_ZNODES } from './insert-source.ts';
import type { TimeWindow } from './measurement.ts';
import { MULTI_SIZE } from './request-source.ts';

/** A server to measure. */
export type BenchServer = {
  /** As in the report: host and port. */
  readonly address: string;
  readonly endpoint: Endpoint;
  /** Path below which the command works; '' for the root. */
  readonly chroot: string;
  /** Process of the server; null if the user named none. */
  readonly pid: number | null;
};

/** What a run does. */
export type BenchPlan = {
  /** One server, or two to compare. */
  readonly servers: readonly BenchServer[];
  readonly cases: readonly BenchCase[];
  /** Measured time of a case in a round. */
  readonly caseMs: number;
  readonly roundCount: number;
  /** Operations per second; null if each reply causes the next request. */
  readonly rate: number | null;
  /** Number of znodes that `bulk` creates. */
  readonly znodeCount: number;
  /** Length of the data that clients read and change. */
  readonly dataBytes: number;
  /**
   * ACL of the znodes with data; null for that of the root. Their parents take the root's if they
   * can, so that any later run can delete what an interrupted one has left.
   */
  readonly acl: readonly ACL[] | null;
  readonly svgFile: string | null;
  readonly isJson: boolean;
  /** Whether to load a server that others use. */
  readonly isConfirmed: boolean;
};

const DEFAULT_SECONDS = 2;
const DEFAULT_COMPARED_ROUNDS = 3;
const DEFAULT_ZNODES = 50_000;
const MAX_ZNODES = 1_000_000;
/** A thousand znodes of this size need 100 MB. */
const MAX_DATA_BYTES = 100_000;
const MAX_WARM_UP_MS = 1000;
/** Time for connecting, preparing and cleaning up, generously. */
const EXTRA_MS = 10_000;
/** Slowest creation of znodes that is waited for. */
const MIN_ZNODES_PER_MS = 1;

type Args = Arguments<typeof benchText>;

/**
 * @param preset the server of a line that names none
 * @throws InvocationError
 */
export function benchPlan(args: Args, preset: string | null = null): BenchPlan {
  const [operand, option] = [args.address, args.server];
  if (operand !== null && option !== null) {
    throw new InvocationError(`both ${operand} and --server ${option} name a server; omit one`);
  }
  const server = operand ?? option ?? preset;
  if (server === null) {
    throw new InvocationError('<address> is missing; name it, as in okapi bench localhost:2181');
  }
  const { against, case: names, acl } = args;
  const servers = [serverOf(server, pidOf(args, 'pid'))];
  if (against !== null) servers.push(serverOf(against, pidOf(args, 'against-pid')));
  const defaultRounds = against === null ? 1 : DEFAULT_COMPARED_ROUNDS;
  const rate = numberOf(args, 'rate', { least: 0.1, most: 1_000_000 });
  return {
    servers,
    cases: names === null ? CASES : selectCases(names.split(',').filter((name) => name !== '')),
    caseMs: 1000 * (numberOf(args, 'seconds', { least: 0.1, most: 600 }) ?? DEFAULT_SECONDS),
    roundCount: inRange('rounds', args.rounds, { least: 1, most: 100 }) ?? defaultRounds,
    rate,
    znodeCount:
      inRange('znodes', args.znodes, { least: MULTI_SIZE, most: MAX_ZNODES }) ?? DEFAULT_ZNODES,
    dataBytes:
      inRange('data-bytes', args['data-bytes'], { least: 0, most: MAX_DATA_BYTES }) ?? DATA_BYTES,
    acl: acl === null ? null : parseAcl(acl),
    svgFile: args.svg,
    isJson: args.json,
    isConfirmed: args.yes,
  };
}

function serverOf(text: string, pid: number | null): BenchServer {
  try {
    const { endpoints, chroot } = parseConnectString(text);
    const [endpoint] = endpoints;
    if (endpoint !== undefined && endpoints.length === 1) {
      return { address: addressText(endpoint), endpoint, chroot, pid };
    }
  } catch (error) {
    if (error instanceof ConnectStringError) throw new InvocationError(error.message);
    throw error;
  }
  throw new InvocationError(`${text}: name a single server, as in localhost:2181`);
}

function pidOf(args: Args, name: 'pid' | 'against-pid'): number | null {
  return inRange(name, args[name], { least: 1, most: 2 ** 31 });
}

type Range = { readonly least: number; readonly most: number };

function numberOf(args: Args, name: 'rate' | 'seconds', range: Range): number | null {
  const text = args[name];
  if (text !== null && !/^\d+(\.\d+)?$/.test(text)) {
    throw new InvocationError(`--${name} ${text}: expected a number, as in --${name} 10`);
  }
  return inRange(name, text === null ? null : Number(text), range);
}

function inRange(name: string, value: number | null, { least, most }: Range): number | null {
  if (value === null || (value >= least && value <= most)) return value;
  throw new InvocationError(`--${name} ${value}: write a number from ${least} to ${most}`);
}

/** Returns the measured time of a case that begins at `nowMs`. */
export function windowOf(benchCase: BenchCase, plan: BenchPlan, nowMs: number): TimeWindow {
  // Its number of znodes ends this case.
  if (isBulk(benchCase)) return { startMs: nowMs, endMs: nowMs + maxCaseMs(benchCase, plan) };
  const startMs = nowMs + warmUpMs(benchCase, plan);
  return { startMs, endMs: startMs + plan.caseMs };
}

function isBulk(benchCase: BenchCase): boolean {
  return benchCase.name === 'bulk';
}

function isCreating({ name }: BenchCase): boolean {
  return name.startsWith('create');
}

function warmUpMs(benchCase: BenchCase, { caseMs }: BenchPlan): number {
  // These cases end after a number of znodes or sessions, which a fast server would use up.
  if (isCreating(benchCase) || benchCase.name === 'sessions') return 0;
  return Math.min(MAX_WARM_UP_MS, caseMs / 4);
}

function maxCaseMs(benchCase: BenchCase, plan: BenchPlan): number {
  return isBulk(benchCase)
    ? plan.znodeCount / MIN_ZNODES_PER_MS
    : warmUpMs(benchCase, plan) + plan.caseMs;
}

/** Returns the time after which a run ends, whatever the servers do. */
export function maxRunMs(plan: BenchPlan): number {
  const { cases, roundCount, servers } = plan;
  const oneRoundMs = cases.reduce((sum, it) => sum + maxCaseMs(it, plan) + EXTRA_MS, 0);
  return oneRoundMs * roundCount * servers.length;
}

/** Returns the highest number of znodes that exist on a server at a time. */
export function maxZnodeCount({ cases, znodeCount }: BenchPlan): number {
  const created = cases.map((benchCase) => {
    if (isBulk(benchCase)) return znodeCount;
    if (isCreating(benchCase)) return MAX_CREATED;
    if (benchCase === CLICKHOUSE_CASE) return TABLE_COUNT * TABLE_ZNODES;
    return benchCase.name === 'children' ? NAME_COUNT : 0;
  });
  return KEY_COUNT + Math.max(0, ...created);
}

/** Returns what a run will do, for people. */
export function planText(plan: BenchPlan): string {
  const { cases, roundCount, servers, caseMs } = plan;
  const runCount = cases.length * roundCount * servers.length;
  const where = servers.map(({ address, chroot }) => address + chroot).join(' and ');
  const minutes = Math.ceil(maxRunMs(plan) / 60_000);
  return (
    `${where}: ${toPlural(cases.length, 'case')}, ${toPlural(runCount, 'run')} of ${caseMs / 1000} s; ` +
    `at most ${minutes} min and ${toCountText(maxZnodeCount(plan))} znodes at a time`
  );
}
