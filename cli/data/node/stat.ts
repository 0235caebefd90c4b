import { isEphemeralNode } from '../../../client/node-stat.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { aclText } from '../../output/value-text.ts';
import { shownPath } from '../../output/visible-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { readNode, type TreeNode } from './read-tree.ts';
import { statJson } from './stat-text.ts';

const TEXT = {
  name: 'stat',
  description:
    'Prints the Stat and the ACL of znodes: versions, zxids, times, owner and size. The exit ' +
    'code is 1 if a znode does not exist.',
  operands: { path: { ...PATH_OPERAND, isRepeated: true } },
  options: TREE_OPTIONS,
  examples: [['stat /app/config', 'when it was changed, and how often']],
} as const satisfies Declaration;

const MEANINGS: Readonly<Record<string, string>> = {
  version: 'changes of the data',
  cversion: 'children created and deleted',
  aversion: 'changes of the ACL',
  czxid: 'created the znode',
  mzxid: 'last changed the data',
  pzxid: 'last changed the children',
  ctime: 'created',
  mtime: 'data last changed',
  dataLength: 'bytes',
};

export const stat = defineCommand(TEXT, async (args, context) => {
  const paths = args.path.map((word) => resolvePath(word, context));
  const tree = await openTree(args, context);
  for (const [at, path] of paths.entries()) {
    // Older servers give the Stat to clients that may not read the ACL.
    const node = await readNode(tree, path, 'head').catch((error: unknown) => {
      if (!isZkError(error, ErrorCode.NOAUTH)) throw error;
      return readNode(tree, path, 'stat');
    });
    const acl = node.acl === null ? null : aclText(node.acl);
    if (args.json) context.out.json({ path, ...statJson(node.stat, context.time), acl });
    else context.out.line([...(at > 0 ? [''] : []), ...linesOf(node, acl, context)].join('\n'));
  }
  return Exit.FINE;
});

function linesOf({ path, stat }: TreeNode, acl: string | null, { style, time }: Context): string[] {
  const isTerminal = style.isTerminal === true;
  const fields = statJson(stat, isTerminal ? { ...time, format: time.formatLocal } : time);
  const owner = isEphemeralNode(stat) ? 'the session that owns it' : 'not ephemeral';
  const rows = Object.entries(fields).map(([name, value]) => {
    const meaning = name === 'ephemeralOwner' ? owner : (MEANINGS[name] ?? '');
    return [name, String(value), isTerminal ? meaning : ''];
  });
  // Path and ACL can be long, and must not widen the table.
  const line = (name: string, value: string): string =>
    `${name.padEnd('ephemeralOwner'.length)}  ${value}`;
  return [line('path', shownPath(path, style)), ...fittedTable(rows), line('acl', acl ?? '?')];
}
