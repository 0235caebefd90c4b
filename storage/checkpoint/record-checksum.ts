import { viewOf } from '../../lib/view-of.ts';
import type { CheckpointTable } from '../ports.ts';
import { crc32Int, crc32Long, crc32View } from '../tree/crc32.ts';
import { readPuts } from './checkpoint-block.ts';

/** Size of the CRC-32 at the beginning of a record; see checkpoint-codec.ts. */
export const CRC_BYTES = 4;

/** Writes the CRC of a record that consists of the first `bytes` bytes of `record`. */
export function sealRecord(
  table: number,
  hi: number,
  lo: number,
  record: DataView,
  bytes: number,
): void {
  record.setInt32(0, crcOf(table, hi, lo, record, 0, bytes));
}

/** Returns whether the record in bytes [start, end) matches its CRC. */
export function isRecordIntact(
  table: number,
  hi: number,
  lo: number,
  view: DataView,
  start: number,
  end: number,
): boolean {
  if (end - start <= CRC_BYTES) return false;
  return view.getInt32(start) === crcOf(table, hi, lo, view, start, end);
}

/** Returns whether a list for `readPuts` is well-formed and all of its records match their CRC. */
export function isListIntact(table: CheckpointTable, list: Buffer): boolean {
  const view = viewOf(list);
  let isIntact = true;
  try {
    readPuts(list, (hi, lo, _bytes, start, end) => {
      isIntact &&= isRecordIntact(table, hi, lo, view, start, end);
    });
  } catch {
    return false;
  }
  return isIntact;
}

function crcOf(
  table: number,
  hi: number,
  lo: number,
  view: DataView,
  start: number,
  end: number,
): number {
  return crc32View(crc32Long(crc32Int(0, table), hi, lo), view, start + CRC_BYTES, end);
}
