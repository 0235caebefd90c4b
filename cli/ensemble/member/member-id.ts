import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../election/membership/server-id.ts';
import type { ServerLine } from '../../../election/membership/server-line.ts';
import type { Operand } from '../../command/command.ts';
import { CommandError, InvocationError } from '../../command/exit.ts';

export const ID_WORD = {
  describe: 'member ID, as shown by okapi member list',
} as const satisfies Operand;

/** Returns the id in an operand. @throws InvocationError */
export function idIn(operand: string): ServerId {
  if (/^\d{1,15}$/.test(operand)) return toServerId(Number(operand));
  throw new InvocationError(`${operand} is not the id of a member; okapi member list shows them`);
}

/** Returns the line of the member that an operand names. @throws InvocationError, CommandError */
export function memberWithId(operand: string, { servers }: QuorumConfig): ServerLine {
  const line = servers.get(idIn(operand));
  if (line !== undefined) return line;
  throw new CommandError(
    `there is no server ${operand}; the members are ${[...servers.keys()].join()}`,
  );
}
