import { LOCKED_OUT } from '../../../lib/text/acl-remedy.ts';
import { maskedExportText } from '../../../lib/text/masked-export.ts';
import {
  isKeepersOwn,
  KEEPER_LEFT_OUT,
  toSourceNode,
  UNKNOWN_KINDS,
} from '../../../subtree/transfer/copy-source.ts';
import { ExportWriter } from '../../../subtree/transfer/export-writer.ts';
import { openSubtree, walkedNote } from '../../../subtree/tree/open-subtree.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { PARTIAL_OPTION, partialExit } from '../../command/question.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { entriesOf, requestOn, type WalkEntry, walkEntries } from './read-tree.ts';
import { SUBTREE_OPERAND, subtreePath } from './subtree-arguments.ts';
import { TreeVisit } from './visit-tree.ts';

const TEXT = {
  name: 'export',
  description:
    'Prints a subtree with its data, ACLs and counters as JSON Lines, for okapi import. It warns ' +
    'if it cannot read the subtree at one point in time. Exporting the digest hashes in an ACL ' +
    'requires the ADMIN permission. With Apache ZooKeeper, container and TTL znodes are detected ' +
    'only with --from.',
  operands: { path: SUBTREE_OPERAND },
  options: { ...PARTIAL_OPTION, ...TREE_OPTIONS },
  examples: [['export /app > app.jsonl', 'save a subtree']],
} as const satisfies Declaration;

export const exportTree = defineCommand(TEXT, async (args, context) => {
  const { out } = context;
  const path = subtreePath(args.path, context);
  const tree = await openTree(args, context);
  const visit = new TreeVisit(context);
  const writer = new ExportWriter();
  // The history has one state in any case.
  const subtree = tree instanceof ClientTree ? await openSubtree(requestOn(tree), path) : null;
  const whyWalked = subtree?.whyWalked ?? null;
  const entries =
    subtree === null
      ? walkEntries(tree, { path, parts: 'all' })
      : entriesOf(subtree.batches(), path);
  const print = (entry: WalkEntry): void => {
    if (entry.kind === 'denied') return;
    if (writer.count === 0) out.line(writer.header(path));
    const { data, acl, stat, lifetime, isOfKeeper } = entry;
    const node = toSourceNode(entry.path, { data, acl: acl!, stat, lifetime, isOfKeeper });
    if (entry.depth > 0 && isKeepersOwn(entry.path, stat)) out.error(KEEPER_LEFT_OUT);
    else out.line(writer.node(node));
  };
  await visit.each(entries, print).finally(() => subtree?.close());
  out.line(writer.end(visit.deniedCount, { isWalked: whyWalked !== null }));
  if (whyWalked !== null) out.error(walkedNote(whyWalked));
  // The file notes this, and its import says it.
  if (!writer.hasKinds && context.canAsk()) out.error(UNKNOWN_KINDS);
  const { maskedCount } = writer;
  const isWhole = visit.end() === Exit.FINE && maskedCount === 0;
  if (maskedCount > 0) {
    out.error(
      `the result is partial: ${maskedExportText(maskedCount)}; log in with --auth as a ` +
        `user who may administer them; ${LOCKED_OUT}`,
    );
  }
  return isWhole ? Exit.FINE : partialExit(args, context);
});
