import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { type CommandShell, runLine } from './command-shell.ts';
import type { FenceCommands } from './fence-commands.ts';
import { refusalIn, refusalText } from './fence-refusal.ts';
import type { OnOutcome, ProbedFence } from './kernel-health.ts';

/** Calls `onChange` when rules of a fence may have changed. Returns the function that ends this. */
export type WatchRules = (onChange: () => void) => () => void;

export type FencePorts = {
  readonly clock: MonotonicClock;
  readonly nft: CommandShell;
  readonly watchRules: WatchRules;
};

export type FenceListener = {
  /** Called after the fence was installed again because another program had changed it. */
  onRepaired(): void;
  /** Called when the rules could not be installed. */
  onRefused(): void;
};

/** Interval of the inspections. They find what `watchRules` misses, such as a changed set. */
export const INSPECTION_INTERVAL_MS = 2000;

/** Allowance for the ticks of the kernel's timers when the timeout of an element is judged. */
const TOLERANCE_MS = 30;

/**
 * The packet filter of the kernel, through `nft -i`. From `prepare` to `stop`, it compares the
 * kernel's tables with what it has ordered, and repairs them.
 */
export class KernelFence implements ProbedFence {
  readonly #commands: FenceCommands;
  readonly #ports: FencePorts;
  readonly #listener: FenceListener;
  #hasEgress = false;
  /** Whether the hooks of the interfaces must be installed again before the next lease. */
  #isIdle = false;
  /** Why the last installation has failed; null if it has succeeded. */
  #refusal: string | null = null;
  #failure = '';
  /**
   * Bounds of the time at which the fence closes, by the orders that have a result. An earlier
   * agent may have opened it.
   */
  #closes = { earliestMs: Number.NEGATIVE_INFINITY, latestMs: Number.POSITIVE_INFINITY };
  /** Null before `prepare` and after `stop`. */
  #watch: { readonly end: () => void; timer: Timer } | null = null;
  #inspection: 'none' | 'running' | 'running, and due again' = 'none';

  constructor(commands: FenceCommands, ports: FencePorts, listener: FenceListener) {
    this.#commands = commands;
    this.#ports = ports;
    this.#listener = listener;
  }

  get failure(): string {
    return this.#failure;
  }

  prepare(onDone: (isOpen: boolean) => void): void {
    const { nft, watchRules } = this.#ports;
    this.#watch = { end: watchRules(() => this.#inspect()), timer: this.#scheduleInspection() };
    this.#install('keep');
    nft.run(this.#commands.list(), (reply) =>
      onDone(reply !== null && this.#commands.isOpen(reply)),
    );
  }

  probe(onDone: OnOutcome): void {
    const attempt = (onFailed: () => void): void =>
      this.#order(this.#commands.probe(), 'install', (isDone) =>
        isDone ? onDone(null) : onFailed(),
      );
    // A failed order installs the tables again, so only the second failure is a fault.
    attempt(() => attempt(() => onDone(this.#failure)));
  }

  permit(permit: number, onDone: (isDone: boolean) => void): void {
    // The hook of an interface is gone if that was removed in the meantime.
    if (this.#isIdle) this.#installEgress('keep');
    this.#isIdle = false;
    this.#order(this.#commands.permit(permit), 'install', onDone);
  }

  refresh(permit: number, timeoutMs: number, onDone: (isDone: boolean) => void): void {
    const { clock } = this.#ports;
    const earliestMs = clock.monotonicMs() + timeoutMs;
    const line = this.#commands.refresh(permit, timeoutMs, this.#hasEgress);
    // On a busy machine, the permit has usually expired. An installation would delay the next one.
    this.#order(line, 'inspect', (isDone) => {
      const latestMs = clock.monotonicMs() + timeoutMs;
      // A refresh without a reply may have been executed.
      if (isDone) this.#closes = { earliestMs, latestMs };
      else this.#closes.latestMs = Math.max(this.#closes.latestMs, latestMs);
      onDone(isDone);
    });
  }

  silence(onDone: (isDone: boolean) => void): void {
    this.#isIdle = true;
    this.#order(this.#commands.silence(this.#hasEgress), 'install', (isDone) => {
      if (isDone) this.#setClosed();
      onDone(isDone);
    });
  }

  /** Reports the hardware addresses of other machines that have recently claimed an address. */
  findRivals(onDone: (rivals: readonly string[]) => void): void {
    const line = this.#commands.listRivals();
    if (line === null) return;
    this.#ports.nft.run(line, (reply) =>
      onDone(reply === null ? [] : this.#commands.rivals(reply)),
    );
  }

