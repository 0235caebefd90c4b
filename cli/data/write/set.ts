import { type Declaration, defineCommand } from '../../command/command.ts';
import { connect } from '../../command/context.ts';
import { Exit } from '../../command/exit.ts';
import { PATH_OPERAND, VERSION_OPTION, valueOperand } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { statJson } from '../node/stat-text.ts';
import { BROKEN_JSON, breaksJson, dataIfReadable } from './warnings.ts';

const TEXT = {
  name: 'set',
  description: 'Replaces the data of a znode.',
  operands: { path: PATH_OPERAND, data: { describe: 'the new data; - reads standard input' } },
  options: { ...VERSION_OPTION, ...CLIENT_OPTIONS },
  examples: [
    ['set /hello world', 'text'],
    ['set /app/config - < config.xml', 'read the data from a file'],
    ['set /hello world --version 3', 'fails if the version is no longer 3'],
    ['set /limit -- -5', 'data that begins with a dash'],
  ],
} as const satisfies Declaration;

export const set = defineCommand(TEXT, async (args, context) => {
  const path = resolvePath(args.path, context);
  const data = await valueOperand(args.data, context);
  const client = await connect(args, context);
  const old = context.canAsk() ? await dataIfReadable(client, path) : null;
  const stat = await client.setData(path, data, args.version ?? -1);
  // A question would stop the scripts that people start on a terminal.
  if (breaksJson(old, data)) context.out.error(`warning: stored, but ${BROKEN_JSON}`);
  if (args.json) context.out.json({ path, ...statJson(stat, context.time) });
  return Exit.FINE;
});
