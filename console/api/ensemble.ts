import { computed, type Signal, signal } from '@preact/signals';
import type { ApiEnsemble } from '../../server/ops/http/api/ensemble-types.ts';
import { get, lostSinceMs } from './client.ts';

/** Time by which the next reply may be late, as when the server waits for a silent member. */
const GRACE_MS = 4000;

/** The last known state of the ensemble. The frame and the screen share it, so that both agree. */
export const ensemble: Signal<ApiEnsemble | undefined> = signal(undefined);
const expired: Signal<ApiEnsemble | undefined> = signal(undefined);

/**
 * Whether the page must give no verdict. A reply expires by itself, since a server that hangs and a
 * hidden tab cause no error.
 */
export const isOutdated = computed(
  () =>
    lostSinceMs.value !== undefined ||
    (expired.value !== undefined && expired.value === ensemble.value),
);

/** Renews {@link ensemble}, for a caller that does so every `everyMs`. Throws ApiFailure. */
export async function loadEnsemble(abort: AbortSignal, everyMs: number): Promise<ApiEnsemble> {
  const reply = await get<ApiEnsemble>('ensemble', {}, abort);
  ensemble.value = reply;
  setTimeout(() => {
    if (ensemble.peek() === reply) expired.value = reply;
  }, everyMs + GRACE_MS);
  return reply;
}
