import type { Command } from './config/model.ts';

/** Runs the programs that a configuration names. */
export interface Programs {
  /**
   * Runs a program in a process group of its own, without input and output. `onEnd` comes once,
   * later, never from within the call.
   */
  run(command: Command, options: ProgramOptions, onEnd: (end: ProgramEnd) => void): void;
}

export type ProgramOptions = {
  /** Time after which the whole group is killed: first with SIGTERM, 2 s later with SIGKILL. */
  readonly timeoutMs: number;
  /** Ends the program as the timeout does, which can then be `Infinity`. */
  readonly signal?: AbortSignal;
  /** Further arguments. */
  readonly args?: readonly string[];
  /** Environment variables besides those of this process. */
  readonly environment?: Readonly<Record<string, string>>;
};

/** How a program has ended. */
export type ProgramEnd =
  | { readonly kind: 'exit'; readonly status: number }
  | { readonly kind: 'signal'; readonly signal: string }
  | { readonly kind: 'timeout'; readonly timeoutMs: number }
  /** The kernel refuses to execute the file: it or its interpreter is missing or forbidden. */
  | { readonly kind: 'unexecutable'; readonly reason: string }
  /** It did not start for another reason. */
  | { readonly kind: 'failed'; readonly reason: string };

export function hasSucceeded(end: ProgramEnd): boolean {
  return end.kind === 'exit' && end.status === 0;
}

/**
 * Whether a check counts as good. As in keepalived, so does a check that cannot be executed: the
 * same broken file on all machines must not leave the address without a holder.
 */
export function isGoodCheck(end: ProgramEnd): boolean {
  return hasSucceeded(end) || end.kind === 'unexecutable';
}

/** Describes how a program has ended. */
export function endText(end: ProgramEnd): string {
  switch (end.kind) {
    case 'exit':
      return `exited with status ${end.status}`;
    case 'signal':
      return `ended by ${end.signal}`;
    case 'timeout':
      return `killed after ${end.timeoutMs / 1000} s`;
    case 'unexecutable':
    case 'failed':
      return `not started: ${end.reason}`;
  }
}
