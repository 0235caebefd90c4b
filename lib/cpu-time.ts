/** Length of a clock tick in /proc, the same on all architectures that Node.js supports. */
export const TICK_MS = 10;
const USER_TIME_FIELD = 14;
const SYSTEM_TIME_FIELD = 15;
const START_TIME_FIELD = 22;

/** Returns the CPU time of a process in ms, from its `/proc/<pid>/stat`. */
export function cpuTimeMs(stat: string): number {
  return msOf(stat, USER_TIME_FIELD) + msOf(stat, SYSTEM_TIME_FIELD);
}

/** Returns when a process was started, in ms after the boot, from the same file. */
export function startMs(stat: string): number {
  return msOf(stat, START_TIME_FIELD);
}

function msOf(stat: string, field: number): number {
  // The second field is the name of the program, in which spaces and parentheses can occur.
  return Number(stat.slice(stat.lastIndexOf(') ') + 2).split(' ')[field - 3]) * TICK_MS;
}
