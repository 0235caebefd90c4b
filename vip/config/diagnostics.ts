/** Where a word stands. */
export type SourceLocation = {
  /** Path as the configuration names it. */
  readonly file: string;
  /** Number of the line, from 1. */
  readonly line: number;
};

/** Returns `keepalived.conf:12`. */
export function locationText({ file, line }: SourceLocation): string {
  return `${file}:${line}`;
}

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

/** Facts of a diagnostic. */
export type DiagnosticText = Pick<Diagnostic, 'what' | 'instead'> &
  Partial<Pick<Diagnostic, 'keepalived' | 'remedy'>>;

/** Collects diagnostics while a configuration is read. */
export class Diagnostics {
  readonly #found: Diagnostic[] = [];
  readonly #topics = new Set<string>();

  error(place: SourceLocation | null, text: DiagnosticText): void {
    this.#add('error', place, text);
  }

  warn(place: SourceLocation | null, text: DiagnosticText): void {
    this.#add('warning', place, text);
  }

  note(place: SourceLocation | null, text: DiagnosticText): void {
    this.#add('note', place, text);
  }

  /** Returns whether this is the first diagnostic on a topic, of which one is enough. */
  isNew(topic: string): boolean {
    const isNew = !this.#topics.has(topic);
    this.#topics.add(topic);
    return isNew;
  }

  addAll(others: Diagnostics): void {
    this.#found.push(...others.#found);
  }

  /** Returns the diagnostics by file, in the order of `files`, and line. */
  sorted(files: readonly string[]): readonly Diagnostic[] {
    const order = ({ place }: Diagnostic): number =>
      place === null ? files.length : files.indexOf(place.file);
    return [...this.#found].sort(
      (a, b) => order(a) - order(b) || (a.place?.line ?? 0) - (b.place?.line ?? 0),
    );
  }

  #add(severity: Diagnostic['severity'], place: SourceLocation | null, text: DiagnosticText): void {
    this.#found.push({ severity, place, keepalived: null, remedy: null, ...text });
  }
}
