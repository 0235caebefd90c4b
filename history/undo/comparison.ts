/**
 * Compares the result of an undo with the subtree before the recent deletes: first the planned
 * result, and after the writes the tree itself. It does not depend on how the history forms rows.
 */

import { isBelow } from '../../lib/text/znode-path.ts';
import { parentPath } from '../../protocol/path.ts';
import type { Hex } from '../../subtree/api/api-types.ts';
import type {
  ApiBySession,
  ApiMissing,
  ApiMissingSince,
  ApiSessionShare,
} from '../../subtree/api/undo-types.ts';
import { Pace } from '../../subtree/tree/pace.ts';
import type { TreeEntry, Unread } from '../../subtree/tree/tree-port.ts';
import { comparePaths } from '../files/path-filter.ts';
import { commonAncestor } from '../files/rows.ts';
import { compareHex } from '../reader/history.ts';
import type { Baseline } from './baseline.ts';
import type { DeletedPath, Incarnation } from './deletions.ts';
import { type Judged, judgeTree } from './judge-tree.ts';
import { readLater, readVanished } from './read-deletions.ts';
import { excepts, Selection } from './selection.ts';
import type { Planned, UndoPorts } from './undo-goals.ts';

type Reason = 'lost' | 'ephemeral' | 'excepted' | 'other';

/** How a deleted path is reported, unless it exists again. */
type Candidate = { readonly reason: Reason; readonly incarnation: Incarnation };

/** 'empty': it has no data, and was never set. */
type Presence = 'missing' | 'empty' | 'present';

/** Returns what a plan makes of a path; null if it stays as it is. */
type Forecast = (it: DeletedPath, candidate: Candidate) => Promise<Presence | null>;

/** Znodes, and sessions, that a tally names. */
const NAMED = 100;

/** Znodes that the tree is asked for at a time. */
const READ_PATHS = 1000;

export class Comparison {
  readonly #planned: Planned;
  readonly #baseline: Baseline;
  readonly #ports: UndoPorts;
  readonly #except: readonly string[];
  readonly #selection: Selection;
  /** What `missingSince` restores; null for another target. */
  readonly #own: Selection | null;
  /** Znodes that the plan leaves out for an obstacle. Another undo would meet the same one. */
  #blockedCount = 0;
  /** Whether the whole has znodes that are newer than the baseline. */
  #hasNewer = false;
  /** The exceptions that concern a delete after the baseline. The whole would refuse others. */
  readonly #applying = new Set<string>();

  constructor(planned: Planned, baseline: Baseline, ports: UndoPorts) {
    this.#planned = planned;
    this.#baseline = baseline;
    this.#ports = ports;
    this.#except = planned.kind === 'missing' ? (planned.target.except ?? []) : [];
    const { at, until } = baseline;
    this.#selection = new Selection({ at: at.zxid, until, except: this.#except });
    this.#own =
      planned.kind === 'missing'
        ? new Selection({
            at: planned.at.zxid,
            until: planned.target.until ?? planned.at.zxid,
            except: this.#except,
          })
        : null;
  }

  /** Returns what will be missing after the plan, and who has deleted what it restores. */
  async ofPlan(): Promise<{ readonly missing: ApiMissing; readonly deleters: ApiBySession }> {
    const deleters = new SessionTally();
    const wanted = new WantedPaths(judgeTree(this.#planned.undo, null));
    let restoresEarlier = false;
    const missing = await this.#count(async (it, { reason }) => {
      const judged = await wanted.find(it.path);
      const change = judged?.verdict.change;
      if (judged?.node === 'missing' && change === undefined && reason === 'lost')
        this.#blockedCount += 1;
      if (change === undefined || change.kind === 'delete') return null;
      const restored = judged!.node === 'missing' ? this.#own?.pick(it) : undefined;
      if (restored !== undefined) deleters.add(restored.deleter, it.path, restored);
      restoresEarlier ||= restored !== undefined && this.#selection.pick(it) === undefined;
      if (change.data?.length || change.counters?.version) return 'present';
      if (change.kind === 'create') return 'empty';
      return change.data === undefined ? null : 'present';
    });
    const planned = this.#planned;
    // In place of the plan, the whole must also have what was deleted before the baseline.
    const isWider = restoresEarlier && planned.kind === 'missing' && missing.whole !== undefined;
    const wider = isWider ? { whole: { ...planned.target, until: missing.until } } : {};
    return { missing: { ...missing, ...wider }, deleters: deleters.toJson() };
  }

