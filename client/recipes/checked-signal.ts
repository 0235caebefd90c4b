/**
 * Signals that notice a pause of the process. After a blocked event loop or SIGSTOP, a holder's
 * code runs before the timer that would abort its signal.
 */
import { onAbort } from './waiting.ts';

/**
 * Makes `aborted`, `reason` and `throwIfAborted()` of `signal` call `check` first, until it is
 * aborted. Returns the same signal, because `fetch` and `AbortSignal.any` need a real one.
 *
 * @param check aborts the signal if that is due; it must not read the signal before that
 */
export function checkedSignal(signal: AbortSignal, check: () => void): AbortSignal {
  const isChecked = CHECKS.has(signal);
  CHECKS.set(signal, check);
  return isChecked ? signal : Object.defineProperties(signal, CHECKING);
}

/**
 * Returns a signal that aborts with the first of `sources`, and listens to them until then. Unlike
 * that of `AbortSignal.any`, it runs their checks whenever it is read.
 */
export function anySignal(sources: readonly AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  const stops: (() => void)[] = [];
  const check = (): void => {
    const source = sources.find((it) => it.aborted);
    if (source === undefined) return;
    for (const stop of stops) stop();
    controller.abort(source.reason);
  };
  for (const source of sources) stops.push(onAbort(source, check));
  check();
  return checkedSignal(controller.signal, check);
}

/** Returns whether a signal is aborted, without its check. */
export function wasAborted(signal: AbortSignal): boolean {
  return Reflect.get(Object.getPrototypeOf(signal), 'aborted', signal);
}

const CHECKS = new WeakMap<AbortSignal, () => void>();

/** All signals share these functions, and so their shape in the engine. */
const CHECKING: PropertyDescriptorMap = {
  aborted: {
    get(this: AbortSignal): boolean {
      if (!wasAborted(this)) CHECKS.get(this)?.();
      return wasAborted(this);
    },
  },
  reason: {
    get(this: AbortSignal): unknown {
      return this.aborted ? Reflect.get(Object.getPrototypeOf(this), 'reason', this) : undefined;
    },
  },
  throwIfAborted: {
    value(this: AbortSignal): void {
      if (this.aborted) throw this.reason;
    },
  },
};
