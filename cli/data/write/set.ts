import type { Arguments } from '../../command/arguments.ts';
import type { Command } from '../../command/command.ts';
import type { Context } from '../../command/context.ts';
import { connect } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { PATH_OPERAND, VERSION_OPTION, valueOperand } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { statJson } from '../node/stat-text.ts';
import { BROKEN_JSON, breaksJson, dataIfReadable } from './warnings.ts';

export const set: Command = {
  text: {
    name: 'set',
    description: 'Replaces the data of a znode.',
    operands: [PATH_OPERAND, { name: 'data', describe: 'the new data; - reads standard input' }],
    options: [VERSION_OPTION, ...CLIENT_OPTIONS],
    examples: [
      ['set /hello world', 'text'],
      ['set /app/config - < config.xml', 'read the data from a file'],
      ['set /hello world --version 3', 'fails if the version is no longer 3'],
      ['set /limit -- -5', 'data that begins with a dash'],
    ],
  },
  run,
};

async function run(args: Arguments, context: Context): Promise<Exit> {
  const path = resolvePath(args.operand(0), context);
  const version = args.count('version') ?? -1;
  const data = await valueOperand(args.operand(1), context);
  const client = await connect(args, context);
  const old = context.canAsk() ? await dataIfReadable(client, path) : null;
  const stat = await client.setData(path, data, version);
  // A question would stop the scripts that people start on a terminal.
  if (breaksJson(old, data)) context.out.error(`warning: stored, but ${BROKEN_JSON}`);
  if (args.flag('json')) context.out.json({ path, ...statJson(stat, context.time) });
  return Exit.FINE;
}
