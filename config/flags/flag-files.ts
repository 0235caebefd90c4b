import { isAbsolute } from 'node:path';
import { NOT_UTF8, undecodableLine } from '../../lib/decode-text.ts';
import { folderOf } from '../../lib/file-path.ts';
import type { Findings } from '../config-error.ts';
import {
  type EnvironmentFile,
  type EnvironmentPorts,
  readEnvironmentFile,
} from './environment-files.ts';
import { type ShellVariables, UNKNOWN } from './shell-variables.ts';

/** Limit for files that include each other. */
const MAX_FILES = 64;
const REMEDY = 'write the necessary ones to zoo.cfg, such as jute.maxbuffer';

/** A line up to the end of its comment; the group is the text before that. */
export const COMMENT: RegExp = /^((?:(?:[^"'\n]|"[^"\n]*"|'[^'\n]*')*?[ \t])??)#.*/gm;

/** Reads the files through which flags reach the JVM, and reports those that it cannot follow. */
export class FlagFiles {
  /** The scripts that were read, and the files that their commands print, by path. */
  readonly texts: Map<string, string> = new Map();
  readonly #folder: string;
  readonly #ports: EnvironmentPorts;
  readonly #findings: Findings;
  #count = 0;

  /** @param configFile the file beside which a file with an unknown directory is looked for */
  constructor(configFile: string, ports: EnvironmentPorts, findings: Findings) {
    this.#folder = folderOf(configFile);
    this.#ports = ports;
    this.#findings = findings;
  }

  /** Applies a script to `shell`, with the scripts that it includes. */
  async run(
    file: EnvironmentFile,
    shell: ShellVariables,
    { isCertain }: { readonly isCertain: boolean } = { isCertain: true },
  ): Promise<void> {
    if (file.kind === 'unreadable') return this.#reportUnreadable(file);
    const source = file.path;
    const text = this.#checkedText(file);
    this.texts.set(source, text);
    for (const inclusion of shell.walk(text, { source, isCertain })) {
      let isFollowed = inclusion.paths.length > 0;
      for (const path of await this.#withMatches(inclusion.paths)) {
        const found = await this.#find(path);
        const isExact = found?.path === path && inclusion.paths.join() === path;
        if (found === null) isFollowed &&= !inclusion.isCertain && !/[*?\0]/.test(path);
        else await this.run(found, shell, { isCertain: inclusion.isCertain && isExact });
      }
      if (isFollowed) continue;
      this.warn(source, `\`${inclusion.command}\` is not run, so JVM flags from it have no effect`);
    }
  }

  /**
   * Adds the files to `texts` that the value of a variable prints, as `$(cat file)`, and warns of
   * each command that stands for whole flags.
   */
  async readPrinted(value: string, source: string): Promise<void> {
    const text = value.replaceAll(UNKNOWN, '');
    const programs = [...text.matchAll(/(?:^|\s)(?:\$\(|`)\s*([^\s`)]+)/g)].map((it) => it[1]);
    for (const program of new Set(programs)) {
      this.warn(source, `\`${program}\` is not run, so JVM flags from it have no effect`);
    }
    const commands = [...text.matchAll(/[(`]\s*(?:cat\s|<)([^`)]*)/g)];
    const paths = [...new Set(commands.flatMap(([, words]) => words!.match(/[^\s"']+/g) ?? []))];
    for (const path of await this.#withMatches(paths)) {
      const file = await this.#find(path.includes('$') ? UNKNOWN + path : path);
      if (file?.kind === 'read') this.texts.set(file.path, this.#checkedText(file));
      else if (file !== null) this.#reportUnreadable(file);
    }
  }

  /**
   * Replaces `@file` and `-XX:VMOptionsFile=file` by the arguments in that file, as the JVM does.
   * The file of `-XX:Flags` cannot set properties.
   */
  async expand(words: readonly string[], source: string): Promise<readonly string[]> {
    const all: string[] = [];
    for (const word of words) {
      const path = /^\0?(?:@(?!@)|-XX:VMOptionsFile=)(.+)$/s.exec(word)?.[1];
      const file = path === undefined ? undefined : await this.#find(path);
      if (file === undefined) all.push(word);
      else if (file === null) {
        const name = word.replaceAll(UNKNOWN, '');
        this.warn(source, `the file of ${name} is not found, so JVM flags in it have no effect`);
      } else if (file.kind === 'unreadable') this.#reportUnreadable(file);
      else {
        const inner = await this.expand(argumentsOf(this.#checkedText(file)), source);
        all.push(...(file.path === path ? inner : inner.map((it) => UNKNOWN + it)));
      }
    }
    return all;
  }

  /** Warns that flags may be lost. */
  warn(source: string, text: string): void {
    this.#findings.warn('JVM_FLAG', { source, line: null }, '', `${text}; ${REMEDY}`);
  }

  /**
   * Reads a file. If its directory is unknown, or is the working directory of the old service, a
   * file of that name beside the configuration is probably the one; its `path` then differs.
   */
  async #find(path: string): Promise<EnvironmentFile | null> {
    // Reading a device can block.
    if (/^\/(dev|proc)\/(?!shm\/)/.test(path) || ++this.#count > MAX_FILES) return null;
    const isKnown = !path.includes(UNKNOWN);
    const file = isKnown ? await readEnvironmentFile(path, this.#ports) : null;
    if (file !== null || (isKnown && isAbsolute(path))) return file;
    const name = isKnown ? path : /\/([\w.-]+)$/.exec(path)?.[1];
    return name === undefined ? null : readEnvironmentFile(this.#folder + name, this.#ports);
  }

  /** Replaces each path with one `*` in its last part by the files that match. */
  async #withMatches(paths: readonly string[]): Promise<readonly string[]> {
    const all: string[] = [];
    for (const path of paths) {
      const [, folder, start = '', end = ''] = /^([^*$\0]*\/)([^*/]*)\*([^*/]*)$/.exec(path) ?? [];
      const entries =
        folder === undefined
          ? undefined
          : await this.#ports.disk?.listDirectory(folder).catch(() => undefined);
      const names = (entries ?? []).map(({ name }) => name).toSorted();
      const matches = names.filter((it) => it.startsWith(start) && it.endsWith(end));
      all.push(...(entries === undefined ? [path] : matches.map((name) => folder + name)));
    }
    return all;
  }

  /** Returns the text of a file, and reports invalid bytes outside its comments. */
  #checkedText({ path, text }: Extract<EnvironmentFile, { kind: 'read' }>): string {
    const line = undecodableLine(text.replace(COMMENT, '$1'));
    if (line !== null) {
      this.#findings.error('SYNTAX', { source: path, line }, '', `the line ${NOT_UTF8}`);
    }
    return text;
  }

  #reportUnreadable({ path, reason }: Extract<EnvironmentFile, { kind: 'unreadable' }>): void {
    const text = `cannot read the JVM flags in it, which can ask for a protection: ${reason}; let the user of the server read the file, or move its flags to zoo.cfg and remove it`;
    this.#findings.error('UNREADABLE', { source: path, line: null }, '', text);
  }
}

/** Splits a file of the `java` command into arguments: it has quotes, and comments after `#`. */
export function argumentsOf(text: string): readonly string[] {
  const joined = text.replace(/\\\r?\n\s*/g, '');
  const tokens = joined.match(/#.*|(?:"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?|[^\s"'])+/g) ?? [];
  const unquoted = (token: string): string =>
    token.replace(/(["'])((?:(?!\1)[^\\]|\\.)*)\1?/g, (_all, _quote, inner: string) =>
      inner.replace(/\\(.)/g, '$1'),
    );
  return tokens.filter((token) => !token.startsWith('#')).map(unquoted);
}
