/**
 * Returns a size of a test, such as its seeds or kills: `full` with `OKAPI_FULL=1`, which
 * `.ci/full` sets, and otherwise `usual`.
 */
export function usualOrFull<T>(usual: T, full: T): T {
  return process.env['OKAPI_FULL'] === '1' ? full : usual;
}
