import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { pino } from 'pino';
import { escapeUnprintable } from '../../../lib/client-text.ts';
import { withSourceFrames } from '../../../lib/io/source-frames.ts';
import type { Log } from '../../../lib/log.ts';
import { type LogLevel, type LogLevelControl, toLogLevel } from '../../ops/admin/log-level.ts';
import { LogOutput } from './log-output.ts';
import { sinkFor } from './log-sink.ts';

/** Fields that a text line shows in its own columns. */
const OWN_FIELDS: ReadonlySet<string> = new Set(['time', 'level', 'msg']);

const STANDARD_OUTPUT = 1;

export type LogFormat = 'json' | 'text';

/** The server's log, its level, and its output. */
export type ServerLog = LogLevelControl & {
  readonly log: Log;
  /** Log of the logger `audit`, which does not depend on the level. */
  readonly audit: Log;
  readonly output: LogOutput;
  readonly format: LogFormat;
};

/**
 * Opens the server's log: one JSON line for each event, on standard output. Lines that cannot be
 * written are dropped. When the process exits, it writes as many of the last lines as the system
 * accepts at once.
 *
 * @param level level at the start
 * @param format `text` is for people at a terminal
 */
export function openLog(level: LogLevel, format: LogFormat = 'json'): ServerLog {
  const output: LogOutput = new LogOutput({
    sink: sinkFor(STANDARD_OUTPUT, (line) => output.write(line)),
    afterTurn: (run) => void setImmediate(run),
    setTimer: (delayMs, fire) => void setTimeout(fire, delayMs).unref(),
    onResumed: (lines) =>
      log.warn({ lines }, 'dropped log lines, because standard output did not accept them'),
  });
  const toLine = format === 'json' ? jsonLogLine : textLogLine;
  const log = pino(
    {
      level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      serializers: { error: (it) => (typeof it === 'string' ? withSourceFrames(it) : it) },
      formatters: { level: (label) => ({ level: label }) },
    },
    { write: (line) => output.write(toLine(line)) },
  );
  process.on('exit', () => output.flushNow());
  detachLostTerminals();
  return {
    log,
    audit: log.child({ logger: 'audit' }, { level: 'info' }),
    output,
    format,
    get level() {
      return toLogLevel(log.level);
    },
    setLevel: (name) => {
      log.level = toLogLevel(name);
    },
  };
}

/** JSON escapes only C0 controls. Most lines are ASCII, and are passed on without a copy. */
function jsonLogLine(json: string): string {
  return /[\u007f-\uffff]/.test(json) ? `${escapeUnprintable(json.trimEnd())}\n` : json;
}

/**
 * Lets the process exit normally if the terminal from which it was started has been closed. Node.js
 * (20.20, `ResetStdio`) aborts if it cannot restore the settings of a terminal, but skips
 * descriptors that are closed.
 */
function detachLostTerminals(): void {
  const terminals = [0, 1, 2].filter((fd) => isatty(fd));
  process.on('exit', () => {
    for (const fd of terminals) if (!isatty(fd)) closeSync(fd);
  });
}

/**
 * Converts a JSON log line to text for people: `06:18:46 warn  message  field=value`. Values with
 * spaces or control characters are quoted, so that text of clients cannot change the terminal.
 * Lists and objects are shown as JSON.
 */
export function textLogLine(json: string): string {
  const { time, level, msg, ...fields } = JSON.parse(json) as Record<string, unknown>;
  const clock = String(time).slice(11, 19);
  const facts = Object.entries(fields)
    .filter(([name]) => !OWN_FIELDS.has(name))
    .map(([name, value]) => `${escapeUnprintable(name)}=${valueText(value)}`);
  // The message of an audit line has tabs between its fields.
  const message = String(msg).replace(/[^\t]+/g, escapeUnprintable);
  return `${[`${clock} ${String(level).padEnd(5)} ${message}`, ...facts].join('  ')}\n`;
}

function valueText(value: unknown): string {
  if (typeof value !== 'string') return escapeUnprintable(JSON.stringify(value));
  const isPlain = /^[\x21-\x7e\u00a1-\uffff]+$/u.test(value) && !/^'|["\s]/.test(value);
  if (isPlain && escapeUnprintable(value) === value) return value;
  const quoted = escapeUnprintable(JSON.stringify(value));
  // Single quotes keep JSON readable. They are used only if nothing else needs an escape.
  const hasOnlyQuotes = value.includes('"') && quoted === `"${value.replaceAll('"', '\\"')}"`;
  return hasOnlyQuotes && !value.includes("'") ? `'${value}'` : quoted;
}
