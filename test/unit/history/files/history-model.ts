import assert from 'node:assert/strict';
import { type Int64, JuteReader } from 'jute-ts';
import { HistoryError } from '../../../../history/files/history-error.ts';
import { ancestorsOf } from '../../../../history/files/old-values.ts';
import { readStat } from '../../../../protocol/generated/data.ts';
import { compareInt64, INT64_ZERO, int64ToNumber } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { CONFIG_PATH, parentPath } from '../../../../protocol/path.ts';
import { COUNTER_CHILD } from '../../../../protocol/raising.ts';
import { isCreate } from '../../../../protocol/write-request.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type {
  Change,
  ChangeCause,
  ChangeOp,
  ChangesQuery,
  Gap,
  HistoricalNode,
  Lifetime,
  NodeValue,
  StoredHistory,
} from '../../../../storage/history-types.ts';
import type { Txn, TxnOp } from '../../../../storage/txn/txn-codec.ts';
import type { Random } from '../../../support/random.ts';
import { ModelTree } from '../../storage/model-tree.ts';

/** The whole tree after a transaction, depth first. */
export type ModelState = { readonly zxid: Zxid; readonly nodes: readonly HistoricalNode[] };

/** All states and changes of a history, kept in the simplest way. */
export class HistoryModel {
  /** Oldest first. The first is the empty tree. */
  readonly states: ModelState[] = [];
  /** Oldest first. */
  readonly changes: Change[] = [];
  /** The ACLs at the time of each change, from the parent up to the root. */
  readonly ancestorAcls: Map<Change, NodeValue['acl'][]> = new Map();
  readonly #tree = new ModelTree();