  /** Stops looking after the tables, which stay. */
  stop(): void {
    this.#watch?.end();
    this.#watch?.timer.cancel();
    this.#watch = null;
  }

  /** Removes the filter. The addresses must not be on the interfaces any more. */
  remove(onDone: () => void): void {
    this.stop();
    void Promise.all(this.#commands.remove().map((line) => runLine(this.#ports.nft, line))).then(
      onDone,
    );
  }

  #scheduleInspection(): Timer {
    return this.#ports.clock.setTimer(INSPECTION_INTERVAL_MS, () => {
      if (this.#watch !== null) this.#watch.timer = this.#scheduleInspection();
      this.#inspect();
    });
  }

  #inspect(): void {
    // After a refusal, the probes try to install the rules.
    if (this.#watch === null || this.#refusal !== null) return;
    if (this.#inspection !== 'none') {
      this.#inspection = 'running, and due again';
      return;
    }
    this.#inspection = 'running';
    const { clock, nft } = this.#ports;
    const askedMs = clock.monotonicMs();
    const tables = this.#commands.tables(this.#hasEgress);
    let isIntact = true;
    let hasReplied = true;
    for (const table of tables) {
      nft.run(`list table ${table}`, (reply) => {
        if (reply === null) hasReplied = false;
        else isIntact &&= this.#isIntact(table, reply, askedMs);
        if (table !== tables.at(-1)) return;
        const isDue = this.#inspection !== 'running';
        this.#inspection = 'none';
        if (this.#watch === null) return;
        // The elements may be those of a saved ruleset, so they go. A holder refreshes at once.
        if (!isIntact) this.#install('close');
        else if (!hasReplied) this.#install('keep');
        if (isDue) this.#inspect();
      });
    }
  }

  #isIntact(table: string, listing: string, askedMs: number): boolean {
    const found = this.#commands.inspect(table, listing);
    if (found === null) return false;
    const { earliestMs, latestMs } = this.#closes;
    if (found.openMs > 0 && askedMs + found.openMs > latestMs + TOLERANCE_MS) return false;
    return found.isOpen || this.#ports.clock.monotonicMs() > earliestMs - TOLERANCE_MS;
  }

  /** @param elements whether addresses that pass at the moment go on to */
  #install(elements: 'keep' | 'close'): void {
    this.#ports.nft.run(this.#commands.install(elements), (reply) => {
      const refusal = refusalIn(reply);
      this.#refusal = refusal === null ? null : refusalText(refusal);
      if (this.#watch === null) return;
      if (refusal !== null) this.#listener.onRefused();
      else if (elements === 'close') {
        this.#setClosed();
        this.#listener.onRepaired();
      }
    });
    this.#installEgress(elements);
  }

  #installEgress(elements: 'keep' | 'close'): void {
    const { nft } = this.#ports;
    const egress = this.#commands.installEgress(elements);
    if (egress === null) return;
    nft.run(egress, (reply) => {
      // The table may exist or not.
      if (reply === null) this.#isIdle = true;
      else this.#hasEgress = refusalIn(reply) === null;
      // A leftover table would drop the packets, because no agent opens it.
      if (reply !== null && !this.#hasEgress) nft.run(this.#commands.removeEgress(), () => {});
    });
  }

  #setClosed(): void {
    this.#closes = { earliestMs: Number.NEGATIVE_INFINITY, latestMs: Number.NEGATIVE_INFINITY };
  }

  /** @param repair what follows a failure */
  #order(line: string, repair: 'install' | 'inspect', onDone: (isDone: boolean) => void): void {
    this.#ports.nft.run(line, (reply) => {
      // Without the rules, the sets decide nothing.
      const failure = this.#refusal ?? orderFailure(reply);
      if (failure !== null) {
        this.#failure = failure;
        // Another program may have deleted the tables: `nft flush ruleset` deletes all.
        if (repair === 'inspect' && this.#refusal === null) this.#inspect();
        else if (this.#watch !== null) this.#install('keep');
      }
      onDone(failure === null);
    });
  }
}

function orderFailure(reply: string | null): string | null {
  const refusal = refusalIn(reply);
  if (refusal?.kind !== 'rules') return refusal === null ? null : refusalText(refusal);
  return (
    `nft refuses an order to the fence: ${/Error: (.*)/.exec(reply ?? '')?.[1]}; check whether ` +
    'this machine is overloaded, or another program keeps deleting the tables okapi-vip-*'
  );
}
