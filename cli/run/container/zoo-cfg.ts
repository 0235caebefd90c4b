/** A line of zoo.cfg, and the variable that it comes from. */
export type ZooCfgLine = {
  readonly key: string;
  readonly value: string;
  /** Null for a line that no variable sets. */
  readonly variable: string | null;
};

/** The zoo.cfg of a container, as its variables describe it. */
export class ZooCfg {
  readonly #lines: Map<string, ZooCfgLine> = new Map();

  /** Sets a key. Of several values the last one applies, as in a file. */
  set(key: string, value: string, variable: string | null): void {
    this.#lines.set(key, { key, value, variable });
  }

  get lines(): readonly ZooCfgLine[] {
    return [...this.#lines.values()];
  }

  /** Returns the file: one line for each key. */
  toString(): string {
    return this.lines.map(({ key, value }) => `${key}=${onOneLine(value)}\n`).join('');
  }
}

/**
 * Returns a value in the syntax of the file. Only what would end or continue the line is escaped,
 * because the images write everything else as it stands.
 */
export function onOneLine(value: string): string {
  const text = value.replaceAll('\n', '\\n').replaceAll('\r', '\\r');
  const isContinued = /\\*$/.exec(text)![0].length % 2 === 1;
  return isContinued ? `${text}\\` : text;
}
