import os from 'node:os';
import { performance } from 'node:perf_hooks';

/** The clocks of a machine, in ms. */
export type MachineClocks = {
  /** Precise, but on Linux it stands still while the machine is suspended. */
  monotonicMs(): number;
  /** Continues during a suspend, but can be set. */
  wallMs(): number;
  /** Continues during a suspend, but is coarse and slow to read. NaN if it cannot be read. */
  uptimeMs(): number;
};

/** A difference between two clocks that rounding does not explain. */
const JUMP_MS = 50;

const MACHINE_CLOCKS: MachineClocks = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  uptimeMs: () => {
    try {
      return os.uptime() * 1000;
    } catch {
      return Number.NaN;
    }
  },
};

/**
 * Returns a monotonic clock that includes the time for which the machine was suspended. A jump of
 * the wall clock is the hint, and the uptime is the measure, so setting the date has no effect.
 */
export function elapsedTime(clocks: MachineClocks = MACHINE_CLOCKS): () => number {
  const startMs = clocks.monotonicMs();
  const uptimeLeadMs = clocks.uptimeMs() - startMs;
  let wallLeadMs = clocks.wallMs() - startMs;
  let suspendedMs = 0;
  return () => {
    const nowMs = clocks.monotonicMs();
    const jumpMs = clocks.wallMs() - nowMs - wallLeadMs;
    if (Math.abs(jumpMs) > JUMP_MS) {
      wallLeadMs += jumpMs;
      const totalMs = clocks.uptimeMs() - clocks.monotonicMs() - uptimeLeadMs;
      suspendedMs = Math.max(suspendedMs, Number.isNaN(totalMs) ? suspendedMs + jumpMs : totalMs);
    }
    return nowMs + suspendedMs;
  };
}
