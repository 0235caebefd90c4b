/** Finds the subtree and the state with which the result of an undo is compared. */

import { highestOf } from '../../lib/text/znode-path.ts';
import { isoUtcTime } from '../../lib/utc-time.ts';
import type { ApiPoint, ApiReach, Hex } from '../../subtree/api/api-types.ts';
import { isPresent } from '../../subtree/tree/present-nodes.ts';
import { commonAncestor } from '../files/rows.ts';
import type { HistorySource } from '../reader/history.ts';
import {
  addToHex,
  askAnyMember,
  compareHex,
  isApiError,
  unlessRefused,
} from '../reader/history.ts';
import { pointText } from '../reader/reach-text.ts';
import type { FoundRow } from '../reader/whole-rows.ts';
import { Deletions } from './deletions.ts';
import type { Subtree } from './read-deletions.ts';
import { ACCIDENT_MS, readEarlier, readLater, readVanished } from './read-deletions.ts';
import { type Period, Shrinkage } from './shrinkage.ts';
import { nodesAt, type Planned, type UndoPorts } from './undo-goals.ts';

/** The caller closes `deletions`. */
export type Baseline = Subtree & {
  readonly deletions: Deletions;
  /** What existed at some time from `at` to `until` is expected to return. */
  readonly at: ApiPoint;
  readonly until: Hex;
  /** `deletions` has all deletes after `from`, up to `end`. */
  readonly from: Hex;
  readonly end: Hex;
  /** Whether the whole subtree was missing, so that `deletions` has all of its znodes. */
  readonly isGone: boolean;
  /** A znode below which an ACL may hide deletes from the user. */
  readonly hidden: string | null;
  /** Why more can be missing. */
  readonly unchecked: readonly string[];
};

type Read = Baseline & { readonly lacksLogs: boolean };

/** The time before and after a row in which other deletes of its session widen the subtree. */
const NEIGHBOUR_MS = 60_000;
/** Limit of the search for an unreadable znode. Each counts as 1 KiB besides its data. */
const SEARCHED_BYTES = 256 << 20;

/**
 * Returns null if the undo reverts no delete.
 *
 * @param path the path that the user has named
 * @throws ApiError
 */
export async function findBaseline(
  path: string,
  planned: Planned,
  ports: UndoPorts,
): Promise<Baseline | null> {
  const creates = planned.kind === 'missing' || planned.plan.actions.of('create').count > 0;
  if (!creates && !planned.undo.goals.hasDeletes) return null;
  const own = planned.kind === 'row' ? commonAncestor(path, planned.row.path) : path;
  const neighbours = planned.kind === 'row' ? await deletedNear(planned.row) : [];
  const widest = [planned.plan.path ?? own, ...neighbours].reduce(commonAncestor, own);
  try {
    return await readFromAnyMember(widest, planned, ports);
  } catch (error) {
    if (widest === own || !isApiError(error, 'NO_AUTH')) throw error;
    return { ...(await readFromAnyMember(own, planned, ports)), hidden: widest };
  }
}

/** A recursive delete that broke off has left its top, so none of its rows shows the subtree. */
async function deletedNear(row: FoundRow): Promise<string[]> {
  const { source, session, whole, firstWallMs, lastWallMs } = row;
  if (row.cause !== 'client') return [];
  const paths = whole === undefined ? [] : [whole.path];
  const path = highestOf(row.path);
  if (path === row.path) return paths;
  const query = { path, recursive: true, session, kinds: ['delete'], limit: 1000 } as const;
  for (const side of [
    { since: isoUtcTime(Math.max(0, firstWallMs - NEIGHBOUR_MS)), before: row.firstZxid },
    { since: row.lastZxid, until: isoUtcTime(lastWallMs + NEIGHBOUR_MS) },
  ]) {
    const page = await unlessRefused(source.api.history({ ...query, ...side }));
    for (const it of page?.rows ?? [])
      if (it.kind === 'row' && !it.isEphemeral) paths.push(it.path);
  }
  return paths;
}

async function readFromAnyMember(path: string, planned: Planned, ports: UndoPorts): Promise<Read> {
  const from = (source: HistorySource): Promise<Read> => read({ source, path }, planned, ports);
  const first = await askAnyMember(ports.history, from);
  if (!first.lacksLogs) return first;
  for (const source of (await ports.history.others()).sources) {
    const other = await unlessRefused(from(source));
    await (other?.lacksLogs === false ? first : other)?.deletions.close();
    if (other?.lacksLogs === false) return other;
  }
  return first;
}

