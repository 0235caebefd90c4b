import { nearestName } from '../../lib/nearest-name.ts';
import { InvocationError } from '../command/exit.ts';
import { TABLE_COUNT } from './bench-paths.ts';
import type { Operation } from './request-source.ts';

/** Requests of one kind, with their own row in the report. */
export type LoadGroup = {
  readonly row: string;
  /** 'insert' is the mix of `InsertSource`. */
  readonly operation: Operation | 'insert';
  readonly connectionCount: number;
  /** Number of requests of a connection that wait for a reply. */
  readonly depth: number;
};

export type BenchCase = { readonly name: string } & (
  | { readonly kind: 'requests'; readonly groups: readonly LoadGroup[] }
  /** Clients with a one-shot watch on the same znode, which one more client changes. */
  | { readonly kind: 'watches'; readonly watcherCount: number }
  /** Sessions that are opened and closed, while `groups` send requests. */
  | {
      readonly kind: 'sessions';
      readonly connectionCount: number;
      readonly groups: readonly LoadGroup[];
    }
);

/** The cases of a run without `--case`, in the order in which they run. */
export const CASES: readonly BenchCase[] = [
  requests('get', 1, 1),
  requests('get', 64, 1),
  requests('get', 16, 32),
  requests('set', 1, 1),
  requests('set', 64, 1),
  requests('set', 16, 32),
  requests('create', 64, 1),
  requests('create', 16, 32),
  requests('mixed', 64, 1),
  requests('mixed', 16, 32),
  {
    name: 'bulk',
    kind: 'requests',
    groups: [{ row: 'bulk', operation: 'createMany', connectionCount: 4, depth: 4 }],
  },
  { name: 'watches', kind: 'watches', watcherCount: 1000 },
  { name: 'sessions', kind: 'sessions', connectionCount: 32, groups: [] },
  {
    name: 'children',
    kind: 'requests',
    groups: [
      { row: 'children', operation: 'getChildren', connectionCount: 16, depth: 1 },
      { row: 'children: get', operation: 'get', connectionCount: 1, depth: 1 },
    ],
  },
];

/** Cases that show how a saturated server treats further clients. They run only if named. */
const FAIRNESS_CASES: readonly BenchCase[] = [
  {
    name: 'greedy',
    kind: 'requests',
    groups: [
      { row: 'greedy', operation: 'set', connectionCount: 1, depth: 1000 },
      { row: 'greedy: get', operation: 'get', connectionCount: 1, depth: 1 },
      { row: 'greedy: set', operation: 'set', connectionCount: 1, depth: 1 },
    ],
  },
  {
    name: 'crowd',
    kind: 'sessions',
    connectionCount: 32,
    groups: [
      { row: 'crowd: get', operation: 'get', connectionCount: 3000, depth: 4 },
      { row: 'crowd: set', operation: 'set', connectionCount: 1, depth: 1 },
    ],
  },
];

/** Runs only if named, because its requests depend on the server. */
export const CLICKHOUSE_CASE: BenchCase = {
  name: 'clickhouse',
  kind: 'requests',
  groups: [{ row: 'clickhouse', operation: 'insert', connectionCount: TABLE_COUNT, depth: 1 }],
};
const ALL_CASES: readonly BenchCase[] = [...CASES, ...FAIRNESS_CASES, CLICKHOUSE_CASE];

function requests(operation: Operation, connectionCount: number, depth: number): BenchCase {
  const name = `${operation}-${connectionCount}x${depth}`;
  return { name, kind: 'requests', groups: [{ row: name, operation, connectionCount, depth }] };
}

/**
 * Returns the cases with these names, in their usual order. The first part of a name selects all
 * cases that begin with it, as in `get`.
 *
 * @throws InvocationError
 */
export function selectCases(names: readonly string[]): readonly BenchCase[] {
  const groupOf = (name: string): string => name.split('-', 1)[0]!;
  const known = new Set(ALL_CASES.flatMap(({ name }) => [name, groupOf(name)]));
  for (const name of names) {
    if (known.has(name)) continue;
    const meant = nearestName(name, known);
    const hint = meant === undefined ? '' : `; did you mean ${meant}?`;
    const all = ALL_CASES.map((it) => it.name).join(', ');
    throw new InvocationError(`--case ${name}: there is no such case${hint} The cases are ${all}`);
  }
  return ALL_CASES.filter(({ name }) => names.includes(name) || names.includes(groupOf(name)));
}

/** Returns the names of the rows that a case has in the report. */
export function rowsOf(benchCase: BenchCase): readonly string[] {
  if (benchCase.kind === 'watches') return [benchCase.name];
  const rows = benchCase.groups.map(({ row }) => row);
  return benchCase.kind === 'sessions' ? [benchCase.name, ...rows] : rows;
}
