import { spawn } from 'node:child_process';
import { performance } from 'node:perf_hooks';
import type { Log } from '../../lib/log.ts';
import type { ServerState } from '../server-state.ts';
import { serviceNotice } from '../service-notice.ts';

/** Time after which a member that finds no leader is reported as ready. */
const PATIENCE_MS = 30_000;
/** Interval of messages until the server is ready. */
const REPEAT_MS = 5000;
/** Limit for the program that sends a message. */
const SEND_TIMEOUT_MS = 20_000;

export type ServiceNotifierOptions = {
  readonly log: Log;
  /** Default `systemd-notify`. */
  readonly program?: string;
  readonly patienceMs?: number;
};

/**
 * Tells systemd the state of the server. Node.js has no datagram sockets of the file system, so the
 * program `systemd-notify` sends the messages. The server never waits for it. The unit needs
 * `NotifyAccess=all`, because this is not its main process.
 */
export class ServiceNotifier {
  readonly #log: Log;
  readonly #program: string;
  readonly #patienceMs: number;
  readonly #repetition: NodeJS.Timeout;
  #state: ServerState | null = null;
  /** Time at which the data was loaded. */
  #loadedAtMs: number | null = null;
  #isReady = false;
  /** Variables of the next message. */
  #unsent: Map<string, string> = new Map();
  #isSending = false;
  #hasFailed = false;

  constructor({
    log,
    program = 'systemd-notify',
    patienceMs = PATIENCE_MS,
  }: ServiceNotifierOptions) {
    this.#log = log;
    this.#program = program;
    this.#patienceMs = patienceMs;
    this.#repetition = setInterval(() => this.#tell(), Math.min(REPEAT_MS, patienceMs)).unref();
  }

  report(state: ServerState): void {
    const last = this.#state;
    this.#state = state;
    if (state.kind !== 'loading') this.#loadedAtMs ??= performance.now();
    // Progress waits for the next repetition.
    if (state.kind !== 'loading' || last?.kind !== 'loading') this.#tell();
  }

  #tell(): void {
    if (this.#state === null) return;
    const waitedMs = this.#loadedAtMs === null ? 0 : performance.now() - this.#loadedAtMs;
    const notice = serviceNotice(this.#state, {
      isReady: this.#isReady,
      isPatienceOver: waitedMs >= this.#patienceMs,
    });
    for (const [name, value] of notice) this.#unsent.set(name, value);
    if (notice.has('READY') || notice.has('STOPPING')) {
      this.#isReady = true;
      clearInterval(this.#repetition);
    }
    this.#send();
  }

  /** Sends one message at a time, so that none overtakes another. */
  #send(): void {
    if (this.#isSending || this.#unsent.size === 0 || this.#hasFailed) return;
    this.#isSending = true;
    const variables = [...this.#unsent].map(([name, value]) => `${name}=${value}`);
    this.#unsent = new Map();
    const child = spawn(this.#program, variables, { stdio: 'ignore', timeout: SEND_TIMEOUT_MS });
    child.unref();
    child.on('error', (error) => this.#fail(error.message));
    child.on('exit', (code, signal) => {
      this.#isSending = false;
      // When systemd stops a service, it signals all of its processes.
      if (code === 0 || (signal === 'SIGTERM' && !child.killed)) this.#send();
      else this.#fail(`${this.#program} ended with ${signal ?? `exit code ${code}`}`);
    });
  }

  #fail(reason: string): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#log.warn(
      { reason },
      'cannot tell systemd the state of the server; install systemd-notify, or set Type=exec in the unit',
    );
  }
}
