/**
 * Compares the result of an undo with the subtree before the recent deletes: first the planned
 * result, and after the writes the tree itself. It does not depend on how the history forms rows.
 */

import { isBelow } from '../../lib/text/znode-path.ts';
import { parentPath } from '../../protocol/path.ts';
import { comparePaths } from '../../storage/timeline/path-filter.ts';
import type { ApiBySession, ApiMissing, ApiMissingSince } from '../api/undo-types.ts';
import { compareHex } from '../past/past.ts';
import { Pace } from '../tree/pace.ts';
import type { Baseline } from './baseline.ts';
import type { DeletedPath, Incarnation } from './deletions.ts';
import { isAncestor } from './goals.ts';
import { type Judged, judgeTree } from './judge-tree.ts';
import { readLater } from './read-deletions.ts';
import { Selection } from './selection.ts';
import { SessionTally } from './session-tally.ts';
import type { Planned, UndoPorts } from './undo-goals.ts';

type Reason = 'lost' | 'ephemeral' | 'excepted' | 'other';

/** A path that is missing, unless it exists again. */
type Candidate = {
  readonly path: string;
  readonly reason: Reason;
  readonly incarnation: Incarnation;
};

/** Znodes that the tree is asked for at a time. */
const READ_PATHS = 1000;

export class Comparison {
  readonly #planned: Planned;
  readonly #baseline: Baseline;
  readonly #ports: UndoPorts;
  readonly #except: readonly string[];
  readonly #selection: Selection;
  /** Znodes that the plan leaves out for an obstacle. Another undo would meet the same one. */
  #blockedCount = 0;
  /** Whether the whole has znodes that are newer than the baseline. */
  #hasNewer = false;

  constructor(planned: Planned, baseline: Baseline, ports: UndoPorts) {
    this.#planned = planned;
    this.#baseline = baseline;
    this.#ports = ports;
    this.#except = planned.kind === 'missing' ? (planned.target.except ?? []) : [];
    const { at, until } = baseline;
    this.#selection = new Selection({ at: at.zxid, until, except: this.#except });
  }

  /** Returns what will be missing after the plan, and who has deleted what it restores. */
  async ofPlan(): Promise<{ readonly missing: ApiMissing; readonly deleters: ApiBySession }> {
    const planned = this.#planned;
    const own =
      planned.kind === 'missing'
        ? new Selection({ at: planned.at.zxid, until: this.#baseline.until, except: this.#except })
        : this.#selection;
    const deleters = new SessionTally();
    const wanted = new WantedPaths(judgeTree(planned.undo, null));
    const missing = await this.#count(async (it, candidate) => {
      const verdict = (await wanted.find(it.path))?.verdict;
      if (verdict === undefined || candidate.reason !== 'lost')
        return verdict?.change !== undefined;
      if (verdict.change === undefined) {
        this.#blockedCount += 1;
        return false;
      }
      const restored = own.pick(it) ?? candidate.incarnation;
      deleters.add(restored.deleter, it.path, restored);
      return true;
    });
    return { missing, deleters: deleters.toJson() };
  }

