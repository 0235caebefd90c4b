import { parseConnectString } from '../../client/connect-string.ts';
import { type Address, addressText } from '../../health/address.ts';
import { learnEnsemble } from '../../health/learn-ensemble.ts';
import { namedServers } from '../../health/named-servers.ts';
import { MEMBERS, notWhitelisted } from '../../protocol/admin-words.ts';
import type { HttpAnswer } from '../command/context.ts';
import { DEFAULT_SERVER, type TargetPorts } from '../command/context.ts';
import { CommandError } from '../command/exit.ts';
import { firstServing, oneServer } from './one-server.ts';

/** Reply of a server to a command that it did not execute. */
class CommandRefusedError extends CommandError {
  /** Fields of the reply. */
  readonly fields: Readonly<Record<string, unknown>>;

  constructor(message: string, fields: Readonly<Record<string, unknown>>) {
    super(message);
    this.fields = fields;
  }
}

/**
 * Makes a server execute a command of its AdminServer, and returns the fields of its reply.
 *
 * @param server as in `--server`
 * @throws CommandRefusedError, CommandError
 */
export async function runOnServer(
  ports: Pick<TargetPorts, 'http'>,
  command: string,
  server: string,
): Promise<Readonly<Record<string, unknown>>> {
  const { status, text } = await ports.http('POST', `/commands/${command}`, server);
  const fields = fieldsOf(text);
  if (status === 200 && (fields['error'] ?? null) === null) return fields;
  throw new CommandRefusedError(refusalText({ status, text }), fields);
}

/** Returns the reason in the reply of a server that has not executed a command. */
export function refusalText({ status, text }: HttpAnswer): string {
  return String(fieldsOf(text)['error'] ?? (text.trim() || `HTTP status ${status}`));
}

/**
 * Resolves with the server that receives a command: the first of `--server`.
 *
 * @throws InvocationError if that is the name of several
 */
export function addressedServer(
  ports: Pick<TargetPorts, 'servers' | 'connectString'>,
): Promise<Address> {
  const [first] = parseConnectString(ports.connectString ?? DEFAULT_SERVER).endpoints;
  return oneServer(first!, ports.servers);
}

/**
 * Makes the leader of the addressed server execute a command. The credentials are sent only to an
 * address at which the leader has proven its id and its ensemble.
 *
 * @throws CommandRefusedError, CommandError
 */
export async function runOnLeader(
  ports: Pick<TargetPorts, 'http' | 'servers' | 'connectString'>,
  command: string,
): Promise<Readonly<Record<string, unknown>>> {
  const named = parseConnectString(ports.connectString ?? DEFAULT_SERVER).endpoints;
  const asked = await firstServing(await namedServers(named, ports.servers), ports.servers);
  try {
    return await runOnServer(ports, command, addressText(asked));
  } catch (error) {
    if (!(error instanceof CommandRefusedError) || error.fields['leader_id'] === undefined)
      throw error;
    const { leader } = await learnEnsemble({ named: [asked] }, ports.servers);
    if (leader !== null) return await runOnServer(ports, command, addressText(leader.address));
    const members = await ports.servers.askWord(asked, MEMBERS);
    const isHidden = members === notWhitelisted(MEMBERS);
    const other = isHidden
      ? ', or add conf to 4lw.commands.whitelist, so that it can be found'
      : '';
    throw new CommandError(
      `${error.message}; name server ${error.fields['leader_id']}, which does, with --server${other}`,
    );
  }
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? { ...value } : {};
  } catch {
    return {};
  }
}
