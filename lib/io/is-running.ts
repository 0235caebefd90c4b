/** The highest id that `process.kill` accepts. */
const MAX_PID = 2 ** 31 - 1;

/** Whether a process of any user may have this id. Only ESRCH proves that none has. */
export function isRunning(pid: number): boolean {
  if (pid > MAX_PID) return false;
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}
