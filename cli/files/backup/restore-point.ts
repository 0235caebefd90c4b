import type { Int64 } from 'jute-ts';
import { timeOf } from '../../../backup/read/txn-facts.ts';
import {
  type BackupManifest,
  newestRestorable,
  pieceOf,
  piecesText,
} from '../../../backup/store/manifest.ts';
import { isAcrossRecovery } from '../../../election/membership/lineage.ts';
import { ambiguousTime } from '../../../history/files/ambiguous-time.ts';
import type { FileHistory } from '../../../history/files/file-history.ts';
import type { LoggedPoint } from '../../../history/files/time-search.ts';
import { compareInt64, equalInt64, INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { findDataFiles } from '../../../storage/files/data-directories.ts';
import { digestAfter } from '../../../storage/txn/txn-scanner.ts';
import { parseId } from '../../command/arguments.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { type Moment, parseMoment } from '../../command/moment.ts';
import { hexText } from '../../output/value-text.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import { scanLog } from '../txnlog/txnlog-scan.ts';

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
 * A time in ms, until 2065. Higher numbers can be zxids after a restore, such as 3101200000001 from
 * the name of a log.
 */
const TIME_MS = /^[12]?\d{12}$/;

/** @throws InvocationError */
export function targetFrom(text: string | null, { time }: Pick<DiskPorts, 'time'>): RestoreTarget {
  if (text === null) return { kind: 'newest' };
  // A zxid needs no 0x here, so `1d` is a zxid, and `1d ago` a time.
  if (TIME_MS.test(text)) return { kind: 'time', ms: Number(text) };
  if (/^[0-9a-f]{1,16}$/i.test(text)) {
    return { kind: 'zxid', zxid: parseId(text, `--to ${text}`, 'zxid') };
  }
  // The search tells where the data ends.
  return parseMoment(text, '--to', time, { allowsFuture: true });
}

export type PointContext = {
  /** Path or URL of the data. */
  readonly name: string;
  /** Opens the txns around a time. */
  readonly openFileHistory: (ms: number) => Promise<FileHistory>;
  /** Manifest of a backup; null for a data directory. */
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
  const { manifest, name } = context;
  const newest = manifest && newestRestorable(manifest);
  if (manifest !== null && newest === null) {
    throw new CommandError(`the backup ${name} is empty; run okapi backup first`);
  }
  if (target.kind === 'time') return pointAtTime(target.ms, context);
  return { zxid: target.kind === 'zxid' ? target.zxid : newest, notes: [] };
}

/** Finds the last txn that is not later than a time. */
async function pointAtTime(ms: number, context: PointContext): Promise<RestorePoint> {
  const { manifest, ports, name } = context;
  const storedHistory = await context.openFileHistory(ms);
  const places = await storedHistory.searchTime(ms);
  if (places.length > 1) throw new CommandError(ambiguousTime(ms, places).message);
  const { before, later, gap } = places[0]!;
  const asked = ports.time.format(ms);
  if (gap?.reason === 'damaged') {
    throw new CommandError(
      `cannot find the state at ${asked}: ${gap.file} is damaged after ${hexText(gap.after.zxid)}; name an earlier time, or a zxid (okapi txnlog verify shows the damage)`,
    );
  }
  const piece = manifest && before && pieceOf(manifest, before.zxid);
  if (
    gap !== null &&
    before !== null &&
    piece !== null &&
    equalInt64(piece.toZxid, before.zxid) &&
    ms <= (piece.asOfMs ?? -1)
  ) {
    return {
      zxid: before.zxid,
      notes: [`the last txn up to this time is ${txnText(before, ports)}`],
    };
  }
  if (later === null) {
    if (before !== null && (gap === null || manifest === null))
      return newestPoint(ms, before, context);
    const after = before === null ? '' : ` after ${txnText(before, ports)}, only snapshots`;
    const choices = manifest === null ? [] : piecesText(manifest);
    throw new CommandError(
      [
        `cannot find the state at ${asked}: ${name} has no txns${after}; name a zxid`,
        ...choices,
      ].join('\n'),
    );
  }
  const laterText = txnText(later, ports);
  if (before === null) {
    throw new CommandError(
      `${asked} is before the first txn in ${name}, ${laterText}; name a later time, or a zxid`,
    );
  }
  const beforeText = txnText(before, ports);
  if (gap !== null) {
    const between = `between ${beforeText} and ${laterText}`;
    const why = isAcrossRecovery(before.zxid.hi, later.zxid.hi)
      ? `the data was restored or recovered ${between}`
      : `the txns ${between} are missing`;
    throw new CommandError(
      `cannot find the state at ${asked}: ${why}; name one of these two, or another time`,
    );
  }
  const notes = [`the last txn up to this time is ${beforeText}; the next one is ${laterText}`];
  return { zxid: before.zxid, notes };
}

/** Returns the newest txn. A backup does not contain later txns, so it rejects later times. */
function newestPoint(
  ms: number,
  last: LoggedPoint,
  { manifest, ports, name }: PointContext,
): RestorePoint {
  const lastText = txnText(last, ports);
  const asOfMs = manifest === null ? null : manifest.asOfMs;
  if (manifest !== null && (asOfMs === null || ms > asOfMs)) {
    const until = asOfMs === null ? lastText : ports.time.format(asOfMs);
    throw new CommandError(
      `${ports.time.format(ms)} is after the end of the backup ${name}, which is complete until ${until}; omit --to for its newest state, ${lastText}`,
    );
  }
  return {
    zxid: (manifest && newestRestorable(manifest)) ?? last.zxid,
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
  { source, ports }: { readonly source: DataSource; readonly ports: DiskPorts },
): Promise<LoggedFacts | null> {
  const { logs } = await findDataFiles(dataDirectoriesOf(source), ports.disk);
  const log = logs.findLast((file) => compareInt64(file.zxid, zxid) <= 0);
  if (log === undefined) return null;
  const found: { facts: LoggedFacts | null } = { facts: null };
  await scanLog(log.path, { afterZxid: INT64_MINUS_ONE }, ports, (entry) => {
    if (found.facts !== null || !equalInt64(entry.zxid, zxid)) return;
    found.facts = { ms: timeOf(entry.bytes), digest: digestAfter(entry.bytes) };
  });
  return found.facts;
}
