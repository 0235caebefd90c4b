import { clearScreenDown, createInterface, type Interface, moveCursor } from 'node:readline';
import type { Completion } from '../complete-line.ts';
import { HISTORY_SIZE } from './history-file.ts';

/**
 * Reads lines with editing, history and completion. Between two lines the terminal is in its usual
 * mode, so that a command can ask questions or start an editor, and Ctrl-C is a signal.
 */
export class Terminal {
  readonly #complete: (line: string) => Promise<Completion>;
  /** Newest first. */
  #history: string[];
  #reader: Interface | null = null;
  /** Lines that were pasted together, and the start of the line after them. */
  #pasted: string[] = [];
  #partial = '';
  #hasEnded = false;

  /** @param history earlier lines, oldest first */
  constructor(history: readonly string[], complete: (line: string) => Promise<Completion>) {
    this.#history = history.toReversed();
    this.#complete = complete;
  }

  /** Resolves with the next line; with null after Ctrl-D. */
  async readLine(prompt: string): Promise<string | null> {
    if (this.#pasted.length === 0 && !this.#hasEnded) await this.#read(prompt);
    return this.#pasted.shift() ?? null;
  }

  /** Forgets the pasted lines that have not run. */
  discardPasted(): void {
    this.#pasted = [];
    this.#partial = '';
  }

  /** Calls `print` with the prompt removed, and restores it with what has been typed. */
  printAbove(print: () => void): void {
    const position = this.#reader?.getCursorPos();
    if (position !== undefined) {
      moveCursor(process.stdout, -position.cols, -position.rows);
      clearScreenDown(process.stdout);
    }
    print();
    // The reader moves up by the rows of its line before it draws.
    if (position !== undefined) process.stdout.write('\n'.repeat(position.rows));
    this.#reader?.prompt(true);
  }

  async #read(prompt: string): Promise<void> {
    const reader = createInterface({
      input: process.stdin,
      output: process.stdout,
      prompt,
      history: this.#history,
      historySize: HISTORY_SIZE,
      completer: (line: string, done: (error: null, result: Completion) => void) => {
        void this.#complete(line).then((result) => {
          if (this.#reader === reader) done(null, result);
        });
      },
    });
    this.#reader = reader;
    reader.on('history', (history: string[]) => (this.#history = history));
    reader.on('SIGCONT', () => reader.prompt(true));
    // The reader emits all lines of a paste before this function continues.
    await new Promise<void>((resolve) => {
      reader.on('line', (line) => resolve(void this.#pasted.push(line)));
      reader.on('SIGINT', () => {
        reader.write(null, { ctrl: true, name: 'e' });
        process.stdout.write('^C\n');
        Object.assign(reader, { line: '', cursor: 0 });
        this.#pasted = [''];
        resolve();
      });
      reader.on('close', () => {
        this.#hasEnded = this.#reader !== null;
        resolve();
      });
      reader.prompt();
      if (this.#partial !== '') reader.write(this.#partial);
    });
    this.#partial = this.#hasEnded ? '' : reader.line;
    if (this.#hasEnded || this.#partial !== '') process.stdout.write('\n');
    this.#reader = null;
    reader.close();
  }
}
