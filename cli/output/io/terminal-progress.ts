import { performance } from 'node:perf_hooks';
import type { Progress } from '../../../storage/ports.ts';
import { progressLine } from '../progress-line.ts';
import { visibleLine } from '../visible-text.ts';

/** The used part of a terminal's stream. */
export type Terminal = {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
};

/** Interval of redraws, short enough to look continuous. */
const REDRAW_MS = 100;
const DEFAULT_COLUMNS = 80;
const CLEAR_LINE = '\r\u001b[K';

/**
 * Progress bar on the last line of a terminal, redrawn in place. Without a terminal it draws
 * nothing.
 */
export class TerminalProgress implements Progress {
  readonly #terminal: Terminal;
  readonly #isShown: boolean;
  #what: string | null = null;
  #totalBytes: number | null = null;
  #unit: string | undefined;
  #startMs = 0;
  #drawnMs = 0;
  #isDrawn = false;

  /** @param isPiped whether another program reads the output, and can print on the terminal */
  constructor(terminal: Terminal, isPiped = false) {
    this.#terminal = terminal;
    this.#isShown = terminal.isTTY === true && !isPiped;
  }

  begin(what: string, totalBytes: number | null, unit?: string): void {
    this.end();
    this.#what = visibleLine(what);
    this.#unit = unit;
    this.#totalBytes = totalBytes;
    this.#startMs = performance.now();
    this.#drawnMs = this.#startMs;
  }

  advance(doneBytes: number): void {
    if (!this.#isShown || this.#what === null) return;
    const now = performance.now();
    if (now - this.#drawnMs < REDRAW_MS) return;
    this.#drawnMs = now;
    this.#isDrawn = true;
    const line = progressLine({
      what: this.#what,
      unit: this.#unit,
      doneBytes,
      totalBytes: this.#totalBytes,
      elapsedMs: now - this.#startMs,
      columns: this.#terminal.columns || DEFAULT_COLUMNS,
    });
    this.#terminal.write(`${CLEAR_LINE}${line}`);
  }

  end(): void {
    this.clear();
    this.#what = null;
  }

  /** Clears the bar until the next redraw, so that a line can be printed. */
  clear(): void {
    if (!this.#isDrawn) return;
    this.#terminal.write(CLEAR_LINE);
    this.#isDrawn = false;
  }
}
