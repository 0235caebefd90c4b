import type { Arguments } from '../../../command/arguments.ts';
import { InvocationError } from '../../../command/exit.ts';
import { findConfigFile } from '../../../connect/config/io/config-file.ts';
import { configPorts } from '../../../connect/members/io/find-hints.ts';
import { readOwnConfig } from '../../../connect/members/read-hints.ts';
import type { Output } from '../../../output/output.ts';
import { printLocalStatus } from './local-status.ts';

/**
 * Asks the server that `okapi start` would start with these arguments, and never another one.
 * Resolves with the exit code.
 */
export async function printOwnStatus(args: Arguments, out: Output): Promise<number> {
  if (args.operands.length > 1) {
    throw new InvocationError(`too many arguments: ${args.operands.join(' ')}; name one zoo.cfg`);
  }
  const other =
    ['all', 'watch', 'json'].find((name) => args.flag(name)) ??
    ['server', 'watch', 'client-configuration'].find((name) => args.text(name) !== null);
  if (other !== undefined) {
    throw new InvocationError(`--own and --${other} exclude each other; omit one`);
  }
  const path = await findConfigFile(args.optionalOperand(0));
  out.error(`Using config: ${path}`);
  const config = await readOwnConfig(path, args, configPorts());
  return printLocalStatus({ path, config }, 'status', out);
}
