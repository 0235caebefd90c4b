/** Collects what the past says about each znode, in any order and amount, and joins it to goals. */

import { Spool, type SpoolOptions } from '../../lib/spool.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { TextMap, TextSet } from '../../lib/text-map.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import type { NodeValue } from '../../storage/history-types.ts';
import { fromApiAcl, fromApiData, fromApiLifetime } from '../../subtree/api/api-json.ts';
import type {
  ApiChange,
  ApiDenied,
  ApiNode,
  ApiOp,
  ApiValue,
} from '../../subtree/api/api-types.ts';
import {
  type Counters,
  countersOf,
  highestCounters,
  NO_COUNTERS,
  shortfall,
} from '../../subtree/tree/counters.ts';
import type { Walked } from '../../subtree/tree/tree-port.ts';
import { toSortKey } from '../files/path-filter.ts';

export type GoalValue = Pick<NodeValue, 'data' | 'acl' | 'lifetime'> & {
  /** Each is absent if it is unknown. */
  readonly version?: number | undefined;
  readonly aversion?: number | undefined;
  /** Whether `x` stands for a hash in the ACL, which then cannot be written. Default false. */
  readonly isMasked?: boolean;
};

/** The state to which a znode is to return. */
export type Goal = {
  readonly path: string;
  /** Null if the znode did not exist. */
  readonly wanted: GoalValue | null;
  /** What the changes that are taken back have left; 'any' if later changes are taken back, too. */
  readonly left: GoalValue | null | 'any';
  /** What is to return. Neither is for an ancestor, which is only looked at. */
  readonly hasData: boolean;
  readonly hasAcl: boolean;
  /** At least those of every znode that has had this path since. */
  readonly counters: Counters;
  /** Whether those are known up to its delete. */
  readonly knowsCounters: boolean;
  /** Whether it was created and deleted once more after the delete that is taken back. */
  readonly isDeletedAgain: boolean;
  /** Whether it was also deleted with other data, which the user may want. Default false. */
  readonly hasSeveralValues?: boolean;
  /** Whether it is an ancestor that may have been deleted and made again. Default false. */
  readonly mayBeRemade?: boolean;
};

/** A value, short for the spool: 0 stands for the open ACL, and for a persistent znode. */
type Stored = readonly [
  data: ApiValue['data'],
  acl: ApiValue['acl'] | 0,
  lifetime: ApiValue['lifetime'] | 0,
  numbers: Numbers,
];
/** Null stands for unknown. */
type Numbers = readonly [sequence: number | null, version: number | null, aversion: number | null];

/** The changes of one path come newest first. */
type Fact =
  | readonly [path: string, kind: ApiOp, before: Stored | null, after: Stored | null]
  | readonly [path: string, kind: 'then', value: Stored]
  | readonly [path: string, kind: 'now']
  | readonly [path: string, kind: 'hidden']
  | readonly [path: string, kind: 'several']
  | readonly [path: string, kind: SeenWhen | 'above', numbers: Numbers];

/** When counters were seen: at some time, just before the delete, or before a later delete. */
export type SeenWhen = 'once' | 'last' | 'again';

const UNKNOWN: Stored = ['unknown', 'unknown', 'unknown', [null, null, null]];
const PERSISTENT = { kind: 'persistent' } as const;
/** Characters of the paths that are remembered, to leave out facts about others. */
const MAX_PATH_CHARACTERS = 20 << 20;
const PATH_CHARACTERS = 100;

export type GoalPorts = Pick<SpoolOptions<Fact>, 'openFile'> & {
  /** Is told the size of each znode that is held, and throws to end the plan. */
  readonly weigh?: (bytes: number, of: 'history' | 'present' | 'deleted' | 'compared') => void;
};

export class Goals {
  /** Whether a part of the later history is unknown, in which any znode may have been deleted. */
  lacksDeletes = false;
  /** Whether a delete is among the changes that are reverted. */
  hasDeletes = false;
  readonly #facts: Spool<Fact>;
  readonly #weigh: GoalPorts['weigh'];
  /** The paths that are to exist, with their highest numbers; null if they are too many. */
  #wanted: TextMap<Numbers | null> | null = new TextMap();
  /** Those of them with a delete that the user may not read. */
  readonly #hidden = new TextSet();
  #pathCharacters = 0;

  constructor({ openFile, weigh }: GoalPorts) {
    this.#facts = new Spool({ openFile, keyOf: ([path]) => toSortKey(path) });
    this.#weigh = weigh;
  }

