import { visiblePaintedText } from '../../../output/visible-text.ts';

/** The alternate screen, without a cursor and without wrapping; and the way back. */
const ENTER = '\u001b[?1049h\u001b[?25l\u001b[?7l';
const LEAVE = '\u001b[?7h\u001b[?25h\u001b[?1049l';
const CURSOR_HOME = '\u001b[H';
const CLEAR_LINE = '\u001b[2K';
/** q, Ctrl-C and Ctrl-D. */
const QUIT_KEYS = ['q', 'Q', '\u0003', '\u0004'];
const QUIT_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/** For a terminal whose size was never set. */
const DEFAULT_ROWS = 24;

/** The whole terminal, until `close` restores it. */
export class FullScreen {
  /** Resolves at a key or a signal that ends the command. */
  readonly quit: Promise<void>;
  readonly #render: (height: number) => readonly string[];
  #onQuit: () => void = () => {};

  /** @param render returns the lines; it is also called when the size changes */
  constructor(render: (height: number) => readonly string[]) {
    const { stdin, stdout } = process;
    this.#render = render;
    this.quit = new Promise((resolve) => {
      this.#onQuit = resolve;
    });
    for (const signal of QUIT_SIGNALS) process.on(signal, this.#onQuit);
    process.on('exit', this.close);
    stdout.on('resize', this.draw);
    if (stdin.isTTY) {
      // The error of a terminal that was closed can arrive after `close`.
      stdin.on('error', this.#onQuit).on('data', this.#onKeys).setRawMode(true).resume();
    }
    stdout.write(ENTER);
  }

  /** Draws all lines in one write, so that nothing flickers. */
  readonly draw = (): void => {
    const height = process.stdout.rows || DEFAULT_ROWS;
    const lines = this.#render(height);
    const rows = Array.from({ length: height }, (_, at) => visiblePaintedText(lines[at] ?? ''));
    process.stdout.write(CURSOR_HOME + rows.map((row) => CLEAR_LINE + row).join('\r\n'));
  };

  readonly close = (): void => {
    const { stdin, stdout } = process;
    for (const signal of QUIT_SIGNALS) process.off(signal, this.#onQuit);
    process.off('exit', this.close);
    stdout.off('resize', this.draw);
    if (stdin.isTTY) stdin.off('data', this.#onKeys).setRawMode(false).pause();
    stdout.write(LEAVE);
  };

  readonly #onKeys = (keys: Buffer | string): void => {
    if (QUIT_KEYS.some((key) => keys.includes(key))) this.#onQuit();
  };
}
