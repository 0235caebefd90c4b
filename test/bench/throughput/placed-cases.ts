import type { BenchCase, LoadGroup } from '../../../cli/bench/cases.ts';

/** Indexes of the members of an ensemble. On a standalone server, all mean that server. */
const [LEADER, FOLLOWER, OTHER_FOLLOWER] = [0, 1, 2];
const LONG_BYTES = 10_000;

type PlacedGroup = LoadGroup & {
  readonly member: number;
  /** Length of the data, if it is not that of the run. */
  readonly dataBytes?: number;
};

/** A case whose clients are on members with certain roles. */
export type PlacedCase = Pick<BenchCase, 'name'> & {
  readonly kind: 'requests';
  readonly groups: readonly PlacedGroup[];
  readonly isPlaced: true;
};

function placed(name: string, groups: readonly PlacedGroup[]): PlacedCase {
  return { name, kind: 'requests', groups, isPlaced: true };
}

function writer(row: string): PlacedGroup {
  return { row, operation: 'set', connectionCount: 1, depth: 1, member: FOLLOWER };
}

/** A flood of four connections with 1,000 writes each, of the usual length and of 10 kB. */
function floods(name: string, member: number, beside: 'a writer' | 'nobody'): PlacedCase[] {
  return [{ row: name }, { row: `${name}-10k`, dataBytes: LONG_BYTES }].map((own) =>
    placed(own.row, [
      { ...own, operation: 'set', connectionCount: 4, depth: 1000, member },
      ...(beside === 'nobody' ? [] : [writer(`${own.row}: set`)]),
    ]),
  );
}

const PLACED_CASES: readonly PlacedCase[] = [
  placed('follower', [writer('follower')]),
  ...floods('flood', FOLLOWER, 'nobody'),
  ...floods('flood-same', FOLLOWER, 'a writer'),
  ...floods('flood-other', OTHER_FOLLOWER, 'a writer'),
  ...floods('flood-leader', LEADER, 'a writer'),
];

/** Returns the cases with these names. */
export function selectPlaced(names: readonly string[]): readonly PlacedCase[] {
  return names.map((name) => {
    const found = PLACED_CASES.find((it) => it.name === name);
    if (found !== undefined) return found;
    throw new Error(`--placed ${name}: choose from ${PLACED_CASES.map((it) => it.name).join()}`);
  });
}

export function isPlaced(benchCase: BenchCase): benchCase is PlacedCase {
  return 'isPlaced' in benchCase;
}
