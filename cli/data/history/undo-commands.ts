/** Commands to paste, which mean the same later, on the same servers and files. */

import { addToHex } from '../../../history/reader/history.ts';
import type { FoundRow } from '../../../history/reader/whole-rows.ts';
import { countOf } from '../../../lib/text/repeats.ts';
import { momentOptions } from '../../../lib/text/undo-words.ts';
import type { ApiWhole } from '../../../subtree/api/api-types.ts';
import type { ApiMissingSince } from '../../../subtree/api/undo-types.ts';
import type { HistoryArguments } from '../history-source/history-options.ts';
import { repeatedCommand } from '../write/repeated-command.ts';

/** Options that a repetition needs again, besides the servers and the login. */
const REPEATED_OPTIONS = ['max-bytes', 'from', 'log-dir', 'token-file'] as const;
const REPEATED_FLAGS = ['partial', 'overwrite', 'without-counters'] as const;

/** `okapi history` prints such commands too, and lacks the options that only `okapi undo` has. */
export type UndoArguments = HistoryArguments & { readonly 'max-bytes'?: number | null } & {
  readonly [Name in (typeof REPEATED_FLAGS)[number]]?: boolean;
};

export function rowCommand(row: FoundRow, args: UndoArguments): string {
  const { scope, firstZxid, lastZxid, session } = row;
  // Single deletes can later become a part of a recursive delete, which `--row` would then mean.
  if (row.action === null && row.cause === 'client' && row.counts.delete === countOf(row)) {
    return wholeCommand(
      { path: scope.path, to: addToHex(firstZxid, -1), until: lastZxid, deletedBy: session },
      args,
    );
  }
  return undoCommand([scope.path, ...(scope.recursive ? ['-r'] : []), '--row', lastZxid], args);
}

export function wholeCommand(whole: ApiWhole | ApiMissingSince, args: UndoArguments): string {
  return undoCommand([whole.path, ...momentOptions(whole)], args);
}

/** For more znodes than the user has named, and so more than `--overwrite` was meant for. */
export function widerCommand(whole: ApiWhole | ApiMissingSince, args: UndoArguments): string {
  const flags = REPEATED_FLAGS.filter((it) => it !== 'overwrite');
  return undoCommand([whole.path, ...momentOptions(whole)], args, flags);
}

function undoCommand(
  words: readonly string[],
  args: UndoArguments,
  repeated: readonly (typeof REPEATED_FLAGS)[number][] = REPEATED_FLAGS,
): string {
  const flags = repeated.filter((name) => args[name]).map((name) => `--${name}`);
  const options = REPEATED_OPTIONS.flatMap((name) => {
    const value = args[name] ?? null;
    return value === null ? [] : [`--${name}`, String(value)];
  });
  return repeatedCommand(['undo', ...words, ...flags, ...options], args);
}