  /** Adds what others have deleted since the plan. `writer` is the session of the undo. */
  async catchUp(writer: Hex): Promise<void> {
    const { deletions, source, path, end, isGone } = this.#baseline;
    if (isGone) return;
    const [ports, { plan, reach }] = [this.#ports, this.#planned];
    if (!ports.history.isFiles)
      await readLater(deletions, { source, path, after: end, without: writer }, ports);
    // Files cannot tell the undo's own deletes from others.
    else if (plan.actions.of('delete').count === 0)
      await readVanished(deletions, { source, path, end: reach.to.zxid }, ports);
  }

  /** Reads from the tree what is missing now. */
  async ofTree(): Promise<ApiMissing> {
    await this.#ports.tree.tree.sync();
    return this.#count(null);
  }

  async #count(forecast: Forecast | null): Promise<ApiMissing> {
    const { deletions, path, at, until, from, unchecked } = this.#baseline;
    const { tree, clock, signal } = this.#ports.tree;
    const pace = new Pace(clock, signal);
    const tallies: Record<Reason, SessionTally> = {
      ...{ lost: new SessionTally(), ephemeral: new SessionTally() },
      ...{ excepted: new SessionTally(), other: new SessionTally() },
    };
    const emptied = new SessionTally();
    let hidden = this.#baseline.hidden;
    const add = (it: DeletedPath, { reason, incarnation }: Candidate, presence: Presence): void => {
      if (incarnation.value === 'denied' && incarnation.owner === null) hidden ??= it.path;
      if (presence === 'missing')
        tallies[reason].add(incarnation.owner ?? incarnation.deleter, it.path, incarnation);
      const filled = presence === 'empty' ? this.#lastWithData(it) : undefined;
      if (filled !== undefined) emptied.add(filled.deleter, it.path, filled);
    };
    const unread: (readonly [DeletedPath, Candidate])[] = [];
    const read = async (): Promise<void> => {
      await pace.step();
      const paths = unread.slice(0, READ_PATHS).map(([it]) => it.path);
      const nodes = await tree.read(paths, 'stat');
      for (const [i, pair] of unread.splice(0, nodes.length).entries())
        add(...pair, presenceOf(nodes[i]!));
    };
    const above: DeletedPath[] = [];
    const atZxid = BigInt(at.zxid);
    for await (const batch of deletions.batches()) {
      await pace.step();
      for (const it of batch) {
        while (above.length > 0 && !isBelow(it.path, above.at(-1)!.path)) above.pop();
        const candidate = this.#classify(it, above.at(-1));
        above.push(it);
        for (const exception of this.#except) {
          if (
            it.incarnations.some(
              (each) => each.deleted > atZxid && excepts(exception, it.path, each),
            )
          )
            this.#applying.add(exception);
        }
        if (candidate === null) continue;
        this.#hasNewer ||= candidate.reason === 'lost' && candidate.incarnation.created > atZxid;
        const presence = forecast && (await forecast(it, candidate));
        if (presence === null) unread.push([it, candidate]);
        else add(it, candidate, presence);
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
      emptied: emptied.toJson(),
      ...(lost.count > this.#blockedCount && { whole: this.#whole() }),
      unchecked: [...unchecked, ...acl],
    };
  }

  /** @param above the nearest deleted ancestor */
  #classify(it: DeletedPath, above: DeletedPath | undefined): Candidate | null {
    const { path, incarnations } = it;
    const picked = this.#selection.pick(it) ?? this.#own?.pick(it);
    if (picked !== undefined) return { reason: 'lost', incarnation: picked };
    const incarnation = incarnations.at(-1)!;
    const { owner, deleter, hasSessionEnded } = incarnation;
    if (!this.#isReported(incarnation)) return null;
    if (owner === null) {
      const reason = this.#selection.isExcepted(path, incarnation) ? 'excepted' : 'other';
      return { reason, incarnation };
    }
    // An owner knows of its own delete, such as that of a lock, unless it was a recursive one.
    const isOfRecursive =
      above?.path === parentPath(path) &&
      this.#selection.existed(incarnation) &&
      this.#selection.pick(above)?.deleter === owner;
    const isUnnoticed = !hasSessionEnded && (deleter !== owner || isOfRecursive);
    return isUnnoticed ? { reason: 'ephemeral', incarnation } : null;
  }

  #lastWithData(it: DeletedPath): Incarnation | undefined {
    const last = it.incarnations.findLast(
      ({ dataHash, owner }) => dataHash !== null && owner === null,
    );
    if (last === undefined || !this.#isReported(last)) return undefined;
    return this.#selection.isExcepted(it.path, last) ? undefined : last;
  }

  #isReported({ created, deleted, owner }: Incarnation): boolean {
    const { from, until } = this.#baseline;
    // Who returns to a moment does not want what is newer.
    const isUnwanted = this.#planned.kind === 'moment' && owner === null && created > BigInt(until);
    return deleted > BigInt(from) && !isUnwanted;
  }

  #whole(): ApiMissingSince {
    const { path, at, until } = this.#baseline;
    const [planned, except] = [this.#planned, [...this.#applying]];
    // The whole does at least what the plan does.
    const fills =
      planned.kind === 'missing' ? planned.target.fill : planned.plan.live.of('filled').count > 0;
    return {
      path,
      missingSince: at.zxid,
      ...(this.#hasNewer && compareHex(until, at.zxid) > 0 && { until }),
      ...(except.length > 0 && { except }),
      ...(fills && { fill: true }),
    };
  }
}

/** The znodes that an undo wants to restore, to be looked up in the order of paths. */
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

/** Deletes come after their children, and so out of order. */
function isWanted({ goal, verdict }: Judged): boolean {
  const isDeleted = verdict.limit === 'holdsEphemeral' || verdict.obstacle === 'hasChildren';
  return goal.wanted !== null && verdict.change?.kind !== 'delete' && !isDeleted;
}

function presenceOf(node: TreeEntry | Unread): Presence {
  if (typeof node === 'string') return node === 'missing' ? node : 'present';
  return node.stat.dataLength === 0 && node.stat.version === 0 ? 'empty' : 'present';
}

type Share = { count: number; path: string; first: Deleted; last: Deleted; example: string };
type Deleted = Pick<Incarnation, 'deleted' | 'wallMs'>;

/** Counts deleted znodes by a session: the one that has deleted them, or their owner. */
class SessionTally {
  readonly #shares = new Map<Hex | null, Share>();
  readonly #paths: string[] = [];
  #count = 0;

  add(session: Hex | null, path: string, { deleted, wallMs }: Incarnation): void {
    if (this.#count++ < NAMED) this.#paths.push(path);
    const when = { deleted, wallMs };
    const share = this.#shares.get(session);
    if (share === undefined) {
      this.#shares.set(session, { count: 1, path, first: when, last: when, example: path });
      return;
    }
    share.count += 1;
    share.path = commonAncestor(share.path, path);
    if (deleted < share.first.deleted) share.first = when;
    if (deleted > share.last.deleted) share.last = when;
  }

  /** The authors are null. */
  toJson(): ApiBySession {
    const pointOf = ({ deleted, wallMs }: Deleted) => ({
      zxid: `0x${deleted.toString(16)}`,
      wallMs,
    });
    const sessions = [...this.#shares]
      .sort(([, a], [, b]) => b.count - a.count)
      .slice(0, NAMED)
      .map(
        ([session, { first, last, ...rest }]): ApiSessionShare => ({
          ...{ session, author: null, ...rest },
          ...{ first: pointOf(first), last: pointOf(last) },
        }),
      );
    return { count: this.#count, paths: this.#paths, sessions, sessionCount: this.#shares.size };
  }
}
