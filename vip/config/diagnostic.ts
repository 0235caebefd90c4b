import { locationText, type SourceLocation } from './source-location.ts';

/**
 * What the reader of a configuration must know about it.
 *
 * - An error prevents the start. A reload with an error keeps the previous configuration.
 * - A warning names a mistake. The part that it concerns runs as `instead` says, everything else
 *   runs as written.
 * - A note names a difference from keepalived that needs no correction.
 */
export type Diagnostic = {
  readonly severity: 'error' | 'warning' | 'note';
  /** Null if it concerns no line, such as a missing one. */
  readonly place: SourceLocation | null;
  /** What is wrong, as in `priority 300 is out of range`. */
  readonly what: string;
  /** What `okapi vip` does instead, as in `the priority is 100`. */
  readonly instead: string;
  /** What keepalived 2.2 does with it; null if it does the same. */
  readonly keepalived: string | null;
  /** What to write; null if nothing needs to be changed. */
  readonly remedy: string | null;
};

/** Returns a diagnostic in one line, for a log, a mail or a status. */
export function diagnosticText({ place, what, instead, remedy }: Diagnostic): string {
  const start = place === null ? '' : `${locationText(place)}: `;
  return `${start}${what}: ${instead}${remedy === null ? '' : `; ${remedy}`}`;
}
