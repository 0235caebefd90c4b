import { statusReport } from '../../../server/admin/srvr-answer.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { Output } from '../../command/environment.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { findConfigFile } from '../../control/io/config-file.ts';
import { configPorts } from '../../ensemble/io/find-hints.ts';
import { readOwnConfig } from '../../ensemble/read-hints.ts';
import { clientPlaceOf } from '../../tls/client-place.ts';
import { askServerAt } from './ask-place.ts';

const TIMEOUT_MS = 5000;
/** The line of zkServer.sh status that scripts search for. */
const NOT_RUNNING = 'Error contacting service. It is probably not running.';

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
  const place = clientPlaceOf(config);
  if (place === null) throw new CommandError(`${path} names no port for clients; add clientPort`);
  const answer = await askServerAt(place, TIMEOUT_MS);
  const { text, exitCode } = statusReport(answer, `${place.host ?? 'localhost'}:${place.port}`);
  out.line(text);
  if (exitCode !== Exit.FINE) out.line(NOT_RUNNING);
  return exitCode;
}
