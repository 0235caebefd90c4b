import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { asBuffer } from '../../../lib/as-buffer.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { missingParents } from '../../../znodes/tree/present-nodes.ts';
import type { NodeChange } from '../../../znodes/write/node-change.ts';
import { writeNodes } from '../../../znodes/write/node-writer.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { connect } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { PATH_OPERAND, valueOperand } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { lineText } from '../../output/value-text.ts';
import { ACL_FORM, parseAcl } from '../node/acl-operand.ts';
import { openChildWarning } from './warnings.ts';

export const create: Command = {
  text: {
    name: 'create',
    description:
      'Creates a persistent znode and prints its path. Without --acl, all clients can read and ' +
      'change the znode. The parent’s ACL determines who can delete it.',
    operands: [
      PATH_OPERAND,
      {
        name: 'data',
        describe: 'its data; - reads standard input; default: none',
        required: false,
      },
    ],
    options: [
      { name: 'parents', short: 'p', value: null, describe: 'create missing parents' },
      { name: 'sequential', value: null, describe: 'append a sequence number to the name' },
      { name: 'acl', value: 'acl', describe: `its ACL, and that of new parents, ${ACL_FORM}` },
      ...CLIENT_OPTIONS,
    ],
    examples: [
      ['create /hello world', 'a znode with text'],
      ['create /app/db/host db1 -p', 'a znode with its missing parents'],
      ['create /secret hush --acl auth --auth digest:bob', 'a znode that only bob can use'],
      ['create /queue/item- job --sequential', 'prints /queue/item-0000000000'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const word = args.operand(0);
  const isSequential = args.flag('sequential');
  const resolved = resolvePath(word, context);
  // The number of a sequential znode can be its whole name.
  const path = isSequential && word.endsWith('/') && resolved !== '/' ? `${resolved}/` : resolved;
  if (path === '/' && !isSequential) throw new InvocationError('/ exists on every server');
  const aclOption = args.text('acl');
  const acl = aclOption === null ? OPEN_ACL_UNSAFE : parseAcl(aclOption);
  const value = args.optionalOperand(1);
  const data = value === null ? null : await valueOperand(value, context);
  const client = await connect(args, context);
  let created = path;
  if (isSequential) {
    if (args.flag('parents')) await createParents(client, path, acl, []);
    created = await client.create(path, data, { mode: CreateMode.PERSISTENT_SEQUENTIAL, acl });
  } else if (args.flag('parents')) {
    await createParents(client, path, acl, [
      { kind: 'create', path, data: data && asBuffer(data), acl },
    ]);
  } else {
    await client.create(path, data, { acl }).catch((error: unknown) => {
      if (!isZkError(error, ErrorCode.NONODE)) throw error;
      throw new CommandError(
        `cannot create ${lineText(path)}: its parent does not exist; -p creates the missing parents`,
      );
    });
  }
  if (args.flag('json')) context.out.json({ path: created });
  else context.out.line(lineText(created));
  const warning =
    aclOption === null && context.canAsk() && (await openChildWarning(client, created));
  if (warning) context.out.error(warning);
  return Exit.FINE;
}

/** Creates the missing parents of `path`, which other clients can create meanwhile, and `rest`. */
async function createParents(
  client: OkapiClient,
  path: string,
  acl: readonly ACL[],
  rest: readonly NodeChange[],
): Promise<void> {
  for (let attemptsLeft = path.split('/').length; ; attemptsLeft--) {
    const parents = await missingParents(ClientTree.of(client), path);
    const writes = parents.map((it): NodeChange => ({ kind: 'create', path: it, data: null, acl }));
    try {
      return await writeNodes(ClientTree.of(client), [...writes, ...rest]);
    } catch (error) {
      const isRace = isZkError(error, ErrorCode.NODEEXISTS) && error.path !== path;
      if (!isRace || attemptsLeft === 0) throw error;
      await client.sync('/');
    }
  }
}