async function read(subtree: Subtree, planned: Planned, ports: UndoPorts): Promise<Read> {
  const { at: start, until: reverted } = periodOf(planned);
  const isOfMissing = planned.kind === 'missing';
  const shrinkage = new Shrinkage(isOfMissing ? (planned.target.except ?? []) : []);
  const { source, path } = subtree;
  const isGone = !(await isPresent(ports.tree.tree, path));
  const { reach } = await source.api.history({ path, since: start.zxid, until: start.zxid });
  const deletions = new Deletions({ keepsValues: false }, ports);
  try {
    // The moment of `missingSince` can be too early: it then lacks the newest victims.
    const after = { ...subtree, after: start.zxid };
    const later = await readLater(deletions, after, ports, isOfMissing ? shrinkage : undefined);
    const unchecked: string[] = [];
    if (ports.history.isFiles) {
      const end = reach.to.zxid;
      const vanished = await readVanished(deletions, { ...subtree, end }, ports);
      if (vanished > 0 || compareHex(end, ports.presentZxid ?? end) < 0)
        unchecked.push(
          `the files lack the znodes, values and ACLs written after ${pointText(reach.to, ports.time)}`,
        );
    }
    // A timestamp from a clock that was ahead must not make the earlier deletes look old.
    const accidentMs = Math.min(
      later.firstDeleteMs ?? start.wallMs ?? Infinity,
      reach.to.wallMs ?? Infinity,
    );
    const earlier = await readEarlier(deletions, { ...subtree, start, accidentMs }, shrinkage);
    const at = shrinkage.largest?.at ?? start;
    const until = [reverted, shrinkage.largest?.until ?? reverted].sort(compareHex)[1]!;
    const cut = earlier.cut ?? beginningOf(reach);
    const isCut = cut !== null && accidentMs - (cut.wallMs ?? Infinity) < ACCIDENT_MS;
    const why = cut?.isGap ? 'the history lacks them' : 'there are too many later writes';
    if (isCut)
      unchecked.push(`deletes before ${pointText(cut, ports.time)} were not compared, as ${why}`);
    return {
      ...{ ...subtree, deletions, at, until, from: earlier.from, end: later.end },
      isGone,
      // An unreadable znode that is gone shows by its own delete.
      hidden: isGone || reach.aclsApply === false ? null : await findHidden(subtree, start.zxid),
      unchecked,
      lacksLogs: isCut && cut.isGap,
    };
  } catch (error) {
    await deletions.close();
    throw error;
  }
}

/** The history leaves out the deletes below a znode that the user may not read, without a trace. */
async function findHidden({ source, path }: Subtree, at: Hex): Promise<string | null> {
  const search = async (): Promise<{ readonly path: string | null }> => {
    let bytes = 0;
    for await (const it of nodesAt(source, { path, at })) {
      if (it.kind === 'denied') return it;
      bytes += 1024 + it.stat.dataLength;
      if (bytes > SEARCHED_BYTES) return { path };
    }
    return { path: null };
  };
  return ((await unlessRefused(search())) ?? { path }).path;
}

/** Returns null if the history begins with the first write. */
function beginningOf(reach: ApiReach): (ApiPoint & { readonly isGap: true }) | null {
  const { from, changesFrom, to } = reach;
  return from?.zxid === '0x0' ? null : { ...(changesFrom ?? to), isGap: true };
}

/** Returns the state before the reverted deletes, and the last one that has any of their znodes. */
function periodOf(planned: Planned): Period {
  switch (planned.kind) {
    case 'row': {
      const { firstZxid, firstWallMs: wallMs, lastZxid } = planned.row;
      return { at: { zxid: addToHex(firstZxid, -1), wallMs }, until: addToHex(lastZxid, -1) };
    }
    case 'deletes':
      return { at: planned.at, until: addToHex(planned.lastDelete, -1) };
    case 'missing':
      return { at: planned.at, until: planned.target.until ?? planned.at.zxid };
    case 'moment':
      return { at: planned.at, until: planned.at.zxid };
  }
}
