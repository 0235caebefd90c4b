import { toPlural } from '../../../lib/text/quantities.ts';
import { Originals } from '../../../subtree/transfer/originals.ts';
import { isPresent } from '../../../subtree/tree/present-nodes.ts';
import type { TreePort } from '../../../subtree/tree/tree-port.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { partialExit } from '../../command/question.ts';
import { isReserved } from '../../connect/chroot.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { lineText } from '../../output/value-text.ts';
import {
  aclHint,
  CopyCommand,
  type CopyRules,
  copyRules,
  isExplained,
  OVERWRITE_OPTION,
  WRITE_OPTIONS,
} from './copy-command.ts';
import { DESTINATION_OPTIONS, END_OPERANDS, openEnds, openSource, overlapOf } from './copy-ends.ts';

const TEXT = {
  name: 'mv',
  description:
    'Moves a znode with its descendants, data, ACLs and counters, within an ensemble or to ' +
    'another one. A move of up to 1 MB within an ensemble is atomic. The destination must not ' +
    'exist unless --overwrite is given, which also resumes an interrupted move. A subtree with ' +
    'ephemeral znodes cannot be moved.',
  operands: END_OPERANDS,
  options: {
    ...OVERWRITE_OPTION,
    ...WRITE_OPTIONS,
    ...DESTINATION_OPTIONS,
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['mv /app/old /app/new', 'rename a subtree'],
    ['mv /app/old /archive/', 'move it to /archive/old'],
    ['mv /app zk2:2181/app', 'move it to another ensemble'],
  ],
} as const satisfies Declaration;

export const mv = defineCommand(TEXT, async (args, context) => {
  const rules = copyRules({ ...args, 'skip-existing': false });
  const ends = await openEnds(args, context);
  const { source, destination } = ends;
  const [from, to] = [lineText(source.path), lineText(destination.path)];
  if (source.path === '/' || isReserved(source.path, source)) {
    throw new InvocationError(`cannot move ${from}: it cannot be deleted; use cp -r`);
  }
  if ((await overlapOf(ends)) !== null) {
    throw new CommandError(`cannot move ${from} into itself; name a destination outside of it`);
  }
  const isShared = source.client === destination.client;
  if ((await overlapOf({ source: destination, destination: source })) !== null) {
    throw new CommandError(`cannot move ${from} onto its ancestor ${to}; name another destination`);
  }
  if (rules.existing !== 'overwrite' && (await isPresent(destination.tree, destination.path))) {
    throw new CommandError(
      `cannot move ${from}: ${to} exists; end it with a slash to move below it, or add --overwrite, which also continues an interrupted move`,
    );
  }
  const nodes = await openSource(source, { isRecursive: true });
  const originals = new Originals(nodes, context.openScratch);
  const job = {
    ...destination,
    read: () => originals.read(),
    notes: () => nodes.notes(lineText, { isMove: true }),
    originals: isShared ? originals : undefined,
    lastZxid: () => source.tree.lastZxid(),
    from: source.path,
    to: destination.path,
    createsParents: args.parents,
    isMove: true,
  };
  try {
    const command = new CopyCommand(job, rules, context);
    const result = await command.run();
    if (!rules.isDryRun && !command.copy.deletesOriginals)
      await deleteOriginals(source.tree, originals, rules, context);
    await command.report('moved', result);
    return command.isPart(result) ? partialExit(args, context) : Exit.FINE;
  } finally {
    await Promise.all([originals.close(), nodes.close()]);
  }
});

async function deleteOriginals(
  tree: TreePort,
  originals: Originals,
  { maxBytes }: CopyRules,
  { progress }: Context,
): Promise<void> {
  progress.begin('deleting the source', originals.count, 'znodes');
  const onStep = (): void => progress.advance(originals.deletedCount);
  try {
    await tree.write((session) => originals.delete(session, { maxBytes, onStep }));
  } catch (error) {
    if (!isExplained(error)) throw error;
    const left = toPlural(originals.count - originals.deletedCount, 'znode');
    throw new CommandError(
      `${error.message}\nThe copy is written, and the source still has ${left}; to continue, run the command with --overwrite. What clients have deleted from the source meanwhile stays in the copy; okapi history -r shows it.${aclHint(error)}`,
    );
  }
  progress.end();
}
