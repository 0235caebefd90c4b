import type { Log } from '../../../lib/log.ts';

/** Levels of the log, from the most to the fewest lines. */
export const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'] as const;

export type LogLevel = (typeof LOG_LEVELS)[number];

/** The level of a log that is being written. */
export interface LogLevelControl {
  readonly level: LogLevel;
  /**
   * Changes the level at once.
   *
   * @throws Error if there is no such level; its message names the levels
   */
  setLevel(level: string): void;
}

/**
 * Returns the level with this name, in any case.
 *
 * @throws Error if there is none; its message names the levels
 */
export function toLogLevel(name: string): LogLevel {
  const level = LOG_LEVELS.find((known) => known === name.trim().toLowerCase());
  if (level !== undefined) return level;
  throw new Error(`"${name}" is not a log level; choose one of ${LOG_LEVELS.join(', ')}`);
}

/**
 * Changes the level to debug, or back to `normal`, and logs that at any level.
 *
 * @param normal level at the start; if it is debug or trace itself, the other level is info
 */
export function toggleDebug(control: LogLevelControl, normal: LogLevel, log: Log): void {
  const isVerbose = control.level === 'debug' || control.level === 'trace';
  const quiet = normal === 'debug' || normal === 'trace' ? 'info' : normal;
  const level = isVerbose ? quiet : 'debug';
  control.setLevel('debug');
  log.info({ logLevel: level }, 'log level changed');
  control.setLevel(level);
}
