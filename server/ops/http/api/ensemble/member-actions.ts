import {
  creatorOf,
  type Member,
  membersOf,
} from '../../../../../health/activity/member-sampler.ts';
import { addressText } from '../../../../../health/address.ts';
import { isLastForClients } from '../../../../../health/status-rows.ts';
import {
  BOOLEAN,
  nullable,
  objectOf,
  parseShaped,
  type Shape,
  TEXT,
} from '../../../../../lib/json-shape.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { type ActionCall, type ActionName, actionOf, type Fields } from '../../../admin/actions.ts';
import type { ApiDone } from '../ensemble-types.ts';
import type { AdminRequests } from './ensemble-port.ts';
import { fieldsOf, sessionIdOf } from './ensemble-query.ts';
import type { Round } from './ensemble-watch.ts';

type Reply = { readonly status: number; readonly text: string };
type Body = { readonly server?: string; readonly force?: boolean; readonly session?: string };

/** The field that each reply to a command has. */
export const OUTCOME: Shape<{ error: string | null }> = objectOf({ error: nullable(TEXT) });

/**
 * Executes an action of the console on its target among the members of a round that has just been
 * made. Rejects with ApiError.
 */
export async function performOnMember(
  name: ActionName,
  body: unknown,
  round: Round,
  admin: AdminRequests,
): Promise<ApiDone> {
  const { parameters, target, console: form } = actionOf(name);
  const { parameters: offered, movesClients, goal, done } = form!;
  const { server, force, ...args } = fieldsOf<Body>(body, {
    ...(target === 'member' && { server: TEXT }),
    ...Object.fromEntries(offered.map((key) => [key, parameters[key]!.accepts])),
    // `sessionIdOf` has a remedy for a malformed id.
    ...(target === 'session' && { session: TEXT }),
    ...(movesClients && { force: BOOLEAN }),
  });
  if (target === 'session') {
    const session = sessionIdOf(args.session, 'session');
    const reply = await runForSession({ name, args: { ...args, session } }, session, round, admin);
    if (reply.status !== 404) return { message: done(accepted(reply, goal(session)), session) };
    throw new ApiError('NO_SESSION', `cannot ${goal(session)}: there is no such session`);
  }
  const member = target === 'member' ? memberNamed(server, round) : leaderOf(round);
  if (movesClients && force !== true && isLastForClients(round.ensemble, member.address)) {
    const problem = `cannot ${goal(member.name)}: no other member is known to accept clients`;
    throw new ApiError('LAST_MEMBER', problem, 'bring another one back first, or force it');
  }
  const reply = await run({ name, args }, member, admin);
  return { message: done(accepted(reply, goal(member.name)), member.name) };
}

async function runForSession(
  call: ActionCall,
  session: string,
  round: Round,
  admin: AdminRequests,
): Promise<Reply> {
  const leader = leaderOf(round);
  const reply = await run(call, leader, admin);
  const creator = creatorOf(session, membersOf(round.ensemble).serving);
  if (reply.status !== 404 || !creator?.isOkapi || creator.name === leader.name) return reply;
  const local = await run(call, creator, admin);
  return local.status === 409 ? reply : local;
}

/** A caller's text only chooses among the members; it never becomes an address. */
function memberNamed(name: string | undefined, { ensemble }: Round): Member {
  const { serving, absent } = membersOf(ensemble);
  const member = serving.find((it) => it.name === name);
  if (member !== undefined) return member;
  const problem = absent.find((it) => it.name === name)?.problem;
  if (problem !== undefined) throw new ApiError('REFUSED', `${name} does not serve: ${problem}`);
  const remedy = `use one of ${serving.map((it) => it.name).join(', ') || 'the members that serve'}`;
  throw new ApiError('BAD_REQUEST', 'server is not the name of a member with clients', remedy);
}

/** Returns the leader, or a standalone server. */
function leaderOf({ ensemble, rows }: Round): Member {
  const { leader } = ensemble;
  const alone = rows.length === 1 && rows[0]!.facts?.role === 'standalone' ? rows[0]!.name : null;
  const name = leader === null ? alone : addressText(leader.address);
  const member = membersOf(ensemble).serving.find((it) => it.name === name);
  if (member !== undefined) return member;
  const remedy = 'try again when there is a quorum, or use the leader’s console';
  throw new ApiError('UNAVAILABLE', 'no leader answers', remedy);
}

async function run(call: ActionCall, member: Member, admin: AdminRequests): Promise<Reply> {
  const { name, address, isOkapi } = member;
  if (!isOkapi)
    throw new ApiError('NOT_SUPPORTED', `${name} is not an Okapi server, and lacks this command`);
  const reply = await admin.perform(call, address);
  if (!('problem' in reply)) return reply;
  if (reply.isUnsent === true) throw new ApiError('REFUSED', reply.problem);
  throw new ApiError('OUTCOME_UNKNOWN', reply.problem, 'check the state before you try again');
}

/** Returns the fields of a reply to a command that was executed. */
function accepted({ status, text }: Reply, action: string): Fields {
  const error = parseShaped(text, OUTCOME)?.error;
  if (status === 200 && error === null) return JSON.parse(text);
  const why = error ?? `the member answers ${status}`;
  if (status === 504) throw new ApiError('OUTCOME_UNKNOWN', why);
  const isForeign = status === 401 || status === 403;
  const remedy = isForeign ? 'log in to the console of that member' : null;
  throw new ApiError('REFUSED', `cannot ${action}: ${why}`, remedy);
}
