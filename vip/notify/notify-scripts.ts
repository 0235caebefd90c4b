import type { NotifyMode } from '../config/model.ts';
import { endText, hasSucceeded } from '../programs.ts';
import type { Notification } from './notification.ts';
import { type NotifyPorts, NotifyQueue } from './notify-queue.ts';

export type ScriptPorts = NotifyPorts & { readonly log: (line: string) => void };

/** The scripts of one change, which have started together. */
type Batch = { runningCount: number };

/**
 * Runs the notify scripts of one unit or server. In the mode `once`, they run as under keepalived:
 * all scripts of a change start together, without a timeout, whatever still runs. The mode `retry`
 * is that of `NotifyQueue`.
 */
export class NotifyScripts {
  readonly #ports: ScriptPorts;
  readonly #onProblems: () => void;
  readonly #queue: NotifyQueue;
  /** Null when the scripts of the last change have ended. */
  #latest: Batch | null = null;
  #onEnded: (() => void)[] = [];
  #problems: readonly string[] = [];

  /** @param onProblems called when `problems` has changed */
  constructor(ports: ScriptPorts, onProblems: () => void) {
    this.#ports = ports;
    this.#onProblems = onProblems;
    this.#queue = new NotifyQueue(ports, ({ text }, reason) =>
      ports.log(`${text} has failed: ${reason}; it runs again until it exits with 0`),
    );
  }

  /** Scripts that have failed since the last change, and will not run again. */
  get problems(): readonly string[] {
    return this.#problems;
  }

  /**
   * Notifies a change, also one without scripts.
   *
   * @param onEnded called when these scripts have ended; at once in the mode `retry`
   */
  run(notification: Notification, mode: NotifyMode, onEnded: () => void = () => {}): void {
    if (this.#problems.length > 0) this.#setProblems([]);
    // An empty notification ends the retries of the last state.
    const none = { ...notification, steps: [] };
    this.#queue.push(mode === 'retry' ? notification : none);
    this.#start(mode === 'retry' ? none : notification, onEnded);
  }

  /** Calls `onIdle` once when the scripts of the last change have ended. */
  whenIdle(onIdle: () => void): void {
    this.#queue.whenIdle(() => this.#whenEnded(onIdle));
  }

  /** Repeats nothing any more, and calls `onClosed` when the last change's scripts have ended. */
  close(onClosed: () => void): void {
    this.#queue.close(() => this.#whenEnded(onClosed));
  }

  #start({ steps, environment }: Notification, onEnded: () => void): void {
    const { programs, log } = this.#ports;
    const batch: Batch = { runningCount: steps.length };
    this.#latest = batch;
    const finish = (): void => {
      onEnded();
      if (batch !== this.#latest) return;
      this.#latest = null;
      for (const waiter of this.#onEnded.splice(0)) waiter();
    };
    for (const { command, args } of steps) {
      programs.run(command, { timeoutMs: Number.POSITIVE_INFINITY, args, environment }, (end) => {
        if (!hasSucceeded(end)) {
          const problem = `${command.text} has failed: ${endText(end)}`;
          log(problem);
          if (batch === this.#latest) this.#setProblems([...this.#problems, problem]);
        }
        batch.runningCount -= 1;
        if (batch.runningCount === 0) finish();
      });
    }
    if (steps.length === 0) finish();
  }

  #whenEnded(onEnded: () => void): void {
    if (this.#latest === null) onEnded();
    else this.#onEnded.push(onEnded);
  }

  #setProblems(problems: readonly string[]): void {
    this.#problems = problems;
    this.#onProblems();
  }
}
