import { NOT_SERVING } from '../../../protocol/admin-words.ts';
import type { CommandHost } from '../../admin/command-host.ts';
import type { ServingStatus } from '../../admin/server-status.ts';
import type { ShownNames } from '../../metrics/shown-names.ts';
import type { AdminCommand } from './admin-command.ts';
import { type CommandFields, commandReply } from './command-reply.ts';

/**
 * Returns a command that shows a part of the status of a serving server.
 *
 * @param problemOf returns the error to reply with instead, if any
 */
export function readingCommand(
  names: AdminCommand['names'],
  fieldsOf: (status: ServingStatus, shown: ShownNames) => CommandFields,
  problemOf?: (status: ServingStatus) => string | undefined,
): AdminCommand {
  return {
    names,
    needsServer: true,
    run: (_request, host, shown) => {
      const status = host.status();
      // The server can stop serving after the caller has checked it.
      if (!status.serving) return commandReply(names[0], { error: NOT_SERVING });
      const error = problemOf?.(status);
      if (error !== undefined) return commandReply(names[0], { error });
      return commandReply(names[0], { fields: fieldsOf(status, shown) });
    },
  };
}

/** Returns a command that resets statistics. */
export function resettingCommand(
  names: AdminCommand['names'],
  reset: (host: CommandHost) => void,
): AdminCommand {
  return {
    names,
    needsServer: true,
    run: (_request, host) => {
      reset(host);
      return commandReply(names[0]);
    },
  };
}
