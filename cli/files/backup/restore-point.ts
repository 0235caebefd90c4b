import type { Int64 } from 'jute-ts';
import {
  compareInt64,
  equalInt64,
  INT64_MINUS_ONE,
  int64ToNumber,
} from '../../../protocol/int64.ts';
import { findDataFiles } from '../../../storage/files/data-directories.ts';
import { TXN_TIME_OFFSET } from '../../../storage/log/txn-log-format.ts';
import type { LoggedPoint } from '../../../storage/timeline/time-search.ts';
import { openTimeline } from '../../../storage/timeline/timeline.ts';
import { parseId } from '../../command/arguments.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { type Moment, parseMoment } from '../../command/moment.ts';
import { toPlural } from '../../output/text-table.ts';
import { hexText } from '../../output/value-text.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import { decodeEntry } from '../txnlog/txn-view.ts';
import { scanLog } from '../txnlog/txnlog-scan.ts';
import { type BackupManifest, newestZxid } from './backup-manifest.ts';
import { piecesText } from './backup-verify.ts';

/** What `--to` asks for. */
export type RestoreTarget = { readonly kind: 'newest' } | Moment;

/** The last txn to restore. */
export type RestorePoint = {
  /** Null for everything that a server would load. */
  readonly zxid: Int64 | null;
  /** Notes for the user who asked for a time. */
  readonly notes: readonly string[];
};

/**
 * Least number of digits of a time in ms (since 2001). As a zxid it would have an epoch that no
 * ensemble reaches.
 */
const TIME_DIGITS = 12;

/** @throws InvocationError */
export function targetFrom(text: string | null, { time }: Pick<DiskPorts, 'time'>): RestoreTarget {
  if (text === null) return { kind: 'newest' };
  // A zxid needs no 0x here, so `1d` is a zxid, and `1d ago` a time.
  const isMs = /^\d+$/.test(text) && text.length >= TIME_DIGITS;
  if (isMs) return { kind: 'time', ms: Number(text) };
  if (/^[0-9a-f]{1,16}$/i.test(text)) {
    return { kind: 'zxid', zxid: parseId(text, `--to ${text}`, 'zxid') };
  }
  // The search tells where the data ends.
  return parseMoment(text, '--to', time, { allowsFuture: true });
}

export type PointContext = {
  readonly source: DataSource;
  /** Manifest of a backup folder; null for any other data directory. */
  readonly manifest: BackupManifest | null;
  readonly ports: DiskPorts;
};

/**
 * Finds the zxid to restore.
 *
 * @throws CommandError if the data does not contain it; the disk's errors
 */
export async function findPoint(
  target: RestoreTarget,
  context: PointContext,
): Promise<RestorePoint> {
  const { manifest } = context;
  switch (target.kind) {
    case 'newest':
      if (manifest === null) return { zxid: null, notes: [] };
      return checked({ zxid: newestZxid(manifest), notes: [] }, context);
    case 'zxid':
      return checked({ zxid: target.zxid, notes: [] }, context);
    case 'time':
      return checked(await pointAtTime(target.ms, context), context);
  }
}

function checked(point: RestorePoint, { manifest, source }: PointContext): RestorePoint {
  const { zxid } = point;
  if (manifest === null) return point;
  if (zxid === null)
    throw new CommandError(`the backup ${source.dataDir} is empty; run okapi backup first`);
  const isThere = manifest.pieces.some(
    ({ fromZxid, toZxid }) => compareInt64(fromZxid, zxid) <= 0 && compareInt64(zxid, toZxid) <= 0,
  );
  if (isThere) return point;
  throw new CommandError(
    `zxid ${hexText(zxid)} is not in the backup ${source.dataDir}; ${piecesText(manifest).join('; ')}`,
  );
}

