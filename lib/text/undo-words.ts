type ToMoment = {
  readonly to: string;
  readonly until?: string | undefined;
  readonly deletedBy?: string;
};

type MissingSince = {
  readonly missingSince: string;
  readonly until?: string;
  readonly except?: readonly string[];
  readonly fill?: boolean;
};

/** Returns the options of `okapi undo` for a target that is not a row. */
export function momentOptions(target: ToMoment | MissingSince): string[] {
  const until = target.until === undefined ? [] : ['--until', target.until];
  if ('to' in target) {
    const { to, deletedBy } = target;
    return ['--to', to, ...until, ...(deletedBy === undefined ? [] : ['--deleted-by', deletedBy])];
  }
  const { missingSince, except = [], fill } = target;
  return [
    ...(fill === true ? ['--fill'] : []),
    ...except.flatMap((it) => ['--except', it]),
    ...['--missing-since', missingSince, ...until],
  ];
}

/** Why the owners of deleted ephemeral znodes need a restart. */
export const RESTART_OWNERS: string =
  'Only its client can create an ephemeral znode, and most do so only in a new session. After the undo, restart those of these clients that still run';
