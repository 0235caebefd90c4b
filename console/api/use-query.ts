import { useEffect, useRef, useState } from 'preact/hooks';
import { isVisible } from './caller.ts';
import { generation, hasCode } from './client.ts';

const RETRY_MS = 2000;

export type Query<T> = {
  /** The last result for the present `inputs`. It stays during reloads and a lost server. */
  readonly data: T | undefined;
  /** The last result for any inputs, to show instead of an empty place while `data` loads. */
  readonly latest: T | undefined;
  readonly error: Error | undefined;
  /** True until the present `inputs` have a result or an error. */
  readonly isLoading: boolean;
  /** Loads again. During a load, one further load follows it. */
  readonly reload: () => void;
};

type Outcome<T> = { readonly inputs: readonly unknown[]; data?: T | undefined; error?: Error };

/**
 * Runs `load` when `inputs` change, after a login or logout, and when a lost server or quorum
 * returns. With `everyMs`, it also runs at that interval while the tab is visible. Outdated loads
 * are aborted.
 */
export function useQuery<T>(
  load: (abort: AbortSignal) => Promise<T>,
  inputs: readonly unknown[],
  { everyMs }: { readonly everyMs?: number } = {},
): Query<T> {
  const [outcome, setOutcome] = useState<Outcome<T>>();
  const handle = useRef({ load, run: () => {}, reload: (): void => handle.run() }).current;
  handle.load = load;
  const isPresent = (it: Outcome<T> | undefined): it is Outcome<T> =>
    it !== undefined && inputs.every((input, index) => Object.is(input, it.inputs[index]));

  useEffect(() => {
    const controller = new AbortController();
    const abort = controller.signal;
    let isRunning = false;
    let isWanted = false;
    const run = async (): Promise<void> => {
      isWanted = true;
      if (isRunning) return;
      isRunning = true;
      while (isWanted && !abort.aborted) {
        isWanted = false;
        try {
          const data = await handle.load(abort);
          if (!abort.aborted) setOutcome({ inputs, data });
        } catch (error) {
          if (abort.aborted) return;
          // The frame says that the server is lost, and greys what is shown.
          setOutcome((last) =>
            hasCode(error, 'LOST') && isPresent(last) ? last : { inputs, error: error as Error },
          );
        }
      }
      isRunning = false;
    };
    handle.run = () => void run();
    handle.run();
    const tick = (): void => void (document.hidden || isRunning || run());
    const timer = everyMs === undefined ? undefined : setInterval(tick, everyMs);
    if (everyMs !== undefined)
      document.addEventListener('visibilitychange', tick, { signal: abort });
    return () => {
      controller.abort();
      clearInterval(timer);
    };
  }, [...inputs, generation.value, everyMs]);

  const present = isPresent(outcome) ? outcome : undefined;
  useRetry(present?.error, handle.reload);
  return {
    data: present?.data,
    latest: outcome?.data,
    error: present?.error,
    isLoading: present === undefined,
    reload: handle.reload,
  };
}

/** Calls `retry` some time after each error that passes by itself, such as the lack of a quorum. */
export function useRetry(error: unknown, retry: () => void): void {
  const isDue = hasCode(error, 'UNAVAILABLE') && isVisible.value;
  useEffect(() => {
    if (!isDue) return;
    const timer = setTimeout(retry, RETRY_MS);
    return () => clearTimeout(timer);
  }, [error, isDue]);
}
