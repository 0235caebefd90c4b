/** The servers run in real time, so the fake timers of a test runner must not reach the client. */
import timers from 'node:timers';

// Some runners replace these in the module, too.
export const setTimeout: typeof timers.setTimeout = timers.setTimeout;
export const clearTimeout: typeof timers.clearTimeout = timers.clearTimeout;
export const setImmediate: typeof timers.setImmediate = timers.setImmediate;
