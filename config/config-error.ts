/** Reasons why a configuration is rejected. */
export type ConfigErrorCode =
  /** The file cannot be read. */
  | 'UNREADABLE'
  | 'SYNTAX'
  | 'ENCODING'
  | 'MISSING_KEY'
  | 'BAD_VALUE'
  | 'CONFLICT'
  | 'NOT_IN_THIS_RELEASE';

/** Reasons for a warning about an accepted configuration. */
export type ConfigWarningCode =
  | 'UNKNOWN_KEY'
  | 'DUPLICATE_KEY'
  | 'OVERRIDDEN_PROPERTY'
  | 'IGNORED_BY_APACHE'
  | 'RAISED'
  /** An invalid value, which has the same effect as in Apache ZooKeeper. */
  | 'AS_APACHE'
  /** The value contains more than intended: a comment, quotes, or a lost backslash. */
  | 'VALUE_SLIP'
  /** A JVM flag of Apache ZooKeeper for a key that is set nowhere else. */
  | 'JVM_FLAG'
  /** The encoding of the file changes the meaning of a value, here or for Apache ZooKeeper. */
  | 'ENCODING'
  | 'UNSAFE'
  /** The server lines and the members that are stored with the data differ. */
  | 'STORED_MEMBERS'
  /** A feature stays off because of an error that would otherwise prevent the start. */
  | 'DISABLED'
  | 'NOT_IN_THIS_RELEASE';

/** Location of a setting. */
export type SourceLocation = {
  /** The file, or `-D<property>`; null for arguments of the command. */
  readonly source: string | null;
  /** Line number from 1; null for the whole source, or if there are no lines. */
  readonly line: number | null;
};

type About<Code> = SourceLocation & {
  readonly code: Code;
  /** Name of the key as in the documentation. */
  readonly key: string;
  /** One line with place, key, reason and remedy. */
  readonly message: string;
};

export type ConfigProblem = About<ConfigErrorCode> & {
  /** The message without its place. */
  readonly text: string;
};
export type ConfigWarning = About<ConfigWarningCode>;

/** A configuration is invalid; `message` has one line for each error. */
export class ConfigError extends Error {
  override readonly name: string = 'ConfigError';
  readonly problems: readonly ConfigProblem[];

  constructor(problems: readonly ConfigProblem[]) {
    super(problems.map((problem) => problem.message).join('\n'));
    this.problems = problems;
  }
}

/** Returns the error for a file that cannot be read. `text` names the file. */
export function unreadableConfig(file: string, text: string): ConfigError {
  return new ConfigError([
    { code: 'UNREADABLE', key: '', source: file, line: null, text, message: text },
  ]);
}

/** Collects errors and warnings, so that an operator sees all of them at once. */
export class Findings {
  readonly #problems: ConfigProblem[] = [];
  readonly #warnings: ConfigWarning[] = [];

  error(code: ConfigErrorCode, place: SourceLocation, key: string, text: string): void {
    const { source, line } = place;
    this.#problems.push({ code, key, source, line, text, message: withPlace(place, text) });
  }

  warn(code: ConfigWarningCode, place: SourceLocation, key: string, text: string): void {
    const { source, line } = place;
    this.#warnings.push({ code, key, source, line, message: withPlace(place, text) });
  }

  has(code: ConfigErrorCode): boolean {
    return this.#problems.some((it) => it.code === code);
  }

  /** Adds the errors and warnings of another collection. */
  include(other: Findings): void {
    this.#problems.push(...other.#problems);
    this.#warnings.push(...other.#warnings);
  }

  /** Warnings in the order of their lines; those without a line come last. */
  get warnings(): readonly ConfigWarning[] {
    return inOrder(this.#warnings);
  }

  /**
   * Removes and returns the problems that `isSelected` selects, for callers that can ignore them.
   */
  take(isSelected: (problem: ConfigProblem) => boolean): readonly ConfigProblem[] {
    const taken = this.#problems.filter(isSelected);
    const left = this.#problems.filter((problem) => !isSelected(problem));
    this.#problems.splice(0, this.#problems.length, ...left);
    return taken;
  }

  /**
   * Turns all errors into warnings. Returns whether there were any.
   *
   * @param effect what does not work because of them
   */
  relax(effect: string): boolean {
    const problems = this.take(() => true);
    for (const problem of problems) {
      this.warn('DISABLED', problem, problem.key, `${problem.text}. Until then, ${effect}`);
    }
    return problems.length > 0;
  }

  /**
   * @param taken problems to report together with the others, which alone are no reason to throw
   */
  throwIfAny(taken: readonly ConfigProblem[] = []): void {
    if (this.#problems.length === 0) return;
    throw new ConfigError(inOrder([...this.#problems, ...taken]));
  }
}

function inOrder<T extends SourceLocation>(found: readonly T[]): readonly T[] {
  return found.toSorted((a, b) => (a.line ?? Number.MAX_VALUE) - (b.line ?? Number.MAX_VALUE));
}

function withPlace({ source, line }: SourceLocation, text: string): string {
  if (source === null) return text;
  return line === null ? `${source}: ${text}` : `${source}:${line}: ${text}`;
}
