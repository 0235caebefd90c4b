import { type Method, wrap } from '../../checkers/wrap.ts';
import type { World } from '../world.ts';

/** Calls `check` before each call of a method. An error fails the run, and not the server. */
export function checkBefore<K extends string, T extends Record<K, Method>>(
  world: World,
  object: T,
  method: K,
  check: (...args: Parameters<T[K]>) => void,
): void {
  wrap(object, method, (args, original) => {
    try {
      check(...args);
    } catch (error) {
      world.fail(error);
    }
    return original();
  });
}
