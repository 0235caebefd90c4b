import type { NodeStat } from '../../client/node-stat.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError } from '../../client/zk-error.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import type { SourceNode } from '../../znodes/transfer/export-reader.ts';
import { isPresent } from '../../znodes/tree/present-nodes.ts';
import { IN_FLIGHT } from '../../znodes/write/multis.ts';
import type { NodeChange } from '../../znodes/write/node-change.ts';
import { changeBytes } from '../../znodes/write/node-change.ts';
import { writeNodes } from '../../znodes/write/node-writer.ts';
import type { Arguments } from '../command/arguments.ts';
import type { Command } from '../command/command.ts';
import type { Context } from '../command/context.ts';
import { CommandError, Exit, InvocationError } from '../command/exit.ts';
import { ClientTree } from '../node/client-tree.ts';
import { CLIENT_OPTIONS } from '../node/node-arguments.ts';
import { toPlural } from '../tool/text-table.ts';
import { lineText } from '../tool/value-text.ts';
import {
  DESTINATION_OPTIONS,
  END_OPERANDS,
  openEnds,
  overlapOf,
  readSource,
  statOf,
} from './copy-ends.ts';
import { isReserved } from './subtree.ts';
import {
  type CopyRules,
  copyRules,
  DRY_RUN_OPTION,
  MAX_BYTES_OPTION,
  NEW_ACL_OPTION,
  OVERWRITE_OPTION,
  TreeCopy,
} from './tree-copy.ts';

export const mv: Command = {
  text: {
    name: 'mv',
    description:
      'Moves a znode with its descendants, data and ACLs, also to another ensemble. Within one ' +
      'ensemble, a subtree of up to 1 MB moves in one multi. Otherwise mv copies all znodes first, ' +
      'and deletes none that has changed since.\n\n' +
      'The destination must not exist, unless --overwrite is given, which also continues an ' +
      'interrupted move. A subtree with ephemeral znodes is not moved. Versions start at 0 again. ' +
      'Containers and znodes with a TTL become persistent: a client cannot recognize them. A ' +
      'destination on another ensemble gets the login only with --same-login.',
    operands: END_OPERANDS,
    options: [
      OVERWRITE_OPTION,
      NEW_ACL_OPTION,
      DRY_RUN_OPTION,
      MAX_BYTES_OPTION,
      ...DESTINATION_OPTIONS,
      ...CLIENT_OPTIONS,
    ],
    examples: [
      ['mv /app/old /app/new', 'rename a subtree'],
      ['mv /app/old /archive/', 'move it to /archive/old'],
      ['mv /app zk2:2181/app', 'move it to another ensemble'],
    ],
  },
  run,
};

type Original = { readonly path: string; readonly stat: NodeStat };

async function run(args: Arguments, context: Context): Promise<Exit> {
  const rules = copyRules(args);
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
  if (
    rules.existing !== 'overwrite' &&
    (await isPresent(ClientTree.of(destination.client), destination.path))
  ) {
    throw new CommandError(
      `cannot move ${from}: ${to} exists; end it with a slash to move below it, or add --overwrite`,
    );
  }
  // The znodes of the last pass, children first.
  let originals: Original[] = [];
  async function* read(): AsyncGenerator<SourceNode> {
    originals = [];
    for await (const node of readSource(source, { isRecursive: true })) {
      originals.push({ path: node.path, stat: node.stat });
      yield node;
    }
    originals.reverse();
  }
  const job = {
    ...destination,
    read,
    from: source.path,
    to: destination.path,
    createsParents: args.flag('parents'),
    isMove: true,
  };
  const copy = new TreeCopy(job, rules, context);
  const planned = await copy.check();
  if (rules.isDryRun) {
    copy.report('moved', planned);
    return Exit.FINE;
  }
  const deleteBytes = originals.reduce((sum, it) => sum + changeBytes(deletionOf(it)), 0);
  // An overwritten znode can get an interim ACL, or its final ACL only after the multi.
  const isAtomic = isShared && planned.overwritten === 0 && copy.fitsOneMulti(deleteBytes);
  const counts = await copy.write(async () => {
    if (!isAtomic) return [];
    await requireUnchanged(source.client, originals);
    return originals.map(deletionOf);
  });
  if (!isAtomic) await deleteOriginals(source.client, originals, rules, context);
  copy.report('moved', counts);
  return Exit.FINE;
}

/** @param originals children first */
async function deleteOriginals(
  client: OkapiClient,
  originals: readonly Original[],
  { maxBytes }: CopyRules,
  { progress }: Context,
): Promise<void> {
  let deletedCount = 0;
  progress.begin('deleting the source', originals.length, 'znodes');
  try {
    // A change that has happened during the copy leaves the whole source in place.
    await requireUnchanged(client, originals);
    while (deletedCount < originals.length) {
      const some = originals.slice(deletedCount, deletedCount + 4 * IN_FLIGHT);
      if (deletedCount > 0) await requireUnchanged(client, some, { hasLostChildren: true });
      await writeNodes(ClientTree.of(client), some.map(deletionOf), { maxBytes });
      deletedCount += some.length;
      progress.advance(deletedCount);
    }
  } catch (error) {
    if (!isZkError(error) && !(error instanceof CommandError)) throw error;
    const left = toPlural(originals.length - deletedCount, 'znode');
    throw new CommandError(
      `${error.message}\nThe copy is written, and the source still has ${left}; to continue, run the command with --overwrite.`,
    );
  }
  progress.end();
}

/**
 * The version in a delete misses a new ACL, and a znode that was deleted and created again.
 *
 * @throws CommandError
 */
async function requireUnchanged(
  client: OkapiClient,
  originals: readonly Original[],
  { hasLostChildren = false }: { readonly hasLostChildren?: boolean } = {},
): Promise<void> {
  const check = async ({ path, stat }: Original): Promise<void> => {
    const now = await statOf(client, path);
    const isSame = now?.aversion === stat.aversion && equalInt64(now.mzxid, stat.mzxid);
    if (isSame && (hasLostChildren || now.cversion === stat.cversion)) return;
    throw new CommandError(
      `cannot move ${lineText(path)}: it has changed meanwhile; stop the clients that write it`,
    );
  };
  await client.sync('/');
  for (let at = 0; at < originals.length; at += IN_FLIGHT) {
    await Promise.all(originals.slice(at, at + IN_FLIGHT).map(check));
  }
}

function deletionOf({ path, stat }: Original): NodeChange {
  return { kind: 'delete', path, version: stat.version };
}
