import { defineCommand } from '../../../command/command.ts';
import { SERVER_VARIABLE } from '../../../command/context.ts';
import { findServerAccess } from '../../../connect/tls/io/find-server-access.ts';
import { printMode } from '../../../connect/words/io/status-client.ts';
import { statusOptions } from '../status-arguments.ts';
import { statusText } from '../status-text.ts';

export const status = defineCommand(statusText, async (args, context) => {
  const { out, environmentVariable } = context;
  if (args.own) return (await import('./own-status.ts')).printOwnStatus(args, out);
  const options = statusOptions(args, environmentVariable(SERVER_VARIABLE)?.trim() || null);
  const { servers, showsAll, isJson, watchMs } = options;
  const access = await findServerAccess(args['client-configuration']);
  const isPlain = !showsAll && !isJson && watchMs === null;
  if (isPlain && typeof servers !== 'string' && servers?.length === 1) {
    return printMode(servers[0]!, access.sockets, out);
  }
  // A health check of one server does without these modules.
  return (await import('./print-members.ts')).printMembers(options, access, context);
});