  get isEmpty(): boolean {
    return this.#facts.count === 0;
  }

  /** Returns false if the znode is certainly not one that is to exist. */
  mayWant(path: string): boolean {
    return this.#wanted?.has(path) ?? true;
  }

  /** Adds a change that is to be taken back, after the later changes of its znode. */
  addChange({
    path,
    op,
    before,
    after,
  }: Pick<ApiChange, 'path' | 'op' | 'before' | 'after'>): Promise<void> {
    this.hasDeletes ||= op === 'delete';
    const fact = [path, op, before && toStored(before), after && toStored(after)] as const;
    if (before !== null) this.#want(path);
    this.#weigh?.(JSON.stringify(fact).length, 'history');
    return this.#facts.add(fact);
  }

  /** Adds a znode of the moment to which the tree returns. */
  addThen(line: ApiNode | ApiDenied): Promise<void> {
    const value = line.kind === 'denied' ? UNKNOWN : toStored(line, countersOf(line.stat));
    this.#want(line.path);
    this.#weigh?.(line.path.length + JSON.stringify(value).length, 'history');
    return this.#facts.add([line.path, 'then', value]);
  }

  /** Adds an ancestor of which only the counters are to return. */
  addAncestor(path: string, counters: Counters): Promise<void> {
    this.#want(path);
    return this.#facts.add([path, 'above', toNumbers(counters)]);
  }

  /** Adds a present znode, which is deleted unless it existed at that moment. */
  addPresent({ path, entry }: Walked): Promise<void> {
    this.#weigh?.(path.length + (entry === 'denied' ? 0 : entry.stat.dataLength), 'present');
    return this.#facts.add([path, 'now']);
  }

  /** Adds counters that a znode has had. Call it after the znode itself was added. */
  async addCounters(path: string, when: SeenWhen, counters: SeenCounters): Promise<void> {
    if (!this.mayWant(path)) return;
    const numbers = toNumbers(counters);
    // A znode can have been created and deleted a million times.
    const known = this.#wanted?.get(path) ?? null;
    const isNews = (it: number | null, at: number): boolean =>
      it !== null && (known![at] === null || shortfall(known![at]!, it) > 0);
    if (known !== null && !numbers.some(isNews)) return;
    if (when !== 'once') {
      const highest = numbers.map((it, at) => (known === null || isNews(it, at) ? it : known[at]!));
      this.#wanted?.set(path, highest as unknown as Numbers);
    }
    await this.#facts.add([path, when, numbers]);
  }

