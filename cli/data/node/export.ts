import { LOCKED_OUT } from '../../../lib/text/acl-remedy.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import {
  isKeepersOwn,
  KEEPER_LEFT_OUT,
  toSourceNode,
  UNKNOWN_KINDS,
} from '../../../znodes/transfer/copy-source.ts';
import { ExportWriter } from '../../../znodes/transfer/export-writer.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { walkEntries } from './read-tree.ts';
import { SUBTREE_OPERAND, subtreePath } from './subtree-arguments.ts';
import { TreeVisit } from './visit-tree.ts';

export const exportTree: Command = {
  text: {
    name: 'export',
    description:
      'Prints a subtree with its data, ACLs and counters as JSON Lines, for okapi import. The ' +
      'first line contains the format version, and the last the znode count. Ephemeral, ' +
      'container and TTL znodes are marked; with Apache ZooKeeper, the last two are detected ' +
      'only with --from.\n\n' +
      'An export is not a consistent snapshot: clients can change the subtree while it is read. ' +
      'Use okapi backup for a consistent copy. Exporting the digest hashes in an ACL requires ' +
      'the ADMIN permission on the znode.',
    operands: [SUBTREE_OPERAND],
    options: TREE_OPTIONS,
    examples: [['export /app > app.jsonl', 'save a subtree']],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const { out } = context;
  const path = subtreePath(args.optionalOperand(0), context);
  const tree = await openTree(args, context);
  const visit = new TreeVisit(context);
  const writer = new ExportWriter();
  await visit.each(walkEntries(tree, { path, parts: 'all' }), (entry) => {
    if (entry.kind === 'denied') return;
    if (writer.count === 0) out.line(writer.header(path));
    const { data, acl, stat, lifetime, isOfKeeper } = entry;
    const node = toSourceNode(entry.path, { data, acl: acl!, stat, lifetime, isOfKeeper });
    if (entry.depth > 0 && isKeepersOwn(entry.path, stat)) out.error(KEEPER_LEFT_OUT);
    else out.line(writer.node(node));
  });
  out.line(writer.end(visit.deniedCount));
  // A scheduled export stays quiet. The file notes it, and its import says it.
  if (!writer.hasKinds && context.canAsk()) out.error(UNKNOWN_KINDS);
  const { maskedCount } = writer;
  const exit = visit.end();
  if (maskedCount === 0) return exit;
  out.error(
    `the result is partial: the ACLs of ${toPlural(maskedCount, 'znode')} lack the hashes of ` +
      `digests; log in with --auth as a user who may administer them; ${LOCKED_OUT}`,
  );
  return Exit.FOUND_PROBLEM;
}
