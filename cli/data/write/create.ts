import { isZkError } from '../../../client/zk-error.ts';
import { asBuffer } from '../../../lib/as-buffer.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { missingParents } from '../../../subtree/tree/present-nodes.ts';
import type { TreePort } from '../../../subtree/tree/tree-port.ts';
import { inheritedAcl } from '../../../subtree/write/inherited-acl.ts';
import type { NodeCreation } from '../../../subtree/write/node-change.ts';
import { writeNodes } from '../../../subtree/write/node-writer.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { connect } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { PATH_OPERAND, valueOperand } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { lineText } from '../../output/value-text.ts';
import { ACL_FORM, parseAcl } from '../node/acl-operand.ts';

const TEXT = {
  name: 'create',
  description:
    'Creates a persistent znode and prints its path. Without --acl, it takes the ACL of its ' +
    'parent. The parent’s ACL also determines who can delete it.',
  operands: {
    path: PATH_OPERAND,
    data: { describe: 'its data; - reads standard input; default: none', required: false },
  },
  options: {
    parents: { short: 'p', describe: 'create missing parents' },
    sequential: { describe: 'append a sequence number to the name' },
    acl: { value: 'acl', describe: `its ACL, and that of new parents, ${ACL_FORM}` },
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['create /hello world', 'a znode with text'],
    ['create /app/db/host db1 -p', 'a znode with its missing parents'],
    ['create /secret hush --acl auth --auth digest:bob', 'a znode that only bob can use'],
    ['create /queue/item- job --sequential', 'prints /queue/item-0000000000'],
  ],
} as const satisfies Declaration;

export const create = defineCommand(TEXT, async (args, context) => {
  const isSequential = args.sequential;
  const resolved = resolvePath(args.path, context);
  // The number of a sequential znode can be its whole name.
  const path =
    isSequential && args.path.endsWith('/') && resolved !== '/' ? `${resolved}/` : resolved;
  if (path === '/' && !isSequential) throw new InvocationError('/ exists on every server');
  const stated = args.acl === null ? null : parseAcl(args.acl);
  const data = args.data === null ? null : await valueOperand(args.data, context);
  const client = await connect(args, context);
  const tree = ClientTree.of(client);
  // The server of the session may not have the latest ACL of the parent yet.
  if (stated === null) await tree.sync();
  const aclOf = async (it: string): Promise<readonly ACL[]> => stated ?? inheritedAcl(tree, it);
  if (args.parents) {
    const rest = isSequential ? [] : [{ path, data: data && asBuffer(data) }];
    await createParents(tree, path, aclOf, rest);
  }
  const mode = isSequential ? CreateMode.PERSISTENT_SEQUENTIAL : CreateMode.PERSISTENT;
  let created = path;
  try {
    if (isSequential || !args.parents)
      created = await client.create(path, data, { mode, acl: await aclOf(path) });
  } catch (error) {
    const isOfParent = error instanceof ApiError && error.problem.code === 'NO_NODE';
    if (!isOfParent && !isZkError(error, ErrorCode.NONODE)) throw error;
    throw new CommandError(
      `cannot create ${lineText(path)}: its parent does not exist; -p creates the missing parents`,
    );
  }
  if (args.json) context.out.json({ path: created });
  else context.out.line(lineText(created));
  return Exit.FINE;
});

/** Creates the missing parents of `path`, which other clients can create meanwhile, and `rest`. */
async function createParents(
  tree: TreePort,
  path: string,
  aclOf: (top: string) => Promise<readonly ACL[]>,
  rest: readonly Pick<NodeCreation, 'path' | 'data'>[],
): Promise<void> {
  for (let attemptsLeft = path.split('/').length; ; attemptsLeft--) {
    const parents = (await missingParents(tree, path)).map((it) => ({ path: it, data: null }));
    const nodes = [...parents, ...rest];
    if (nodes.length === 0) return;
    const acl = await aclOf(nodes[0]!.path);
    try {
      return await writeNodes(
        tree,
        nodes.map((it) => ({ kind: 'create', ...it, acl })),
      );
    } catch (error) {
      const isRace = isZkError(error, ErrorCode.NODEEXISTS) && error.path !== path;
      if (!isRace || attemptsLeft === 0) throw error;
      await tree.sync();
    }
  }
}