  /** Adds a later delete whose counters an ACL hides. */
  async addHiddenDelete(path: string): Promise<void> {
    if (!this.mayWant(path) || this.#hidden.has(path)) return;
    if (this.#wanted !== null) this.#hidden.add(path);
    await this.#facts.add([path, 'hidden']);
  }

  /** Adds that a znode was also deleted with other data than that which returns. */
  addOtherValue(path: string): Promise<void> {
    return this.#facts.add([path, 'several']);
  }

  /** Yields the goals depth first, each after all of its ancestors. */
  async *batches(): AsyncGenerator<readonly Goal[]> {
    const goals: Goal[] = [];
    const facts: Fact[] = [];
    let last: string | null = null;
    /** Whether a znode below one that could not be read existed then is unknown, so it stays. */
    let denied: string | null = null;
    const join = (): void => {
      const goal = facts.length === 0 ? null : toGoal(facts.splice(0), this);
      if (goal === null || (denied !== null && isBelow(goal.path, denied))) return;
      const start = goals.length;
      for (let path = goal.path; path !== ROOT_PATH;) {
        path = parentPath(path);
        if (last !== null && isBelow(last, path)) break;
        goals.splice(start, 0, { ...ANCESTOR, path });
      }
      goals.push(goal);
      last = goal.path;
      if (goal.left === 'any' && goal.wanted?.acl === 'unknown') denied = goal.path;
    };
    for await (const batch of this.#facts.batches()) {
      for (const fact of batch) {
        if (fact[0] !== facts[0]?.[0]) join();
        facts.push(fact);
      }
      yield goals.splice(0);
    }
    join();
    yield goals;
  }

  close(): Promise<void> {
    return this.#facts.close();
  }

  #want(path: string): void {
    this.#pathCharacters += PATH_CHARACTERS + path.length;
    if (this.#pathCharacters > MAX_PATH_CHARACTERS) this.#wanted = null;
    this.#wanted?.set(path, null);
  }
}

type SeenCounters = Partial<Pick<ApiValue, 'sequence' | 'version' | 'aversion'>>;

const ANCESTOR = {
  ...{ wanted: null, left: null, hasData: false, hasAcl: false },
  ...{ counters: NO_COUNTERS, knowsCounters: false, isDeletedAgain: false },
} as const;

/** Returns whether a goal stands for an ancestor, whose value and ACL stay as they are. */
export function isAncestor({ hasData, hasAcl }: Goal): boolean {
  return !hasData && !hasAcl;
}

/** Returns null if nothing is to happen to the znode of these facts. */
function toGoal(facts: readonly Fact[], { lacksDeletes }: Goals): Goal | null {
  let wanted: Stored | null = null;
  let left: Stored | null | 'any' | undefined;
  let [hasData, hasAcl, knowsCounters, isDeletedAgain] = [false, false, false, false];
  let highest = NO_COUNTERS;
  const see = ([sequence, version, aversion]: Numbers, isLast: boolean): void => {
    highest = highestCounters(highest, {
      sequence: sequence ?? 0,
      version: version ?? 0,
      aversion: aversion ?? 0,
    });
    knowsCounters ||= isLast && sequence !== null;
  };
  for (const fact of facts) {
    if (fact.length === 4) {
      const [, op, before, after] = fact;
      wanted = before;
      if (left === undefined) left = after;
      hasData ||= op !== 'acl';
      hasAcl ||= op !== 'set';
      if (op === 'delete') see(before![3], true);
    } else if (fact[1] === 'now' || fact[1] === 'then') {
      [left, hasData, hasAcl] = ['any', true, true];
      if (fact[1] === 'now') continue;
      wanted = fact[2];
      see(wanted[3], false);
    } else if (fact.length === 3) {
      see(fact[2], fact[1] === 'last' || fact[1] === 'again');
      isDeletedAgain ||= fact[1] === 'again';
    }
  }
  knowsCounters &&= !lacksDeletes && facts.every(([, kind]) => kind !== 'hidden');
  if (left === undefined && facts.some(([, kind]) => kind === 'above'))
    return { ...ANCESTOR, path: facts[0]![0], counters: highest, knowsCounters, mayBeRemade: true };
  if (left === undefined || (wanted === null && left === null)) return null;
  // A client may remember a later version, which has stood for another value.
  const beyond = (own: number | null | undefined, seen: number): number =>
    shortfall(own ?? seen, seen) > 0 ? (seen + 1) | 0 : seen;
  const counters = {
    sequence: highest.sequence,
    version: beyond(wanted?.[3][1], highest.version),
    aversion: beyond(wanted?.[3][2], highest.aversion),
  };
  return {
    path: facts[0]![0],
    wanted: wanted && fromStored(wanted),
    left: left === 'any' ? left : left && fromStored(left),
    hasData,
    hasAcl,
    counters,
    knowsCounters,
    isDeletedAgain,
    hasSeveralValues: facts.some(([, kind]) => kind === 'several'),
  };
}

function toStored(
  value: (Omit<ApiValue, 'version'> & SeenCounters) | 'denied',
  counters?: Counters,
): Stored {
  if (value === 'denied') return UNKNOWN;
  const { data, acl, lifetime } = value;
  const isOpen =
    acl !== 'unknown' &&
    acl.length === 1 &&
    acl[0]!.scheme === 'world' &&
    acl[0]!.perms === Permission.ALL;
  const isPersistent = lifetime !== 'unknown' && lifetime.kind === 'persistent';
  return [data, isOpen ? 0 : acl, isPersistent ? 0 : lifetime, toNumbers(counters ?? value)];
}

function toNumbers({ sequence, version, aversion }: SeenCounters): Numbers {
  const known = (it: unknown): number | null => (typeof it === 'number' ? it : null);
  return [known(sequence), known(version), known(aversion)];
}

function fromStored([data, acl, lifetime, [, version, aversion]]: Stored): GoalValue {
  return {
    data: data === 'unknown' || data === 'omitted' ? 'unknown' : fromApiData(data),
    acl: acl === 0 ? OPEN_ACL_UNSAFE : acl === 'unknown' ? acl : fromApiAcl(acl),
    lifetime:
      lifetime === 0 ? PERSISTENT : lifetime === 'unknown' ? lifetime : fromApiLifetime(lifetime),
    version: version ?? undefined,
    aversion: aversion ?? undefined,
    isMasked: typeof acl === 'object' && acl.some((it) => it.isMasked === true),
  };
}
