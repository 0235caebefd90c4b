const EXAMPLES: object[] = [];

/**
 * Keeps an object in memory, as an example of those that exist for a short time only.
 *
 * V8 describes the layout of objects in a hidden class. If a major garbage collection finds no
 * object of a hidden class, V8 removes it, and all compiled code that relies on it. This happens in
 * each moment without requests, and the next requests are slow until the code is compiled again.
 * With an example, the code stays. `test/bench/cost/kept-code.test.ts` finds classes that need one.
 */
export function keepExample(example: object): void {
  EXAMPLES.push(example);
}
