import { isSetByProperty } from './apache-value.ts';
import { findKey } from './keys.ts';

/** A `-Dkey=value` that the scripts of Apache ZooKeeper pass to the JVM. */
export type JvmFlag = {
  /** Name without `-D`. */
  readonly name: string;
  readonly value: string;
  /** The file, or the environment variable with its `$`. */
  readonly source: string;
  /**
   * Whether the value is certain. It is not if the file has commands or variables, which only a
   * shell can evaluate.
   */
  readonly isCertain: boolean;
};

/** Files beside zoo.cfg that zkServer.sh executes, in this order. */
export const JVM_FLAG_FILES: readonly string[] = ['zookeeper-env.sh', 'java.env'];

/** Variables from which zkServer.sh builds the arguments of the JVM, in this order. */
export const JVM_FLAG_VARIABLES: readonly string[] = ['SERVER_JVMFLAGS', 'JVMFLAGS'];

/**
 * Finds the flags in a file that are also keys of zoo.cfg, without executing the file. If the file
 * has more than assignments, it can set them conditionally, so none of them is certain.
 */
export function flagsOfFile(text: string, source: string): readonly JvmFlag[] {
  const { words, isPlain } = readAssignments(text);
  const all = isPlain ? JVM_FLAG_VARIABLES.flatMap((name) => words.get(name) ?? []) : wordsOf(text);
  return flagsOfWords(all, source, isPlain);
}

/** Finds the flags in the value of one of `JVM_FLAG_VARIABLES`. */
export function flagsOfVariable(name: string, value: string): readonly JvmFlag[] {
  return flagsOfWords(value.split(/\s+/), `$${name}`, true);
}

function flagsOfWords(
  words: readonly string[],
  source: string,
  isPlain: boolean,
): readonly JvmFlag[] {
  const flags = new Map<string, JvmFlag>();
  for (const word of words) {
    const [, name, value = ''] = /^-D([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) continue;
    const key = findKey(name.replace(/^zookeeper\./, ''));
    if (key === undefined || key.status.kind === 'notApplicable') continue;
    if (!isSetByProperty(key, name)) continue;
    // The JVM uses the last one.
    flags.set(key.family === undefined ? key.name : name, {
      name,
      value,
      source,
      isCertain: isPlain && !/[$`'"\\]/.test(value),
    });
  }
  return [...flags.values()];
}

const BLANK = /(?:\s|;|#.*)+/y;
const ASSIGNMENT =
  /(?:export[ \t]+)?([a-z_]\w*)(\+?)=("(?:[^"\\]|\\[\s\S])*"|'[^']*'|[^\s;&|<>()`'"]*)(?=[\s;]|$)/iy;
const EXPORT = /export(?:[ \t]+[a-z_]\w*)+[ \t]*(?=[\n;#]|$)/iy;

/** Returns the final words of each variable of a shell file that has only assignments. */
function readAssignments(text: string): {
  readonly words: ReadonlyMap<string, readonly string[]>;
  readonly isPlain: boolean;
} {
  const words = new Map<string, readonly string[]>();
  let at = 0;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match !== null) at = pattern.lastIndex;
    return match;
  };
  while (at < text.length) {
    if (take(BLANK) !== null || take(EXPORT) !== null) continue;
    const assignment = take(ASSIGNMENT);
    if (assignment === null) return { words, isPlain: false };
    const [, name = '', plus, quoted = ''] = assignment;
    const value = quoted.replace(/^(["'])(.*)\1$/s, '$2').replaceAll('\\\n', ' ');
    const extendsItself = plus === '+' || new RegExp(`\\$\\{?${name}\\b`).test(value);
    const earlier = extendsItself ? (words.get(name) ?? []) : [];
    words.set(name, [...earlier, ...value.split(/\s+/)]);
  }
  return { words, isPlain: true };
}

/** Returns all words of a script that look like flags, except in comments. */
function wordsOf(script: string): readonly string[] {
  return script
    .split('\n')
    .filter((line) => !/^\s*#/.test(line) && !/CLIENT_JVMFLAGS=/.test(line))
    .flatMap((line) => line.match(/-D[\w.-]+(?:=[^\s"';]*)?/g) ?? []);
}
