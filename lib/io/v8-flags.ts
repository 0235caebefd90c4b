import assert from 'node:assert';
import { setFlagsFromString } from 'node:v8';
import { isMainThread } from 'node:worker_threads';

const FLAGS: readonly string[] = [
  // Lets V8 put more of the functions that a request passes into one. The default, 920, ends in the
  // middle of the way, and each call that remains costs about 20 instructions.
  '--max-inlined-bytecode-size-cumulative=4000',
  // For GarbageCollector.
  '--expose-gc',
];

/**
 * Sets the flags of V8 for a command that loads data. Must be called before the first worker thread
 * starts: the flags belong to the process, and all threads read them without a lock. No other code
 * may change a flag.
 */
export function setV8Flags(): void {
  assert(isMainThread, 'only the main thread may set the flags of V8');
  for (const flag of FLAGS) setFlagsFromString(flag);
}
