/**
 * Returns the URL of the entry module of a thread or a process, which has the suffix `.ts` if the
 * caller runs from source.
 *
 * @param name path relative to the caller, without a suffix
 * @param caller `import.meta.url`
 */
export function siblingModule(name: string, caller: string): URL {
  return new URL(`${name}${caller.endsWith('.ts') ? '.ts' : '.js'}`, caller);
}
