import { pauseBetweenProbes } from './probe-pause.ts';

/** Only turns a hang into a message. */
const PATIENCE_MS = 60_000;

/**
 * Repeats a check in real time until it succeeds. Use it for a state that has no event.
 *
 * @param why the message after `limitMs`, or what was expected; default: the source of the check
 */
export async function until(
  isSo: () => boolean | Promise<boolean>,
  why: string | (() => string) = String(isSo),
  limitMs: number = PATIENCE_MS,
): Promise<void> {
  const startMs = performance.now();
  while (!(await isSo())) {
    if (performance.now() - startMs > limitMs) {
      throw new Error(typeof why === 'string' ? `expected within ${limitMs} ms: ${why}` : why());
    }
    await pauseBetweenProbes(startMs);
  }
}
