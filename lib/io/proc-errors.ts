const GONE_OR_HIDDEN: readonly unknown[] = ['ENOENT', 'ESRCH', 'EACCES', 'EPERM'];

/**
 * Returns a handler for errors below /proc/PID. It gives `fallback` if the process has ended or is
 * hidden from this user, which `isRunning` tells apart. It throws other errors, such as EMFILE,
 * because they say nothing about the process.
 */
export function ifGoneOrHidden<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (GONE_OR_HIDDEN.includes((error as NodeJS.ErrnoException).code)) return fallback;
    throw error;
  };
}