  constructor(txns: Iterable<Txn>) {
    this.states.push({ zxid: INT64_ZERO, nodes: this.#subtree('/') });
    for (const txn of txns) {
      let last: Change | null = null;
      for (const op of this.#opsOf(txn)) {
        const change = this.#apply(txn, op);
        if (change !== null) this.#add(change, last);
        last = change;
      }
      this.states.push({ zxid: txn.header.zxid, nodes: this.#subtree('/') });
    }
  }

  #opsOf(txn: Txn): readonly TxnOp[] {
    if (txn.type === OpCode.closeSession) {
      const listed = txn.body?.paths2Delete ?? [];
      const paths =
        listed.length > 0 ? listed : this.#tree.ephemeralPaths(txn.header.clientId).sort();
      return paths.map((path) => ({ type: OpCode.delete, body: { path } }));
    }
    if (txn.type !== OpCode.multi) return [txn];
    return txn.body.ops.some(({ type }) => type === OpCode.error) ? [] : txn.body.ops;
  }

  /** Hides how numbers are raised. `last` is the operation before in the same transaction. */
  #add(change: Change, last: Change | null): void {
    const above = ancestorsOf(change.path, '/');
    this.ancestorAcls.set(
      change,
      above.map((path) => this.#tree.nodes.get(path)!.acl),
    );
    const isNew = last?.op === 'create' && last.path === change.path;
    if (isNew && change.op === 'delete' && change.path.endsWith(COUNTER_CHILD)) this.changes.pop();
    else if (isNew && change.op === 'set' && last.after!.data === null) {
      Object.assign(last, { after: change.after });
    } else this.changes.push(change);
  }

  #apply({ header }: Txn, part: TxnOp): Change | null {
    const op = isCreate(part.type) ? 'create' : OPS.get(part.type);
    if (op === undefined) return null;
    const { path } = part.body as { readonly path: string };
    const parentAcl = this.#tree.nodes.get(parentPath(path))!.acl;
    const before = this.#valueOf(path);
    if (op === 'delete') {
      const { cversion: sequence, aversion } = this.#tree.nodes.get(path)!;
      Object.assign(before!, { sequence, aversion });
    }
    this.#tree.apply({ ...part, header, ...(op === 'delete' && { type: OpCode.delete }) } as Txn);
    let cause: ChangeCause = header.type === OpCode.closeSession ? 'session end' : 'client';
    if (header.type === OpCode.deleteContainer) {
      cause = (before!.lifetime as Lifetime).kind === 'ttl' ? 'ttl' : 'container';
    }
    const who = { zxid: header.zxid, wallMs: int64ToNumber(header.time), session: header.clientId };
    const after = this.#valueOf(path);
    return { kind: 'change', ...who, op, cause, path, before, after, parentAcl };
  }

  #valueOf(path: string): NodeValue | null {
    const node = this.#tree.nodes.get(path);
    if (node === undefined) return null;
    const { data, version, acl, ephemeralOwner } = node;
    return { data, version, acl, lifetime: lifetimeOf(ephemeralOwner) };
  }

  #subtree(path: string): HistoricalNode[] {
    const { data, acl, children, ephemeralOwner } = this.#tree.nodes.get(path)!;
    const reply = new JuteReader().reset(this.#tree.getData(path));
    reply.skipBuffer();
    const node = { path, data, acl, stat: readStat(reply), lifetime: lifetimeOf(ephemeralOwner) };
    const prefix = path === '/' ? '' : path;
    return [node, ...children.toSorted().flatMap((name) => this.#subtree(`${prefix}/${name}`))];
  }
}

const OPS = new Map<number, ChangeOp>([
  [OpCode.setData, 'set'],
  [OpCode.setACL, 'acl'],
  [OpCode.delete, 'delete'],
  [OpCode.deleteContainer, 'delete'],
]);

function lifetimeOf(owner: Int64): Lifetime {
  if (owner.hi === 0 && owner.lo === 0) return { kind: 'persistent' };
  if (owner.hi >= 0) return { kind: 'ephemeral', session: owner };
  return owner.lo === 0 ? { kind: 'container' } : { kind: 'ttl', ttlMs: owner.lo };
}

/** Counts of what a comparison has seen, by which a test shows that it was not empty. */
export type Compared = { states: number; refused: number; changes: number; unknown: number };

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/**
 * Asserts that each state of a history equals the model's or is refused with good reason, and that
 * its changes equal the model's: for the whole tree, and for random paths and ranges.
 */
export async function assertEqualsModel(
  storedHistory: StoredHistory,
  model: HistoryModel,
  random: Random,
): Promise<Compared> {
  const { from, changesFrom, to, gaps } = await storedHistory.reach();
  const compared = { states: 0, refused: 0, changes: 0, unknown: 0 };
  const known = new Set<string>();
  let before: ModelState | null = null;
  /** The changes that follow a known state, whose old values must be known too. */
  const afterKnown = new Set<string>();
  for (const state of model.states) {
    const { zxid } = state;
    if (before !== null && known.has(zxidToString(before.zxid))) afterKnown.add(zxidToString(zxid));
    before = state;
    try {
      await assertState(storedHistory, state, random);
      known.add(zxidToString(zxid));
      compared.states++;
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error;
      const { problem } = error;
      const isRight =
        (problem.code === 'BEFORE_REACH' && (from === null || isBelow(zxid, from.zxid))) ||
        (problem.code === 'AFTER_REACH' && isBelow(to.zxid, zxid)) ||
        (problem.code === 'IN_GAP' &&
          isBelow(problem.gap.after.zxid, zxid) &&
          (problem.next === null || isBelow(zxid, problem.next.zxid)));
      assert(isRight, `refused without reason: ${error.message}`);
      compared.refused++;
    }
  }
  const isLogged = ({ zxid }: Change): boolean =>
    changesFrom !== null &&
    !isBelow(zxid, changesFrom.zxid) &&
    !isBelow(to.zxid, zxid) &&
    !gaps.some((gap) => isInGap(zxid, gap));
  const logged = model.changes.filter(isLogged).reverse();
  for (const query of [{ path: '/', isRecursive: true }, ...randomQueries(model, random)]) {
    const all = await collect(storedHistory.changes({ ...query, hasAncestorAcls: true }));
    const actual = all.filter((item) => item.kind === 'change');
    // Without a state before it, a closeSession without a list does not show all that it deletes.
    const isHidden = (change: Change): boolean =>
      change.cause === 'session end' &&
      !afterKnown.has(zxidToString(change.zxid)) &&
      !actual.some(
        ({ zxid, path }) => path === change.path && compareInt64(zxid, change.zxid) === 0,
      );
    const expected = logged.filter((change) => isSelected(change, query) && !isHidden(change));
    assert.deepEqual(actual.map(nameOf), expected.map(nameOf), JSON.stringify(query));
    for (const [i, { ancestorAcls, ...change }] of actual.entries()) {
      const isExact = afterKnown.has(zxidToString(change.zxid));
      assert.deepEqual(isExact ? change : withUnknownFrom(change, expected[i]!), expected[i]);
      const levels = levelOf(change.path) - levelOf(query.path);
      if (isExact)
        assert.deepEqual(ancestorAcls, model.ancestorAcls.get(expected[i]!)!.slice(0, levels));
      compared.changes++;
      if (change.before?.data === 'unknown') compared.unknown++;
    }
    if (query.since === undefined) {
      assert.deepEqual(all.filter((item) => item.kind === 'gap').reverse(), gaps);
    }
  }
  return compared;
}

async function assertState(
  storedHistory: StoredHistory,
  state: ModelState,
  random: Random,
): Promise<void> {
  const { zxid, nodes } = state;
  const read = async (query: { path: string; depth?: number; after?: string }): Promise<unknown> =>
    withoutConfig(await collect(storedHistory.nodesAt({ ...query, zxid })));
  assert.deepEqual(await read({ path: '/' }), withoutConfig(nodes), undefined);
  const { path } = random.pick(nodes);
  const depth = random.below(3);
  const part = nodes.filter(
    (node) => isWithin(node.path, path) && levelOf(node.path) <= levelOf(path) + depth,
  );
  const skipped = random.chance(50) ? 0 : random.between(1, part.length);
  const after = skipped === 0 ? {} : { after: part[skipped - 1]!.path };
  assert.deepEqual(await read({ path, depth, ...after }), withoutConfig(part.slice(skipped)));
}

/** Each server writes the configuration node for itself, without a transaction. */
function withoutConfig(nodes: readonly HistoricalNode[]): HistoricalNode[] {
  return nodes.filter(({ path }) => path !== CONFIG_PATH);
}

function randomQueries({ changes, states }: HistoryModel, random: Random): ChangesQuery[] {
  if (changes.length === 0) return [];
  return Array.from({ length: 6 }, (_, i) => {
    const since = { kind: 'zxid', zxid: random.pick(states).zxid } as const;
    const range = i % 2 === 0 ? {} : { since, before: random.pick(states).zxid };
    return { path: random.pick(changes).path, isRecursive: random.chance(50), ...range };
  });
}

function isSelected({ path, zxid }: Change, query: ChangesQuery): boolean {
  if (query.since?.kind === 'zxid' && !isBelow(query.since.zxid, zxid)) return false;
  if (query.before !== undefined && !isBelow(zxid, query.before)) return false;
  return query.isRecursive ? isWithin(path, query.path) : path === query.path;
}

/** A gap that ends with a snapshot has no time there, and includes that zxid. */
function isInGap(zxid: Zxid, { after, before }: Gap): boolean {
  return isBelow(after.zxid, zxid) && compareInt64(zxid, before.zxid) < (before.wallMs ? 0 : 1);
}

/** Returns a change whose unknown parts are those of another one. */
function withUnknownFrom(change: Change, other: Change): Change {
  const fill = <T extends object>(value: T, from: T): T =>
    Object.fromEntries(
      Object.entries(value).map(([key, it]) => [key, it === 'unknown' ? from[key as keyof T] : it]),
    ) as T;
  const isKindUnknown = change.cause === 'container' && change.before?.lifetime === 'unknown';
  return {
    ...fill(change, other),
    cause: isKindUnknown ? other.cause : change.cause,
    before: change.before && fill(change.before, other.before!),
    after: change.after && fill(change.after, other.after!),
  };
}

function nameOf({ zxid, op, path }: Change): string {
  return `${zxidToString(zxid)} ${op} ${path}`;
}

function isBelow(a: Zxid, b: Zxid): boolean {
  return compareInt64(a, b) < 0;
}

function isWithin(path: string, top: string): boolean {
  return top === '/' || path === top || path.startsWith(`${top}/`);
}

function levelOf(path: string): number {
  return path === '/' ? 0 : path.split('/').length - 1;
}
