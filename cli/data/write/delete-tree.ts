import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError, ZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { isKeepersOwn } from '../../../subtree/transfer/copy-source.ts';
import { hasOwner } from '../../../subtree/tree/present-nodes.ts';
import { IN_FLIGHT, SHORT_MULTI_BYTES } from '../../../subtree/write/multis.ts';
import type { NodeChange } from '../../../subtree/write/node-change.ts';
import { unlessGone, type WriterTally, writeNodes } from '../../../subtree/write/node-writer.ts';
import type { Environment } from '../../command/environment.ts';
import { CommandError } from '../../command/exit.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { lineText } from '../../output/value-text.ts';
import { walkEntries } from '../node/read-tree.ts';

/**
 * Returns the paths of a subtree, children first, and how many of them are ephemeral.
 *
 * @param unreadable 'list' includes znodes that may not be read: the ACL of the parent decides
 *   about deleting
 * @throws ZkError NONODE if `top` does not exist; NOAUTH
 */
export async function listSubtree(
  client: OkapiClient,
  top: string,
  { progress }: Pick<Environment, 'progress'>,
  unreadable: 'list' | 'fail',
): Promise<{ readonly paths: string[]; readonly ephemeralCount: number }> {
  let ephemeralCount = 0;
  const paths: string[] = [];
  progress.begin(`counting ${lineText(top)}`, null, 'znodes');
  for await (const entry of walkEntries(ClientTree.of(client), { path: top, parts: 'stat' })) {
    const { kind, path } = entry;
    if (kind === 'node' && isKeepersOwn(path, entry.stat)) {
      if (path !== top) continue;
      throw new CommandError(
        `${path} cannot be deleted: it belongs to the server, and is not stored`,
      );
    }
    if (kind === 'node' && hasOwner(entry.stat)) ephemeralCount += 1;
    if (kind === 'denied' && unreadable === 'fail') {
      throw new ZkError({ code: ErrorCode.NOAUTH, path, operation: 'getChildren' });
    }
    progress.advance(paths.push(path));
  }
  progress.end();
  return { paths: paths.reverse(), ephemeralCount };
}

/**
 * Deletes znodes in multis. Other clients can delete some of them at the same time.
 *
 * @param paths children first
 * @param onDeleted receives the number of znodes that each step has deleted
 * @throws ZkError at the first znode that cannot be deleted
 */
export async function deleteAll(
  client: OkapiClient,
  paths: readonly string[],
  { progress }: Pick<Environment, 'progress'>,
  onDeleted: (count: number) => void = () => {},
): Promise<void> {
  let doneCount = 0;
  const onStep = ({ znodes }: WriterTally): void => {
    onDeleted(znodes - doneCount);
    doneCount = znodes;
    progress.advance(doneCount);
  };
  progress.begin('deleting', paths.length, 'znodes');
  try {
    await writeNodes(ClientTree.of(client), deletionsOf(paths), {
      maxBytes: SHORT_MULTI_BYTES,
      onStep,
      onConflict: unlessGone,
    });
  } catch (error) {
    // A server with a small `jute.maxbuffer` closes the connection at each multi.
    if (!isZkError(error, ErrorCode.CONNECTIONLOSS)) throw error;
    while (doneCount < paths.length) {
      const some = paths.slice(doneCount, doneCount + IN_FLIGHT);
      const results = await Promise.allSettled(some.map((path) => client.delete(path)));
      const errors = results.flatMap((it) => (it.status === 'rejected' ? [it.reason] : []));
      doneCount += some.length;
      progress.advance(doneCount);
      const failures = errors.filter((it) => !isZkError(it, ErrorCode.NONODE));
      // The multi whose reply was lost can have deleted the missing znodes.
      onDeleted(some.length - failures.length);
      if (failures.length > 0) throw failures[0];
    }
  }
  progress.end();
}

function* deletionsOf(paths: readonly string[]): Generator<NodeChange> {
  for (const path of paths) yield { kind: 'delete', path, version: -1 };
}
