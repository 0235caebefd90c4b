import {
  appendFileSync,
  closeSync,
  fchmodSync,
  fstatSync,
  openSync,
  readFileSync,
  truncateSync,
} from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { decodeText } from '../../../../lib/decode-text.ts';

/** Number of lines that are kept. The file is shortened when it has twice as many. */
export const HISTORY_SIZE = 1000;

/** The lines of earlier prompts, one a line, in a file that only its owner can read. */
export class HistoryFile {
  readonly #warn: (text: string) => void;
  #file: string | null = null;

  /** @param warn is called once, if the file cannot be used */
  constructor(warn: (text: string) => void) {
    this.#warn = warn;
    this.#attempt(() => {
      const given = process.env['OKAPI_HISTORY'];
      this.#file = given === '' ? null : (given ?? path.join(homedir(), '.okapi_history'));
    });
  }

  /** Returns the last lines, oldest first. */
  load(): string[] {
    let kept: string[] = [];
    this.#use((descriptor) => {
      const text = decodeText(readFileSync(descriptor));
      const lines = text.split(/\r?\n/).filter((it) => it !== '' && !/[\p{Cc}\ufffd]/u.test(it));
      kept = lines.slice(-HISTORY_SIZE);
      if (lines.length < 2 * HISTORY_SIZE) return;
      // Windows cannot truncate through a descriptor that appends.
      truncateSync(this.#file!);
      appendFileSync(descriptor, `${kept.join('\n')}\n`);
    });
    return kept;
  }

  /** Appends a line at once, so that several shells can share the file. */
  add(line: string): void {
    this.#use((descriptor) => appendFileSync(descriptor, `${line}\n`));
  }

  #use(work: (descriptor: number) => void): void {
    this.#attempt(() => {
      if (this.#file === null) return;
      const descriptor = openSync(this.#file, 'a+', 0o600);
      try {
        // /dev/null switches the history off, and its mode must stay.
        if (!fstatSync(descriptor).isFile()) return;
        fchmodSync(descriptor, 0o600);
        work(descriptor);
      } finally {
        closeSync(descriptor);
      }
    });
  }

  #attempt(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#file = null;
      const { message } = error as Error;
      this.#warn(`the history is not saved: ${message}; name another file in OKAPI_HISTORY`);
    }
  }
}
