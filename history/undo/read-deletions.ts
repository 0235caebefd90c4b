/** Reads the deletes of a subtree: those after a moment, and the recent ones before. */

import { toHex } from '../../subtree/api/api-json.ts';
import type { ApiChange, ApiDenied, ApiNode, ApiPoint, Hex } from '../../subtree/api/api-types.ts';
import { PresentNodes } from '../../subtree/tree/present-nodes.ts';
import { addToHex, compareHex, type HistorySource } from '../reader/history.ts';
import { type Deletions, textOf } from './deletions.ts';
import type { Shrinkage } from './shrinkage.ts';
import { gapError, nodesAt, type UndoPorts } from './undo-goals.ts';

/** Age up to which a delete is reported, and up to which it counts as a part of an accident. */
const REPORTED_MS = 24 * 3_600_000;
export const ACCIDENT_MS = 3_600_000;
/** Changes of a higher age that end the search. A single one can have a wrong timestamp. */
const OLD_CHANGES = 1000;
/** Limits of the other writes among which earlier deletes are searched. */
const SEARCHED = { writes: 50_000, characters: 64 << 20 } as const;
const READ_NODES = 256;

export type Subtree = { readonly source: HistorySource; readonly path: string };

/**
 * Adds the deletes after a transaction. Resolves with the last transaction that was read, and with
 * the time of the oldest of the deletes.
 *
 * @param without a session whose changes are left out
 * @throws ApiError, also at a gap
 */
export async function readLater(
  deletions: Deletions,
  { source, path, after, without }: Subtree & { readonly after: Hex; readonly without?: Hex },
  { time }: UndoPorts,
  shrinkage?: Shrinkage,
): Promise<{ readonly end: Hex; readonly firstDeleteMs: number | null }> {
  const firstZxid = addToHex(after, 1);
  let end: Hex | null = null;
  let firstDeleteMs: number | null = null;
  let last: ApiChange | null = null;
  const passTransaction = (): void => {
    if (last !== null) shrinkage?.beginAt(last);
    shrinkage?.mayEnd();
  };
  for await (const it of source.api.changes({ path, recursive: true, firstZxid })) {
    if (it.kind === 'gap') throw gapError(it, time);
    if (it.zxid !== last?.zxid) passTransaction();
    last = it;
    shrinkage?.add(it);
    end ??= it.zxid;
    if (it.op === 'delete') firstDeleteMs = it.wallMs;
    if (it.session !== without) await deletions.addChange(it);
  }
  passTransaction();
  return { end: end ?? after, firstDeleteMs };
}

/**
 * Adds the znodes with which files end, and which the present tree lacks or has created anew.
 * Resolves with their number.
 */
export async function readVanished(
  deletions: Deletions,
  { source, path, end }: Subtree & { readonly end: Hex },
  { tree }: UndoPorts,
): Promise<number> {
  let count = 0;
  const present = new PresentNodes(tree);
  const deleted = { zxid: addToHex(end, 1), wallMs: null };
  const nodes: (ApiNode | ApiDenied)[] = [];
  const compare = async (): Promise<void> => {
    for await (const pairs of present.beside(nodes.splice(0))) {
      for (const [old, now] of pairs) {
        const isAnother =
          old.kind === 'node' &&
          typeof now !== 'string' &&
          compareHex(toHex(now.stat.czxid), old.stat.czxid) !== 0;
        if (now !== 'missing' && !isAnother) continue;
        count += 1;
        await deletions.addVanished(old, deleted);
      }
    }
  };
  for await (const it of nodesAt(source, { path, at: end }))
    if (nodes.push(it) === READ_NODES) await compare();
  await compare();
  return count;
}

export type Earlier = {
  /** Deletes after this transaction are recent enough to be reported. */
  readonly from: Hex;
  /** Where a gap or a limit has ended the search; null if it has ended by itself. */
  readonly cut: (ApiPoint & { readonly isGap: boolean }) | null;
};

/**
 * Adds the recent deletes up to `start`.
 *
 * @param accidentMs the time from which ages count
 */
export async function readEarlier(
  deletions: Deletions,
  query: Subtree & { readonly start: ApiPoint; readonly accidentMs: number },
  shrinkage: Shrinkage,
): Promise<Earlier> {
  const { source, path, start, accidentMs } = query;
  let from = start.zxid;
  let [oldCount, writeCount, characters] = [0, 0, 0];
  let last: ApiChange | null = null;
  const passTransaction = (it: ApiChange): void => {
    if (accidentMs - it.wallMs <= REPORTED_MS) from = addToHex(it.zxid, -1);
    if (accidentMs - it.wallMs <= ACCIDENT_MS) shrinkage.beginAt(it);
  };
  for await (const it of source.api.changes({ path, recursive: true, lastZxid: start.zxid })) {
    if (last !== null && (it.kind === 'gap' || it.zxid !== last.zxid)) {
      passTransaction(last);
      if (oldCount >= OLD_CHANGES) return { from, cut: null };
      if (writeCount >= SEARCHED.writes || characters >= SEARCHED.characters)
        return { from, cut: { zxid: last.zxid, wallMs: last.wallMs, isGap: false } };
    }
    if (it.kind === 'gap') return { from, cut: { ...it.before, isGap: true } };
    last = it;
    shrinkage.add(it);
    if (accidentMs - it.wallMs > REPORTED_MS) oldCount += 1;
    if (it.op !== 'delete') writeCount += 1;
    characters += textOf(it.after).length;
    await deletions.addChange(it);
  }
  if (last !== null) passTransaction(last);
  return { from, cut: null };
}