  /** Adds what was deleted since the plan, while the user was asked. Call it before the writes. */
  async catchUp(): Promise<void> {
    const { deletions, source, path, end } = this.#baseline;
    if (!this.#ports.past.isFiles)
      await readLater(deletions, { source, path, after: end }, this.#ports);
  }

  /** Reads from the tree what is missing now. */
  async ofTree(): Promise<ApiMissing> {
    await this.#ports.tree.tree.sync();
    return this.#count(null);
  }

  async #count(
    isRestored: ((it: DeletedPath, candidate: Candidate) => Promise<boolean>) | null,
  ): Promise<ApiMissing> {
    const { deletions, path, at, until, from, unchecked } = this.#baseline;
    const { tree, clock, signal } = this.#ports.tree;
    const pace = new Pace(clock, signal);
    const tallies: Record<Reason, SessionTally> = {
      ...{ lost: new SessionTally(), ephemeral: new SessionTally() },
      ...{ excepted: new SessionTally(), other: new SessionTally() },
    };
    let hidden = this.#baseline.hidden;
    const unread: Candidate[] = [];
    const read = async (): Promise<void> => {
      await pace.step();
      const paths = unread.slice(0, READ_PATHS).map((it) => it.path);
      const nodes = await tree.read(paths, 'stat');
      for (const [i, { path, reason, incarnation }] of unread.splice(0, nodes.length).entries()) {
        if (incarnation.value === 'denied' && incarnation.owner === null) hidden ??= path;
        if (nodes[i] === 'missing')
          tallies[reason].add(incarnation.owner ?? incarnation.deleter, path, incarnation);
      }
    };
    const above: DeletedPath[] = [];
    const atZxid = BigInt(at.zxid);
    for await (const batch of deletions.batches()) {
      await pace.step();
      for (const it of batch) {
        while (above.length > 0 && !isBelow(it.path, above.at(-1)!.path)) above.pop();
        const candidate = this.#classify(it, above.at(-1));
        above.push(it);
        if (candidate === null) continue;
        this.#hasNewer ||= candidate.reason === 'lost' && candidate.incarnation.created > atZxid;
        if (isRestored === null || !(await isRestored(it, candidate))) unread.push(candidate);
      }
      while (unread.length >= READ_PATHS) await read();
    }
    while (unread.length > 0) await read();
    const lost = tallies.lost.toJson();
    const acl =
      hidden === null ? [] : [`an ACL can hide deletes in ${this.#ports.pathText(hidden)}`];
    return {
      ...{ path, at, until, from, lost, ephemeral: tallies.ephemeral.toJson() },
      ...{ excepted: tallies.excepted.toJson(), other: tallies.other.toJson() },
      ...(lost.count > this.#blockedCount && { whole: this.#whole() }),
      unchecked: [...unchecked, ...acl],
    };
  }

  /** @param above the nearest deleted ancestor */
  #classify(it: DeletedPath, above: DeletedPath | undefined): Candidate | null {
    const { path, incarnations } = it;
    const picked = this.#selection.pick(it);
    if (picked !== undefined) return { path, reason: 'lost', incarnation: picked };
    const incarnation = incarnations.at(-1)!;
    const { owner, deleter, deleted, created, hasSessionEnded } = incarnation;
    if (deleted <= BigInt(this.#baseline.from)) return null;
    if (owner === null) {
      // Who returns to a moment does not want what is newer.
      if (this.#planned.kind === 'moment' && created > BigInt(this.#baseline.until)) return null;
      const reason = this.#selection.isExcepted(path, incarnation) ? 'excepted' : 'other';
      return { path, reason, incarnation };
    }
    // An owner knows of its own delete, such as that of a lock, unless it was a recursive one.
    const isOfRecursive =
      above?.path === parentPath(path) &&
      this.#selection.existed(incarnation) &&
      this.#selection.pick(above)?.deleter === owner;
    const isUnnoticed = !hasSessionEnded && (deleter !== owner || isOfRecursive);
    return isUnnoticed ? { path, reason: 'ephemeral', incarnation } : null;
  }

  #whole(): ApiMissingSince {
    const { path, at, until } = this.#baseline;
    const [planned, except] = [this.#planned, this.#except];
    return {
      path,
      missingSince: at.zxid,
      ...(this.#hasNewer && compareHex(until, at.zxid) > 0 && { until }),
      ...(except.length > 0 && { except }),
      ...((planned.kind !== 'missing' || planned.target.fill === true) && { fill: true }),
    };
  }
}

/** The missing znodes that an undo wants to restore, to be looked up in the order of paths. */
class WantedPaths {
  readonly #batches: AsyncIterator<readonly Judged[]>;
  /** The next one is the last. */
  #ahead: Judged[] = [];

  constructor(batches: AsyncIterator<readonly Judged[]>) {
    this.#batches = batches;
  }

  async find(path: string): Promise<Judged | undefined> {
    for (;;) {
      const next = this.#ahead.at(-1);
      if (next === undefined) {
        const batch = await this.#batches.next();
        if (batch.done === true) return undefined;
        this.#ahead = batch.value.filter(isWanted).reverse();
      } else if (next.goal.path === path) return this.#ahead.pop();
      else if (comparePaths(next.goal.path, path) > 0) return undefined;
      else this.#ahead.pop();
    }
  }
}

function isWanted({ goal, node }: Judged): boolean {
  return node === 'missing' && goal.wanted !== null && !isAncestor(goal);
}
