import { pino } from 'pino';
import { escapeUnprintable } from '../../../lib/client-text.ts';
import { withSourceFrames } from '../../../lib/io/source-frames.ts';
import type { Log } from '../../../lib/log.ts';
import { type LogLevel, type LogLevelControl, toLogLevel } from '../../ops/admin/log-level.ts';
import { LogOutput } from './log-output.ts';
import { sinkFor } from './log-sink.ts';
import { detachLostTerminals } from './lost-terminals.ts';
import { textLogLine } from './text-log.ts';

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
