import { parseConnectString } from '../../client/connect-string.ts';
import { type Address, addressText } from '../../health/address.ts';
import { learnEnsemble } from '../../health/learn-ensemble.ts';
import { examineMember } from '../../health/member-answer.ts';
import { namedServers } from '../../health/named-servers.ts';
import { isObject, parseShaped } from '../../lib/json-shape.ts';
import { MEMBERS, notWhitelisted } from '../../protocol/admin-words.ts';
import {
  type ActionName,
  type ArgumentsOf,
  actionOf,
  actionUrl,
  type FieldsOf,
  needsOkapiText,
} from '../../server/ops/admin/actions.ts';
import { DEFAULT_SERVER, type HttpAnswer, type TargetPorts } from '../command/context.ts';
import { CommandError } from '../command/exit.ts';
import { oneServer } from './one-server.ts';

type Ports = Pick<TargetPorts, 'http' | 'servers' | 'connectString'>;

/**
 * Sends an operator action to its target, and returns the fields of the reply. That is the leader
 * of the addressed server, or else `member`, by default the addressed server itself.
 *
 * @throws CommandError
 */
export async function runAction<N extends ActionName>(
  ports: Ports,
  name: N,
  args: ArgumentsOf<N>,
  member?: Address,
): Promise<FieldsOf<N>> {
  const url = actionUrl({ name, args });
  const send = (to: Address): Promise<HttpAnswer> => ports.http('POST', url, addressText(to));
  const answer = await (actionOf(name).target === 'member'
    ? send(member ?? (await addressedServer(ports)))
    : sendToLeader(ports, name, send));
  if (isExecuted(answer)) return fieldsOf(answer.text) as FieldsOf<N>;
  throw new CommandError(refusalText(answer));
}

/** As in Apache ZooKeeper, the status is also 200 if the server does not serve. */
export function isExecuted({ status, text }: HttpAnswer): boolean {
  return status === 200 && (fieldsOf(text)['error'] ?? null) === null;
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

/** Sends credentials only to an address at which the leader has proven its id and its ensemble. */
async function sendToLeader(
  ports: Ports,
  name: ActionName,
  send: (to: Address) => Promise<HttpAnswer>,
): Promise<HttpAnswer> {
  const named = parseConnectString(ports.connectString ?? DEFAULT_SERVER).endpoints;
  const asked = await firstOkapi(await namedServers(named, ports.servers), name, ports);
  const answer = await send(asked);
  const leaderId = fieldsOf(answer.text)['leader_id'];
  if (answer.status === 200 || leaderId === undefined) return answer;
  const { leader } = await learnEnsemble({ named: [asked] }, ports.servers);
  if (leader !== null) return send(await firstOkapi([leader.address], name, ports));
  const isHidden = (await ports.servers.askWord(asked, MEMBERS)) === notWhitelisted(MEMBERS);
  const other = isHidden ? ', or add conf to 4lw.commands.whitelist, so that it can be found' : '';
  throw new CommandError(
    `${refusalText(answer)}; name server ${leaderId}, which does, with --server${other}`,
  );
}

/**
 * Resolves with the first server that serves and is not Apache ZooKeeper, or else the first of all.
 *
 * @throws CommandError if Apache ZooKeeper is found to lead, or is all that serves
 */
async function firstOkapi(
  servers: readonly Address[],
  name: ActionName,
  ports: Ports,
): Promise<Address> {
  let follower: Address | undefined;
  for (const address of servers) {
    const answer = await examineMember((word) => ports.servers.askWord(address, word));
    if (answer.kind !== 'serves') continue;
    const { isOkapi, role } = answer.facts;
    if (isOkapi !== false) return address;
    if (role === 'leader' || role === 'standalone') {
      throw new CommandError(needsOkapiText(name, `the leader, ${addressText(address)},`));
    }
    follower ??= address;
  }
  if (follower === undefined) return servers[0]!;
  throw new CommandError(
    `cannot execute ${name}: ${addressText(follower)} runs Apache ZooKeeper, which lacks that command; if the leader runs Okapi, name it with --server`,
  );
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  return parseShaped(text, isObject) ?? {};
}
