import { isGiven } from '../../../command/arguments.ts';
import type { Arguments } from '../../../command/command.ts';
import { InvocationError } from '../../../command/exit.ts';
import { findConfigFile } from '../../../connect/config/io/config-file.ts';
import { configPorts } from '../../../connect/members/io/find-hints.ts';
import { readOwnConfig } from '../../../connect/members/read-hints.ts';
import type { Output } from '../../../output/output.ts';
import type { statusText } from '../status-text.ts';
import { printLocalStatus } from './local-status.ts';

/**
 * Asks the server that `okapi start` would start with these arguments, and never another one.
 * Resolves with the exit code.
 */
export async function printOwnStatus(
  args: Arguments<typeof statusText>,
  out: Output,
): Promise<number> {
  if (args.operands.length > 1) {
    throw new InvocationError(`too many arguments: ${args.operands.join(' ')}; name one zoo.cfg`);
  }
  const others = ['all', 'watch', 'json', 'server', 'client-configuration'] as const;
  const other = others.find((name) => isGiven(args[name]));
  if (other !== undefined) {
    throw new InvocationError(`--own and --${other} exclude each other; omit one`);
  }
  const path = await findConfigFile(args.servers);
  out.error(`Using config: ${path}`);
  const config = await readOwnConfig(path, args, configPorts());
  return printLocalStatus({ path, config }, 'status', out);
}
