import { JuteReader } from 'jute-ts';
import { RESTORE_SESSION } from '../../../../backup/restore/restore-session.ts';
import { compareInt64, equalInt64, INT64_ZERO, int64Key } from '../../../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { Database } from '../../../../storage/database.ts';
import { decodeTxn, type Txn } from '../../../../storage/txn/txn-codec.ts';
import { Violation } from '../../checkers/violation.ts';
import { ReferenceTree } from '../../ensemble/checkers/reference-tree.ts';

/** A state of the data. All states form a tree, which branches at lost writes and at restores. */
export type Point = {
  readonly zxid: Zxid;
  /** Null where a history begins. */
  readonly txn: Txn | null;
  readonly before: Point | null;
  readonly depth: number;
  readonly history: SimHistory;
};

/** What one ensemble has proposed and committed, from its first start, restore or recovery on. */
export class SimHistory {
  readonly base: Point;
  /** The last committed point. */
  tip: Point;
  /** The highest zxid that was ever proposed. */
  highest: Zxid;
  /** By path, the highest sequence number that a znode has given to a child, plus 1. */
  readonly sequences: Map<string, number> = new Map();
  /** Paths of the znodes that it has created, whose counters began at 0. */
  readonly created: Set<string> = new Set();
  /** The histories that the backup had when this one was restored from it. */
  backedUp: ReadonlySet<SimHistory> = new Set();
  /** Virtual time until which a client may trust its session. */
  trustedUntilMs = 0;
  hasOpenedSession = false;
  #points = new Map<string, Point>();

  /** @param before the restored state; null for an empty one */
  constructor(zxid: Zxid = INT64_ZERO, before: Point | null = null) {
    this.base = { zxid, txn: null, before, depth: (before?.depth ?? 0) + 1, history: this };
    this.tip = this.base;
    this.highest = zxid;
    this.#points.set(int64Key(zxid), this.base);
  }

  /** Returns the history of copies of the volumes that are made now. */
  fork(): SimHistory {
    const fork = new SimHistory();
    fork.#points = new Map(this.#points);
    fork.tip = this.tip;
    return fork;
  }

  /** Proposals, also those that were lost. */
  get points(): readonly Point[] {
    return [...new Set(this.#points.values())];
  }

  find(zxid: Zxid): Point | null {
    return this.#points.get(int64Key(zxid)) ?? null;
  }

  /** The first zxid of an epoch stands for the last txn of its leader. */
  onLeading(epoch: number, last: Zxid): void {
    this.#points.set(int64Key({ hi: epoch, lo: 0 }), this.#known(last));
  }

  /** A standalone server uses a zxid again if a crash has lost its txn. */
  onProposed(last: Zxid, bytes: Uint8Array): Txn {
    const { txn } = decodeTxn(new JuteReader().reset(Buffer.from(bytes)));
    const { zxid } = txn.header;
    const before = this.#known(last);
    this.#points.set(int64Key(zxid), { zxid, txn, before, depth: before.depth + 1, history: this });
    if (compareInt64(zxid, this.highest) > 0) this.highest = zxid;
    return txn;
  }

  /** Records that clients can see the state at `zxid`. */
  onServed(zxid: Zxid): Point {
    const point = this.#known(zxid);
    if (leadsTo(this.tip, point)) this.tip = point;
    if (leadsTo(point, this.tip)) return point;
    throw new Violation('OneHistory', `${nameOf(point)} is served without ${nameOf(this.tip)}`);
  }

  #known(zxid: Zxid): Point {
    const point = this.find(zxid);
    if (point !== null) return point;
    throw new Violation('OneHistory', `a server has ${zxidToString(zxid)} of another history`);
  }
}

/** Returns whether `later` is `earlier`, or has developed from it. */
export function leadsTo(earlier: Point, later: Point): boolean {
  let point: Point | null = later;
  while (point !== null && point.depth > earlier.depth) point = point.before;
  return point === earlier;
}

export function isCommitted(point: Point): boolean {
  return leadsTo(point, point.history.tip);
}

/** Returns the last committed point up to this one. */
export function committedPartOf(point: Point): Point {
  return isCommitted(point) ? point : committedPartOf(point.before as Point);
}

export function nameOf(point: Point | null): string {
  return point === null ? 'nothing' : zxidToString(point.zxid);
}

/** Returns how a database differs from the model at `point`; null if it does not. */
export function differenceFrom(point: Point, { tree, sessions }: Database): string | null {
  const model = modelAt(point);
  const ids = [...sessions.values()].map(({ id }) => id);
  const keys = ids
    .filter((id) => !equalInt64(id, RESTORE_SESSION))
    .map(int64Key)
    .sort();
  if (`${keys}` !== `${[...model.sessions.keys()].sort()}`) return `it has the sessions [${keys}]`;
  const paths = ['/'];
  for (const path of paths) {
    const expected = model.nodeAt(path, model.count);
    // The model does not have /zookeeper.
    if (expected === null) continue;
    const node = tree.find(path);
    const { czxid, mzxid, pzxid, mtime, version } = tree.statPersisted(node);
    const data = Buffer.from(tree.data(node) ?? []).toString();
    const children = tree.children(node).sort();
    const found = { children, data, czxid, mzxid, pzxid, mtime, version };
    for (const key of Object.keys(found) as (keyof typeof found)[]) {
      const [is, should] = [JSON.stringify(found[key]), JSON.stringify(expected[key])];
      if (is !== should) return `${path} has the ${key} ${is}, not ${should}`;
    }
    paths.push(...children.map((name) => `${path === '/' ? '' : path}/${name}`));
  }
  return null;
}

export function modelAt(last: Point): ReferenceTree {
  const points: Point[] = [];
  for (let point: Point | null = last; point !== null; point = point.before) points.push(point);
  const model = new ReferenceTree();
  for (const { txn, zxid } of points.reverse()) {
    if (txn !== null) model.apply(txn);
    else for (const key of [...model.sessions.keys()]) model.endSession(key, zxid);
  }
  return model;
}