/** Finds the last txn before the first one that is later than a time. */
async function pointAtTime(ms: number, context: PointContext): Promise<RestorePoint> {
  const { manifest, ports, source } = context;
  const options = { directories: dataDirectoriesOf(source), pieces: manifest?.pieces ?? [] };
  const timeline = await openTimeline(options, ports);
  const { before, later, gap } = await timeline.searchTime(ms);
  const asked = ports.time.format(ms);
  if (gap?.reason === 'damaged') {
    throw new CommandError(
      `cannot find the state at ${asked}: ${gap.file} is damaged after ${hexText(gap.after.zxid)}; name an earlier time, or a zxid (okapi txnlog verify shows the damage)`,
    );
  }
  if (later === null) {
    if (before !== null) return newestPoint(ms, before, context);
    throw new CommandError(
      `cannot find the state at ${asked}: ${source.dataDir} has no txns; name a zxid`,
    );
  }
  const laterText = txnText(later, ports);
  if (before === null) {
    throw new CommandError(
      `${asked} is before the first txn in ${source.dataDir}, ${laterText}; name a later time, or a zxid`,
    );
  }
  const beforeText = txnText(before, ports);
  if (gap !== null) {
    throw new CommandError(
      `cannot find the state at ${asked}: the txns between ${beforeText} and ${laterText} are missing; name one of these two, or another time`,
    );
  }
  const notes = [`the last txn up to this time is ${beforeText}; the next one is ${laterText}`];
  const earlierCount = await timeline.countEarlier({ zxid: later.zxid, wallMs: ms });
  if (earlierCount > 0) {
    notes.push(
      `${toPlural(earlierCount, 'txn')} after it have times before ${asked}, because a clock was set back; they are not restored. To restore them, name a zxid (okapi txnlog dump lists all txns)`,
    );
  }
  return { zxid: before.zxid, notes };
}

/** Returns the newest txn. A backup does not contain later txns, so it rejects later times. */
function newestPoint(
  ms: number,
  last: LoggedPoint,
  { manifest, ports, source }: PointContext,
): RestorePoint {
  const lastText = txnText(last, ports);
  const asOfMs = manifest === null ? null : manifest.asOfMs;
  if (manifest !== null && (asOfMs === null || ms > asOfMs)) {
    const until = asOfMs === null ? lastText : ports.time.format(asOfMs);
    throw new CommandError(
      `${ports.time.format(ms)} is after the end of the backup ${source.dataDir}, which is complete until ${until}; omit --to for its newest state, ${lastText}`,
    );
  }
  return {
    zxid: manifest === null ? last.zxid : (newestZxid(manifest) ?? last.zxid),
    notes: [`the last txn up to this time is ${lastText}, which is also the newest of all`],
  };
}

function txnText({ zxid, wallMs }: LoggedPoint, { time }: Pick<DiskPorts, 'time'>): string {
  return `${hexText(zxid)} (${time.format(wallMs)})`;
}

/** What the log contains about a txn. */
export type LoggedFacts = { readonly ms: number; readonly digest: Int64 | null };

/** Returns the time of a txn and the digest of the tree after it; null if no log has the txn. */
export async function loggedFacts(
  zxid: Int64,
  { source, ports }: Pick<PointContext, 'source' | 'ports'>,
): Promise<LoggedFacts | null> {
  const { logs } = await findDataFiles(dataDirectoriesOf(source), ports.disk);
  const log = logs.findLast((file) => compareInt64(file.zxid, zxid) <= 0);
  if (log === undefined) return null;
  const found: { facts: LoggedFacts | null } = { facts: null };
  await scanLog(log.path, { afterZxid: INT64_MINUS_ONE }, ports, (entry) => {
    if (found.facts !== null || !equalInt64(entry.zxid, zxid)) return;
    const decoded = decodeEntry(entry.bytes);
    const digest = decoded.kind === 'txn' ? (decoded.digest?.treeDigest ?? null) : null;
    found.facts = { ms: int64ToNumber(longOf(entry.bytes, TXN_TIME_OFFSET)), digest };
  });
  return found.facts;
}

function longOf(bytes: Buffer, at: number): Int64 {
  return { hi: bytes.readInt32BE(at), lo: bytes.readInt32BE(at + 4) };
}
