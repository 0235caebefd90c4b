import { escapeUnprintable } from '../../../lib/client-text.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import type { WatchStatus } from '../../server-status.ts';

/** Renders `wchs`: the number of watches. */
export function wchsWord(watches: WatchStatus): string {
  return (
    `${watches.connectionCount} connections watching ${watches.pathCount} paths\n` +
    `Total watches:${watches.totalCount}\n`
  );
}

/**
 * Renders `wchc`: the watched paths of each session. Its length grows with the number of watches.
 */
export function wchcWord(watches: WatchStatus): string {
  if (watches.listProblem !== undefined) return `${watches.listProblem}\n`;
  const lines: string[] = [];
  for (const { session, paths } of watches.bySession) {
    lines.push(`0x${int64ToHex(session)}\n`);
    for (const path of paths) lines.push(`\t${escapeUnprintable(path)}\n`);
  }
  return `${lines.join('')}\n`;
}

/**
 * Renders `wchp`: the watching sessions of each path. Its length grows with the number of watches.
 */
export function wchpWord(watches: WatchStatus): string {
  if (watches.listProblem !== undefined) return `${watches.listProblem}\n`;
  const lines: string[] = [];
  for (const { path, sessions } of watches.byPath) {
    lines.push(`${escapeUnprintable(path)}\n`);
    for (const session of sessions) lines.push(`\t0x${int64ToHex(session)}\n`);
  }
  return `${lines.join('')}\n`;
}
