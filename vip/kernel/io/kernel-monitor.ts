import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { cpuTimeMs } from '../../../lib/cpu-time.ts';
import { unlessThrown } from '../../../lib/error-code.ts';
import { toolEnvironment } from './system-tool.ts';

/** Pause before a monitor that has ended is started again. Inspections cover this time. */
const RESTART_MS = 10_000;

/**
 * Beside the large sets of a blocklist, `nft monitor` reloads them without end and reports nothing.
 * A monitor that uses more than `maxCpuMs` in two intervals in a row is ended for `pauseMs`.
 */
const BUSY = { intervalMs: 1000, maxCpuMs: 100, pauseMs: 3_600_000 } as const;

export type MonitorOptions = {
  /** Command line for /bin/sh. */
  readonly command: string;
  /** Matches the lines to report. */
  readonly relevant: RegExp;
};

/** Rules of a fence, or the message of `nft` that it has lost events. */
export const FENCE_RULES: MonitorOptions = {
  command: 'nft monitor rules',
  relevant: /okapi-vip-|lost/,
};

export const LINKS: MonitorOptions = { command: 'ip -oneline monitor link', relevant: /./ };

/** Reports changes in the kernel at once, by one process for all listeners. */
export class KernelMonitor {
  readonly #options: MonitorOptions;
  readonly #listeners = new Set<(lines: readonly string[]) => void>();
  #child: ChildProcessWithoutNullStreams | null = null;
  #restart: NodeJS.Timeout | undefined;
  #cpuCheck: NodeJS.Timeout | undefined;
  #lines: string[] = [];

  constructor(options: MonitorOptions) {
    this.#options = options;
  }

  /** Calls `onChange` after each change. Returns the function that ends this. */
  watch(onChange: (lines: readonly string[]) => void): () => void {
    this.#listeners.add(onChange);
    if (this.#child === null) this.#start();
    return () => this.#listeners.delete(onChange);
  }

  close(): void {
    clearTimeout(this.#restart);
    clearInterval(this.#cpuCheck);
    this.#child?.stdin.end();
    this.#child = null;
  }

  #start(): void {
    clearTimeout(this.#restart);
    // The monitor does not read its input. A subshell does, and ends the monitor's process group
    // when this process ends, also after SIGKILL.
    const script =
      `trap '' HUP QUIT USR1 USR2; exec 3<&0; (read _ <&3; kill 0) >/dev/null 2>&1 & ` +
      `exec ${this.#options.command} 2>&1`;
    const child = spawn('/bin/sh', ['-c', script], { env: toolEnvironment(), detached: true });
    this.#child = child;
    const onEnd = (): void => {
      if (child === this.#child) this.#pause(RESTART_MS);
    };
    child.on('error', onEnd).on('exit', onEnd);
    if (child.pid !== undefined) this.#limitCpu(child.pid);
    // 'exit' follows.
    child.stdin.on('error', () => undefined);
    createInterface(child.stdout).on('line', (line) => {
      if (this.#options.relevant.test(line)) this.#notify(line);
    });
  }

  #pause(ms: number): void {
    this.close();
    this.#restart = setTimeout(() => this.#start(), ms);
  }

  #limitCpu(pid: number): void {
    let usedMs = 0;
    let wasBusy = false;
    this.#cpuCheck = setInterval(() => {
      const beforeMs = usedMs;
      // The process may have ended.
      usedMs = unlessThrown(() => cpuTimeMs(readFileSync(`/proc/${pid}/stat`, 'latin1')), usedMs);
      const isBusy = usedMs - beforeMs > BUSY.maxCpuMs;
      if (isBusy && wasBusy) this.#pause(BUSY.pauseMs);
      wasBusy = isBusy;
    }, BUSY.intervalMs);
  }

  /** Notifies once for all lines that have arrived together. */
  #notify(line: string): void {
    if (this.#lines.push(line) > 1) return;
    setImmediate(() => {
      const lines = this.#lines.splice(0);
      for (const listener of this.#listeners) listener(lines);
    });
  }
}
