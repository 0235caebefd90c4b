import type { Writable } from 'node:stream';
import { withSourceFrames } from '../../../lib/io/source-frames.ts';
import { type Output, OutputClosedError } from '../output.ts';
import { visibleData, visiblePaintedText, visibleText } from '../visible-text.ts';

export type ConsoleOutputPorts = {
  readonly stdout: Writable & { readonly isTTY?: boolean };
  readonly stderr: Writable;
  /** Called before each output, to clear a progress bar. */
  readonly beforePrint: () => void;
};

/**
 * Number of characters that are collected before a write, because each write to a pipe is a system
 * call.
 */
const GATHERED_CHARACTERS = 32 << 10;

/**
 * Writes to standard output and standard error. Escapes control characters, except colours, in all
 * that goes to a terminal or to standard error.
 */
export class ConsoleOutput implements Output {
  readonly #ports: ConsoleOutputPorts;
  #gathered = '';
  #hasWritten = false;
  #isClosed = false;
  #failure: Error | null = null;

  constructor(ports: ConsoleOutputPorts) {
    this.#ports = ports;
    // Without a listener, a closed pipe would end this process with a stack trace.
    ports.stdout.on('error', (error) => this.#close(error));
    ports.stderr.on('error', () => {});
  }

  /**
   * Error because of which the output is incomplete, as on a full disk; null if there is none, or
   * if the reader closed the output. Read it after `end`.
   */
  get failure(): Error | null {
    return this.#failure;
  }

  line(text: string): void {
    this.#gathered += `${this.#ports.stdout.isTTY === true ? visiblePaintedText(text) : text}\n`;
    if (this.#gathered.length >= GATHERED_CHARACTERS) this.flush();
  }

  json(value: unknown): void {
    this.line(JSON.stringify(value));
  }

  bytes(data: Uint8Array): void {
    this.flush();
    if (this.#ports.stdout.isTTY !== true) this.#write(data);
    else this.#write(visibleData(data) + (data.at(-1) === 0x0a ? '' : '\n'));
  }

  error(text: string): void {
    this.flush();
    this.#ports.beforePrint();
    this.#ports.stderr.write(`${visibleText(withSourceFrames(text))}\n`);
  }

  flush(): void {
    const text = this.#gathered;
    this.#gathered = '';
    if (text !== '') this.#write(text);
  }

  async drained(): Promise<void> {
    if (this.#ports.stdout.writableNeedDrain && !this.#isClosed) await this.#drain();
    if (this.#isClosed) throw new OutputClosedError('the reader has closed the output');
  }

  /** Resolves when the operating system has all output; never rejects. */
  async end(): Promise<void> {
    this.flush();
    if (this.#isClosed || !this.#hasWritten) return;
    await new Promise<void>((resolve) => {
      this.#ports.stdout.once('close', resolve);
      this.#ports.stdout.write('', () => resolve());
    });
  }

  #write(data: string | Uint8Array): void {
    if (this.#isClosed) return;
    this.#ports.beforePrint();
    this.#hasWritten = true;
    this.#ports.stdout.write(data);
  }

  async #drain(): Promise<void> {
    const { stdout } = this.#ports;
    const events = ['drain', 'close', 'error'];
    await new Promise<void>((resolve) => {
      const onEvent = (): void => {
        for (const event of events) stdout.off(event, onEvent);
        resolve();
      };
      for (const event of events) stdout.on(event, onEvent);
    });
  }

  #close(error: NodeJS.ErrnoException): void {
    if (error.code !== 'EPIPE') this.#failure ??= error;
    this.#isClosed = true;
    this.#gathered = '';
  }
}
