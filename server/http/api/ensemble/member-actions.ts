import { type Member, membersOf } from '../../../../health/activity/member-sampler.ts';
import { addressText } from '../../../../health/address.ts';
import { isLastForClients } from '../../../../health/status-rows.ts';
import {
  BOOLEAN,
  INTEGER,
  nullable,
  objectOf,
  parseShaped,
  type Shape,
  TEXT,
} from '../../../../lib/json-shape.ts';
import { ApiError } from '../../../../znodes/api/api-error.ts';
import type { ApiDone } from '../ensemble-types.ts';
import type { AdminRequests } from './ensemble-port.ts';
import { fieldsOf, SECONDS, sessionIdOf } from './ensemble-query.ts';
import type { Round } from './ensemble-watch.ts';

/** An action on the members of a round that has just been made. Rejects with ApiError. */
export type MemberAction = (body: unknown, round: Round, admin: AdminRequests) => Promise<ApiDone>;

type Reply = { readonly status: number; readonly text: string };

/** The field that each reply to a command has. */
export const OUTCOME: Shape<{ error: string | null }> = objectOf({ error: nullable(TEXT) });
const DRAINED = objectOf<{ clients: number }>({ clients: INTEGER });
const HANDED_OVER = objectOf<{ leader_id: number; ms: number }>({
  leader_id: INTEGER,
  ms: Number.isFinite as Shape<number>,
});

export const drain: MemberAction = async (body, round, admin) => {
  const {
    server,
    seconds = 10,
    force,
  } = fieldsOf(body, { server: TEXT, seconds: SECONDS, force: BOOLEAN });
  const member = memberNamed(server, round);
  if (force !== true && isLastForClients(round.ensemble, member.address)) {
    const problem = `cannot drain ${member.name}: no other member is known to accept clients`;
    throw new ApiError('LAST_MEMBER', problem, 'bring another one back first, or force it');
  }
  const reply = await run(`drain?seconds=${seconds}`, member, admin);
  const count = parseShaped(accepted(reply, `drain ${member.name}`), DRAINED)?.clients;
  const clients = count === 1 ? '1 client moves' : `${count ?? 'its'} clients move`;
  return { message: `${member.name} is drained: ${clients} to other members within ${seconds} s.` };
};

export const undrain: MemberAction = async (body, round, admin) => {
  const member = memberNamed(fieldsOf(body, { server: TEXT }).server, round);
  accepted(await run('undrain', member, admin), `undrain ${member.name}`);
  return { message: `${member.name} accepts clients again.` };
};

export const handOver: MemberAction = async (body, round, admin) => {
  const { to } = fieldsOf(body, { to: (it): it is number => INTEGER(it) && it >= 0 });
  const reply = await run(
    to === undefined ? 'handover' : `handover?to=${to}`,
    leaderOf(round),
    admin,
  );
  const result = parseShaped(accepted(reply, 'hand over'), HANDED_OVER);
  return {
    message:
      result === null
        ? 'Another member leads.'
        : `Server ${result.leader_id} leads after ${result.ms} ms.`,
  };
};

export const endSession: MemberAction = async (body, round, admin) => {
  const session = sessionIdOf(fieldsOf(body, { session: TEXT }).session, 'session');
  const command = `end_session?session=${session}`;
  const leader = leaderOf(round);
  let reply = await run(command, leader, admin);
  // A local session exists only on the member that has created it, whose id is its first byte.
  const creator = membersOf(round.ensemble).serving.find(
    ({ id, name, isOkapi }) =>
      isOkapi && name !== leader.name && id !== null && BigInt(id % 256) === BigInt(session) >> 56n,
  );
  if (reply.status === 404 && creator !== undefined) {
    const local = await run(command, creator, admin);
    if (local.status !== 409) reply = local;
  }
  if (reply.status === 404) {
    throw new ApiError('NO_SESSION', `cannot end ${session}: there is no such session`);
  }
  accepted(reply, `end ${session}`);
  return { message: `The session ${session} has ended.` };
};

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
  if (member !== undefined) {
    // A leader without clients does not tell its version.
    return { ...member, isOkapi: member.isOkapi || (leader?.report ?? null) !== null };
  }
  const remedy = 'try again when there is a quorum, or use the leader’s console';
  throw new ApiError('UNAVAILABLE', 'no leader answers', remedy);
}

async function run(
  command: string,
  { name, address, isOkapi }: Member,
  admin: AdminRequests,
): Promise<Reply> {
  if (!isOkapi)
    throw new ApiError('NOT_SUPPORTED', `${name} is not an Okapi server, and lacks this command`);
  const reply = await admin.send('POST', `/commands/${command}`, address);
  if (!('problem' in reply)) return reply;
  if (reply.isUnsent === true) throw new ApiError('REFUSED', reply.problem);
  throw new ApiError('OUTCOME_UNKNOWN', reply.problem, 'check the state before you try again');
}

/** Returns the body of a reply to a command that was executed. */
function accepted({ status, text }: Reply, action: string): string {
  const error = parseShaped(text, OUTCOME)?.error;
  if (status === 200 && error === null) return text;
  const why = error ?? `the member answers ${status}`;
  if (status === 504) throw new ApiError('OUTCOME_UNKNOWN', why);
  const isForeign = status === 401 || status === 403;
  const remedy = isForeign ? 'log in to the console of that member' : null;
  throw new ApiError('REFUSED', `cannot ${action}: ${why}`, remedy);
}
