import { deepEqual, throws } from 'node:assert/strict';
import { test } from 'node:test';
import type { Log } from '../../../../../lib/log.ts';
import {
  type LogLevel,
  type LogLevelControl,
  toggleDebug,
  toLogLevel,
} from '../../../../../server/ops/admin/log-level.ts';

/** A log that notes its levels, and the level of each line about a change. */
class NotedLevels implements LogLevelControl {
  level: LogLevel;
  readonly lines: string[] = [];
  readonly log: Log = {
    debug: () => {},
    info: (fields) =>
      void this.lines.push(`${this.level}: ${(fields as { logLevel: string }).logLevel}`),
    warn: () => {},
    error: () => {},
  };

  constructor(level: LogLevel) {
    this.level = level;
  }

  setLevel(level: string): void {
    this.level = toLogLevel(level);
  }
}

test('toLogLevel accepts names in any case, and names the levels when there is no such one', () => {
  deepEqual([' Debug', 'WARN\n'].map(toLogLevel), ['debug', 'warn']);
  throws(() => toLogLevel('verbose'), /"verbose" is not a log level; choose one of trace, debug,/);
});

test('toggleDebug switches to debug and back, and logs both when the normal level is silent', () => {
  for (const [normal, other] of [
    ['info', 'debug'],
    ['silent', 'debug'],
    ['debug', 'info'],
    ['trace', 'info'],
  ] as const) {
    const levels = new NotedLevels(normal);
    const seen: LogLevel[] = [];
    for (let count = 0; count < 2; count += 1) {
      toggleDebug(levels, normal, levels.log);
      seen.push(levels.level);
    }
    deepEqual(seen, [other, normal === 'trace' ? 'debug' : normal]);
    deepEqual(
      levels.lines,
      seen.map((level) => `debug: ${level}`),
    );
  }
});
