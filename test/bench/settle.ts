import { execFileSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { cpuMs } from './at-size/process-facts.ts';

/** A process has settled when it needs no more CPU time than this in a second. */
const SETTLED_CPU_MS = 30;
/** Less than the timeout of the sessions, which send nothing meanwhile. */
const MAX_SETTLE_SECONDS = 20;

/**
 * Waits for the background work of servers, such as a checkpoint, and until their data is on the
 * device of `directory`. It would otherwise slow down the round of another server.
 */
export async function settle(pids: readonly number[], directory: string): Promise<void> {
  for (let second = 0; second < MAX_SETTLE_SECONDS; second++) {
    const startMs = totalCpuMs(pids);
    await delay(1000);
    if (totalCpuMs(pids) - startMs <= SETTLED_CPU_MS * pids.length) break;
  }
  execFileSync('sync', ['--file-system', directory]);
}

export function totalCpuMs(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + cpuMs(pid), 0);
}
