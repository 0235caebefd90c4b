import { limited } from '../../../../health/activity/top-report.ts';
import { type Declaration, defineCommand } from '../../../command/command.ts';
import { type Context, openTargetPorts } from '../../../command/context.ts';
import { Exit, InvocationError } from '../../../command/exit.ts';
import { SERVER_OPTIONS } from '../../../connect/client-options.ts';
import { visiblePaintedText } from '../../../output/visible-text.ts';
import { NEEDS_ADMIN, TargetSampler } from '../target-sampler.ts';
import { TopSampler } from '../top-sampler.ts';
import { topLines } from '../top-text.ts';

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

const DEFAULT_LIMIT = 10;
const DEFAULT_SECONDS = 2;
/** The first rates of a screen, and those of a single report, take this time. */
const FIRST_SECONDS = 1;
/** Servers keep their counters for at least 50 s. */
const MAX_SECONDS = 30;

const TEXT = {
  name: 'top',
  description:
    'Shows requests per second for all members, and the busiest subtrees, users, addresses and ' +
    'sessions. A subtree with 20% of the requests, writes or bytes is shown, unless one subtree ' +
    'below it explains its load. High rates are sampled. A row includes the rows below its ' +
    'path.\n\n' +
    'On a terminal, it runs full-screen until you press q or Ctrl-C. In a pipe, or with --once ' +
    'or --json, it prints one report. The command’s own requests are excluded.\n\n' +
    `${NEEDS_ADMIN}`,
  options: {
    once: { describe: 'print one report, even on a terminal' },
    interval: {
      value: 'seconds',
      isCount: true,
      describe: `sampling interval; default ${DEFAULT_SECONDS} in full-screen mode, otherwise ${FIRST_SECONDS}`,
    },
    limit: {
      value: 'count',
      isCount: true,
      describe: `rows in each table, besides such subtrees; default ${DEFAULT_LIMIT}, or what fits the screen`,
    },
    ...SERVER_OPTIONS,
  },
  examples: [
    ['top -s zk1', 'monitor zk1’s ensemble'],
    ['top --interval 10 --json', 'sample for ten seconds'],
  ],
  endsProcess: true,
} as const satisfies Declaration;

export const top = defineCommand(TEXT, async (args, context) => {
  const { out, style, time } = context;
  const seconds = args.interval;
  if (seconds !== null && (seconds < 1 || seconds > MAX_SECONDS)) {
    throw new InvocationError(`--interval ${seconds}: expected 1 to ${MAX_SECONDS} seconds`);
  }
  const sampler = await TopSampler.start(
    new TargetSampler(await openTargetPorts(args, context)),
    time,
  );
  const isScreen = style.isTerminal === true && context.environmentVariable('TERM') !== 'dumb';
  if (isScreen && !args.once && !args.json) {
    const limit = args.limit ?? Infinity;
    return await showScreen(sampler, { seconds: seconds ?? DEFAULT_SECONDS, limit }, context);
  }
  await context.pause((seconds ?? FIRST_SECONDS) * 1000);
  await sampler.sample();
  const { view, missingLine, atMs } = sampler;
  const limit = args.limit ?? DEFAULT_LIMIT;
  if (args.json) {
    out.json({ time: time.format(atMs), ...view, ...limited(view, limit), note: missingLine });
  } else {
    const layout = { style, time: time.formatLocal(atMs), limit, height: null, missingLine };
    for (const line of topLines(view, layout)) out.line(line);
  }
  return view.members.length > 0 ? Exit.FINE : Exit.FOUND_PROBLEM;
});

async function showScreen(
  sampler: TopSampler,
  { seconds, limit }: { readonly seconds: number; readonly limit: number },
  { style, time, pause }: Context,
): Promise<Exit> {
  const screen = new FullScreen((height) => {
    const { view, missingLine, atMs } = sampler;
    return topLines(view, {
      style,
      time: time.formatLocal(atMs).slice(11),
      limit,
      height,
      missingLine,
    });
  });
  const hasQuitDuring = (step: Promise<void>): Promise<boolean> =>
    Promise.race([screen.quit.then(() => true), step.then(() => false)]);
  try {
    for (let waitSeconds = FIRST_SECONDS; ; waitSeconds = seconds) {
      screen.draw();
      if (await hasQuitDuring(pause(waitSeconds * 1000))) return Exit.FINE;
      if (await hasQuitDuring(sampler.sample())) return Exit.FINE;
    }
  } finally {
    screen.close();
  }
}

/** The whole terminal, until `close` restores it. */
class FullScreen {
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
