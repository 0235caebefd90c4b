import { readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';

const DIST = new URL('../../../', import.meta.url).href;

/** A function, with 1 for each of its characters that has run. */
type Reached = { readonly start: number; readonly marks: Uint8Array };
export type Blocks = readonly { readonly known: Reached; readonly marks: Uint8Array }[];

export type FileCoverage = {
  readonly path: string;
  readonly lineCount: number;
  /** Numbers of the lines in `dist/` of which a part has not run. */
  readonly missed: readonly number[];
};

/** The blocks of the product that have run in this thread, as V8 counts them. */
export class BlockCoverage {
  readonly #session = new Session();
  readonly #files = new Map<string, Map<string, Reached>>();

  async start(): Promise<void> {
    this.#session.connect();
    await this.#session.post('Profiler.enable');
    await this.#session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  }

  /** Returns what has run since the previous call and is not yet added. Takes milliseconds. */
  async takeNew(paths: RegExp): Promise<Blocks> {
    const { result } = await this.#session.post('Profiler.takePreciseCoverage');
    return result
      .filter(({ url }) => url.startsWith(DIST) && paths.test(url.slice(DIST.length)))
      .flatMap(({ url, functions }) => functions.flatMap((it) => this.#newIn(url, it)));
  }

  add(blocks: Blocks): void {
    for (const { known, marks } of blocks) {
      known.marks.set(marks.map((mark, at) => mark | known.marks[at]!));
    }
  }

  /** Returns the texts of the counted files, by their paths. */
  sources(): [path: string, text: string][] {
    return [...this.#files.keys()]
      .map((url) => url.slice(DIST.length))
      .sort()
      .map((path) => [path, readFileSync(new URL(path, DIST), 'utf8')]);
  }

  /** Counts the lines with code. */
  report(): FileCoverage[] {
    return this.sources().map(([path, text]) => {
      const all = new Uint8Array(text.length);
      const outerFirst = [...this.#files.get(DIST + path)!.values()].sort(
        (a, b) => b.marks.length - a.marks.length,
      );
      for (const { start, marks } of outerFirst) all.set(marks, start);
      const lines = [...text.matchAll(/^( *)(.*)$/gm)]
        .map((it, index) => ({ number: index + 1, start: it.index + it[1]!.length, code: it[2]! }))
        .filter(({ code }) => /\w/.test(code) && !/^(\/[/*]|\*|import )/.test(code));
      const missed = lines.filter((it) =>
        all.subarray(it.start, it.start + it.code.length).includes(0),
      );
      return { path, lineCount: lines.length, missed: missed.map(({ number }) => number) };
    });
  }

  #newIn(url: string, { ranges }: Profiler.FunctionCoverage): Blocks {
    const { startOffset: start, endOffset: end } = ranges[0]!;
    const functions = this.#files.get(url) ?? new Map<string, Reached>();
    const key = `${start}-${end}`;
    const known = functions.get(key) ?? { start, marks: new Uint8Array(end - start) };
    this.#files.set(url, functions.set(key, known));
    if (!known.marks.includes(0)) return [];
    // V8 merges ranges with equal counts, so only characters can be compared.
    const marks = new Uint8Array(end - start);
    for (const { count, startOffset, endOffset } of ranges) {
      marks.fill(Math.sign(count), startOffset - start, endOffset - start);
    }
    return marks.some((mark, at) => mark > known.marks[at]!) ? [{ known, marks }] : [];
  }
}
