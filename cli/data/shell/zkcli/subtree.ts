import { isZkError } from '../../../../client/zk-error.ts';
import { childPath } from '../../../../lib/text/znode-path.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { ZkCliPorts } from './zkcli-command.ts';

/** Number of siblings whose children are requested at once. */
const WINDOW = 256;

/**
 * Visits a subtree in the order of zkCli's `ls -R`: the root, and then for each znode all its
 * children, sorted, before the descendants of the first child.
 *
 * @param visit receives siblings, before their children are read
 * @throws ZkError at the first znode that cannot be read, unless it has been deleted meanwhile
 */
export async function visitSubtree(
  root: string,
  options: { readonly isWatched: boolean },
  visit: (paths: readonly string[]) => Promise<void>,
  ports: ZkCliPorts,
): Promise<void> {
  const watch = options.isWatched ? { watch: ports.watcher } : {};
  const descend = async (parents: readonly string[]): Promise<void> => {
    for (let at = 0; at < parents.length; at += WINDOW) {
      const client = await ports.client(root);
      const window = parents.slice(at, at + WINDOW);
      const lists = await Promise.allSettled(window.map((it) => client.getChildren(it, watch)));
      for (const [index, list] of lists.entries()) {
        if (list.status === 'rejected' && !isZkError(list.reason, ErrorCode.NONODE)) {
          throw list.reason;
        }
        if (list.status === 'rejected' || list.value.length === 0) continue;
        const paths = list.value.toSorted().map((name) => childPath(window[index]!, name));
        await visit(paths);
        await descend(paths);
      }
    }
  };
  await (await ports.client(root)).getData(root, watch);
  await visit([root]);
  await descend([root]);
}

/** Returns the paths of a subtree level by level. @throws ZkError */
export async function listByLevel(root: string, ports: ZkCliPorts): Promise<string[]> {
  const paths = [root];
  for (let at = 0; at < paths.length;) {
    const client = await ports.client(root);
    const window = paths.slice(at, at + WINDOW);
    at += window.length;
    const lists = await Promise.all(window.map((it) => client.getChildren(it)));
    for (const [index, names] of lists.entries()) {
      for (const name of names) paths.push(childPath(window[index]!, name));
    }
  }
  return paths;
}
