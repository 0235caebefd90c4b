import type { Diagnostic } from './diagnostic.ts';
import type { SourceLocation } from './source-location.ts';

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
