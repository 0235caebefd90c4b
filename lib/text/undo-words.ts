/** Returns the options of `okapi undo` for a moment, or for the deletes of a session after it. */
export function momentOptions(target: {
  readonly to: string;
  readonly until?: string | undefined;
  readonly deletedBy?: string;
}): string[] {
  const { to, until, deletedBy } = target;
  return [
    '--to',
    to,
    ...(until === undefined ? [] : ['--until', until]),
    ...(deletedBy === undefined ? [] : ['--deleted-by', deletedBy]),
  ];
}
