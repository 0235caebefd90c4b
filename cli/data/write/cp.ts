import { type Declaration, defineCommand } from '../../command/command.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { partialExit } from '../../command/question.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { lineText } from '../../output/value-text.ts';
import { COPY_OPTIONS, CopyCommand, copyRules } from './copy-command.ts';
import { DESTINATION_OPTIONS, END_OPERANDS, openEnds, openSource, overlapOf } from './copy-ends.ts';

const TEXT = {
  name: 'cp',
  description:
    'Copies a znode or subtree with its data, ACLs and counters, within an ensemble or to ' +
    'another one. It writes nothing if a destination znode differs, the source cannot be read ' +
    'completely, or counters cannot be preserved. It skips ephemeral znodes. An interrupted copy ' +
    'can be run again.',
  operands: END_OPERANDS,
  options: {
    recursive: { short: 'rR', describe: 'also copy descendants' },
    ...COPY_OPTIONS,
    ...DESTINATION_OPTIONS,
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['cp /app/config /app/config.old', 'one znode'],
    ['cp -r /app zk2:2181/app', 'a subtree to another ensemble'],
    ['cp -r /app zk2:2181/app --to-auth digest:eve', 'with different credentials there'],
  ],
} as const satisfies Declaration;

export const cp = defineCommand(TEXT, async (args, context) => {
  const rules = copyRules(args);
  const isRecursive = args.recursive;
  const ends = await openEnds(args, context);
  const { source, destination } = ends;
  const overlap = await overlapOf(ends);
  // An ensemble that was restored from a backup of the source looks like the source.
  const isSame = overlap === 'same' && source.client === destination.client;
  if (isSame || (overlap === 'inside' && isRecursive)) {
    throw new CommandError(
      `cannot copy ${lineText(source.path)} into itself; name a destination outside of it`,
    );
  }
  if (!isRecursive && ((await source.client.exists(source.path))?.numChildren ?? 0) > 0) {
    context.out.error(`skipping the children of ${lineText(source.path)}; -r copies them`);
  }
  const nodes = await openSource(source, { isRecursive });
  const job = {
    ...destination,
    read: () => nodes.read(),
    notes: () => nodes.notes(lineText, { isMove: false }),
    lastZxid: () => source.tree.lastZxid(),
    from: source.path,
    to: destination.path,
    createsParents: args.parents,
    isMove: false,
  };
  const command = new CopyCommand(job, rules, context);
  const result = await command.run().finally(() => nodes.close());
  await command.report('copied', result);
  return command.isPart(result) ? partialExit(args, context) : Exit.FINE;
});
