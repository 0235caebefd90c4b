/** Sentences about how far the past is known. */
import { escapeUnprintable } from '../../lib/client-text.ts';
import type { ApiGap, ApiPoint, ApiReach } from '../../subtree/api/api-types.ts';
import { addToHex, compareHex } from './history.ts';

/** How messages write times. */
export interface HistoryClock {
  formatLocal(ms: number): string;
  /** Returns the ms since 1970 of a time of ISO 8601; null if it is invalid. */
  parse(text: string): number | null;
}

/** Returns how far back the files reach; for files that the command reads, also where they end. */
export function reachText(
  { from, changesFrom, to, gaps, limitedBy }: ApiReach,
  {
    history,
    time,
  }: { readonly history: { readonly isFiles: boolean }; readonly time: HistoryClock },
): string {
  const start = changesFrom ?? from;
  const parts: string[] = [];
  if (start === null) parts.push('History has no transactions');
  else {
    const isWhole = from?.zxid === '0x0';
    const when = start.wallMs === null ? start.zxid : time.formatLocal(start.wallMs);
    parts.push(`History reaches back to ${when}${isWhole ? ' (the first write)' : ''}`);
    if (from === null) parts.push('without old states');
    else if (!isWhole && compareHex(addToHex(from.zxid, 1), start.zxid) > 0) {
      parts.push(`old states to ${pointText(from, time)}`);
    }
  }
  if (gaps.length > 0) parts.push(`with ${gaps.length} gap${gaps.length === 1 ? '' : 's'}`);
  if (history.isFiles) parts.push(`and ends at ${pointText(to, time)}`);
  const limit = limitedBy === undefined ? '' : ` Only administrators see ${limitText(limitedBy)}.`;
  return `${parts.join(', ')}.${limit}`;
}

export function limitText(limitedBy: NonNullable<ApiReach['limitedBy']>): string {
  return limitedBy === 'retention'
    ? 'further back than history.retainHours'
    : 'the time before Okapi first ran on this server';
}

/** Describes a gap, without a full stop. */
export function gapText({ after, before, reason, file }: ApiGap, time: HistoryClock): string {
  const why = {
    snapshot: 'the member received a snapshot instead',
    damaged: `${escapeUnprintable(file ?? 'a log')} is damaged`,
    missing: 'no log has them',
  }[reason];
  const range = `${pointText(after, time)} and ${pointText(before, time)}`;
  return `the transactions between ${range} are missing: ${why}`;
}

/** Returns a point as in `2026-03-01 14:05:00 (0x1f)`. */
export function pointText({ zxid, wallMs }: ApiPoint, time: HistoryClock): string {
  return wallMs === null ? zxid : `${time.formatLocal(wallMs)} (${zxid})`;
}
