import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { epochOf, type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { namesIn } from '../files/newest-data.ts';
import type { Seam } from '../log/log-replay.ts';
import { splitEpochIds } from '../metadata/epoch-files.ts';
import { METADATA } from '../metadata/metadata-names.ts';
import { readMetadata } from '../metadata/replica-metadata.ts';
import { validValue } from '../metadata/stored.ts';
import type { Disk } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';

/** The bases that a directory has recorded: for each epoch, the last zxid before it. */
export type EpochBases = {
  readonly byEpoch: ReadonlyMap<number, Zxid>;
  /** Whether there is a commit record, which only a history with znodes has. */
  readonly hasCommitted: boolean;
  /** Path of `epochIds`. */
  readonly path: string;
};

/** Returns the bases in the pairs of `splitEpochIds`, where their halves precede the id. */
export function basesIn(pairs: readonly (readonly [number, string])[]): Map<number, Zxid> {
  const bases = new Map<number, Zxid>();
  const half = (word: string): number => Number.parseInt(word, 16) | 0;
  for (const [index, [epoch]] of pairs.entries()) {
    const [hi, lo] = [pairs[index - 2], pairs[index - 1]];
    if (hi?.[0] !== epoch || lo?.[0] !== epoch) continue;
    bases.set(epoch, { hi: half(hi[1]), lo: half(lo[1]) });
  }
  return bases;
}

/**
 * Reads the bases that hold for the logs of a directory. Never rejects: a file that cannot be read
 * proves nothing.
 *
 * Bases after the current epoch are those of a leader whose history has not arrived. If the current
 * epoch has no id, Apache's server has run here since, and may have replaced the history.
 */
export async function readEpochBases(snapDir: string, disk: Disk): Promise<EpochBases> {
  const { epochIds, currentEpoch } = await readMetadata(snapDir, disk, [
    'epochIds',
    'currentEpoch',
  ]);
  const pairs = splitEpochIds(validValue(epochIds) ?? '') ?? [];
  const current = validValue(currentEpoch);
  const isOutdated = current !== null && !pairs.some(([epoch]) => epoch === current);
  const valid = isOutdated ? [] : pairs.filter(([epoch]) => epoch <= (current ?? epoch));
  return {
    byEpoch: basesIn(valid),
    hasCommitted: (await namesIn(snapDir, disk)).includes(METADATA.snapDir.committed),
    path: `${snapDir}/${METADATA.snapDir.epochIds}`,
  };
}

/**
 * Checks that the history before a seam ends where the leader of the next epoch has continued it.
 * Returns whether that is proven; false if the base is unknown.
 *
 * @param hasZnodes whether the history before the seam has ever had a znode
 * @throws RecoveryError MISSING_TXNS
 */
export function checkSeam(seam: Seam, bases: EpochBases, hasZnodes: boolean): boolean {
  const recorded = bases.byEpoch.get(epochOf(seam.next));
  if (recorded === undefined) return false;
  const [base, last] = [lastTxnUpTo(recorded, bases), lastTxnUpTo(seam.last, bases)];
  if (equalInt64(base, last)) return true;
  const isShort = compareInt64(last, base) < 0;
  if (isEpochStart(isShort ? base : last)) return false;
  // A member without znodes stores the ids of another ensemble before it receives that history.
  if (!hasZnodes && !bases.hasCommitted) return false;
  throw new RecoveryError({
    code: 'MISSING_TXNS',
    file: seam.file,
    problem: `${isShort ? 'txns are missing' : 'the files have txns that their history has discarded'}: epoch ${epochOf(seam.next)} continues from zxid ${zxidToString(base)}, but the files before it end at ${zxidToString(seam.last)}`,
    remedy: `restore the log files before it, or a later snapshot; or, if the files are from another ensemble or you accept them as they are, remove ${bases.path}`,
  });
}

/** A snapshot can be named after the start of an epoch, which stands for the base of that epoch. */
function lastTxnUpTo(zxid: Zxid, bases: EpochBases): Zxid {
  const base = isEpochStart(zxid) ? bases.byEpoch.get(epochOf(zxid)) : undefined;
  return base !== undefined && epochOf(base) < epochOf(zxid) ? lastTxnUpTo(base, bases) : zxid;
}

function isEpochStart(zxid: Zxid): boolean {
  return zxid.lo === 0 && !equalInt64(zxid, INT64_ZERO);
}
