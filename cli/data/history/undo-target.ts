/** The options of `okapi undo` that say what to revert. */

import type { Target } from '../../../history/undo/checked-undo.ts';
import { REASONS } from '../../../history/undo/plan-words.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { ZOOKEEPER_PATH } from '../../../protocol/path.ts';
import { parseId } from '../../command/arguments.ts';
import type { Options, Values } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { InvocationError } from '../../command/exit.ts';
import { MOMENT_FORM } from '../../command/moment.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { hexText, pathText } from '../../output/value-text.ts';
import { momentOption } from '../history-source/history-options.ts';

export const TARGET_OPTIONS = {
  'missing-since': {
    value: 'time',
    conflicts: 'to',
    describe: `restore what existed at this time and is missing now, ${MOMENT_FORM}`,
  },
  except: {
    value: 'what',
    isRepeatable: true,
    implies: 'missing-since',
    describe: 'with --missing-since: exclude deletes by a session (0x…) or in a subtree (/…)',
  },
  fill: {
    implies: 'missing-since',
    describe: 'with --missing-since: restore the old state of znodes that were recreated empty',
  },
  to: {
    value: 'time',
    conflicts: 'row',
    describe: 'revert all changes in the subtree since this time; deletes newer znodes',
  },
  recursive: { short: 'rR', describe: 'revert the last row of history -r' },
  row: {
    value: 'zxid',
    parse: parseId,
    describe: 'revert the row with this zxid instead of the last one',
  },
  'deleted-by': {
    value: 'session',
    implies: 'to',
    describe: 'with --to: restore only what this session has deleted since',
  },
  until: {
    value: 'zxid',
    parse: parseId,
    describe:
      'with --deleted-by: the last delete to include; with --missing-since: the last create',
  },
} as const satisfies Options;

/** @throws InvocationError */
export function targetOf(
  args: Values<typeof TARGET_OPTIONS> & { readonly path: string },
  context: Context,
): Target {
  const path = resolvePath(args.path, context);
  if (isBelow(path, ZOOKEEPER_PATH)) {
    throw new InvocationError(`cannot undo ${pathText(path)}: ${REASONS.system}`);
  }
  const missingSince = momentOption(args, 'missing-since', context.time);
  const to = momentOption(args, 'to', context.time);
  const [row, last, by] = [args.row, args.until, args['deleted-by']];
  const until = last && { until: hexText(last) };
  if (missingSince !== null) {
    if (row !== null) throw new InvocationError('--missing-since excludes --row; give one');
    // Names of znodes can have commas, as those of HBase's servers do.
    const except = (args.except?.split(/,(?=\/|0x)/) ?? []).map((it) => {
      if (it.startsWith('/')) return resolvePath(it, context);
      if (it.startsWith('0x')) return hexText(parseId(it, `--except ${it}`, 'session id'));
      throw new InvocationError(
        `--except ${it}: expected a session as in 0x100a3f20000, or a whole path as in /app/queue`,
      );
    });
    return { path, missingSince, ...until, except, fill: args.fill };
  }
  if (until !== null && by === null)
    throw new InvocationError('--until needs --deleted-by or --missing-since');
  // The root is never deleted, so its own rows lack the delete of its children.
  if (to === null)
    return { path, recursive: args.recursive || path === '/', row: row && hexText(row) };
  if (by === null) return { path, to };
  return {
    path,
    to,
    ...until,
    deletedBy: hexText(parseId(by, `--deleted-by ${by}`, 'session id')),
  };
}
