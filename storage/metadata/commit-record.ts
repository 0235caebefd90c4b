import { int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { crc32View } from '../tree/crc32.ts';

/** All records have one size, so that each overwrites the previous one. */
export const COMMIT_RECORD_BYTES = 64;

/**
 * How much of a history is known to be committed. It names the epoch in which it was written,
 * because a server that does not know the file may replace the history later.
 */
export type CommitRecord = { readonly epoch: number; readonly id: string | undefined } & (
  | { readonly kind: 'member'; readonly zxid: Zxid }
  /** The last write of a standalone server, which was running, or stopped in order after it. */
  | { readonly kind: 'running' | 'stopped'; readonly zxid: Zxid }
  /** A standalone server has begun the epoch, after `previous`. All its txns are committed. */
  | { readonly kind: 'standalone'; readonly previous: number }
);

export type CommitRecordOf<Kind> = CommitRecord & { readonly kind: Kind };

const FORMAT =
  /^1 (\d{1,10}) ([0-9a-f]{8}|-) (?:(member|running|stopped) ([0-9a-f]{1,16})|standalone (\d{1,10})) /;

/** `1 <epoch> <id or -> <kind> <zxid or previous> <crc32>`, padded with spaces. */
export function encodeCommitRecord(record: CommitRecord): Buffer {
  const value = record.kind === 'standalone' ? record.previous : int64ToHex(record.zxid);
  const text = `1 ${record.epoch} ${record.id ?? '-'} ${record.kind} ${value}`;
  const view = new DataView(new TextEncoder().encode(text).buffer);
  const line = `${text} ${(crc32View(0, view, 0, view.byteLength) >>> 0).toString(16)}`;
  return Buffer.from(`${line.padEnd(COMMIT_RECORD_BYTES - 1)}\n`);
}

/** Returns null for a torn write, and for a record of a later version. */
export function decodeCommitRecord(bytes: Buffer): CommitRecord | null {
  const [, epoch, id, kind, zxid, previous] = FORMAT.exec(bytes.toString('latin1')) ?? [];
  if (epoch === undefined) return null;
  const of = { epoch: Number(epoch), id: id === '-' ? undefined : id };
  const record: CommitRecord =
    zxid === undefined
      ? { ...of, kind: 'standalone', previous: Number(previous) }
      : { ...of, kind: kind as 'member' | 'running' | 'stopped', zxid: int64FromHex(zxid)! };
  return encodeCommitRecord(record).equals(bytes) ? record : null;
}
