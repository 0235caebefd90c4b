import type { Int64, NodeStat } from '../../../../client/index.ts';
import { Violation } from './violation.ts';

/** A Stat in plain numbers, which hold a zxid exactly for two million epochs. */
export type Stat = {
  readonly czxid: number;
  readonly mzxid: number;
  readonly pzxid: number;
  readonly ctimeMs: number;
  readonly mtimeMs: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly isEphemeral: boolean;
  readonly dataLength: number;
  readonly numChildren: number;
};

export const STAT_BYTES = 68;
const HALF = 2 ** 32;
/** Times may be this far from the start of the run: no run is as long, and no clock as wrong. */
const TIME_RANGE_MS = 365 * 86_400_000;
const STARTED_MS = Date.now();

export function toNumber({ hi, lo }: Int64): number {
  return hi * HALF + (lo >>> 0);
}

export function readLong(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * HALF + bytes.readUInt32BE(at + 4);
}

export function readStat(bytes: Buffer, at: number): Stat {
  return {
    czxid: readLong(bytes, at),
    mzxid: readLong(bytes, at + 8),
    pzxid: readLong(bytes, at + 60),
    ctimeMs: readLong(bytes, at + 16),
    mtimeMs: readLong(bytes, at + 24),
    version: bytes.readInt32BE(at + 32),
    cversion: bytes.readInt32BE(at + 36),
    aversion: bytes.readInt32BE(at + 40),
    isEphemeral: readLong(bytes, at + 44) !== 0,
    dataLength: bytes.readInt32BE(at + 52),
    numChildren: bytes.readInt32BE(at + 56),
  };
}

export function toStat(stat: NodeStat): Stat {
  return {
    czxid: toNumber(stat.czxid),
    mzxid: toNumber(stat.mzxid),
    pzxid: toNumber(stat.pzxid),
    ctimeMs: stat.ctimeMs,
    mtimeMs: stat.mtimeMs,
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    isEphemeral: toNumber(stat.ephemeralOwner) !== 0,
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  };
}

/**
 * Throws if the fields of a Stat contradict each other. No workload changes an ACL, or a znode in
 * the multi that creates it.
 *
 * @param zxid of the reply, or a later one
 */
export function checkStat(path: string, stat: Stat, zxid: number): void {
  const { czxid, mzxid, pzxid, version, cversion, numChildren } = stat;
  if (czxid <= 0 || czxid > mzxid || czxid > pzxid)
    throw wrongStat(path, stat, 'has a wrong czxid');
  if (mzxid > zxid || pzxid > zxid) throw wrongStat(path, stat, `is newer than its reply, ${zxid}`);
  if (version < 0 || (version === 0) !== (mzxid === czxid)) {
    throw wrongStat(path, stat, 'has a version that does not fit its mzxid');
  }
  if (numChildren < 0 || cversion < numChildren || (cversion - numChildren) % 2 !== 0) {
    throw wrongStat(path, stat, 'has a cversion that does not fit its children');
  }
  if (stat.aversion !== 0) throw wrongStat(path, stat, 'has an aversion');
  const distanceMs = Math.abs(stat.ctimeMs - STARTED_MS) + Math.abs(stat.mtimeMs - STARTED_MS);
  if (distanceMs > TIME_RANGE_MS || (version === 0 && stat.ctimeMs !== stat.mtimeMs)) {
    throw wrongStat(path, stat, 'has a wrong time');
  }
}

/** Throws unless a client that has seen `earlier` of a znode may then see `stat`. */
export function checkSuccessor(path: string, earlier: Stat, stat: Stat): void {
  const isSameZnode = stat.czxid === earlier.czxid && stat.ctimeMs === earlier.ctimeMs;
  const dataFollows =
    stat.version === earlier.version
      ? stat.mzxid === earlier.mzxid && stat.mtimeMs === earlier.mtimeMs
      : stat.version > earlier.version && stat.mzxid > earlier.mzxid;
  const childrenFollow =
    stat.cversion === earlier.cversion
      ? stat.pzxid === earlier.pzxid && stat.numChildren === earlier.numChildren
      : stat.cversion > earlier.cversion && stat.pzxid > earlier.pzxid;
  if (isSameZnode && dataFollows && childrenFollow) return;
  throw wrongStat(path, stat, `cannot follow ${JSON.stringify(earlier)}`);
}

export function wrongStat(path: string, stat: Stat, why: string): Violation {
  return new Violation('Stat', `the Stat of ${path}, ${JSON.stringify(stat)}, ${why}`);
}
