import { isoUtcTime } from '../../lib/utc-time.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import type { Point } from '../../storage/history-types.ts';

/** Returns a point as in `0x1f (2026-03-01T14:05:00.000Z)`. */
export function pointText({ zxid, wallMs }: Point): string {
  return wallMs === null ? zxidToString(zxid) : `${zxidToString(zxid)} (${timeText(wallMs)})`;
}

/** Start of the year 10000, from which ISO 8601 has no plain form. */
const MAX_ISO_MS = 253_402_300_800_000;

/** Returns a timestamp in UTC, whatever a clock has made of it. */
export function timeText(wallMs: number): string {
  return wallMs >= 0 && wallMs < MAX_ISO_MS ? isoUtcTime(wallMs) : `${wallMs} ms since 1970`;
}
