import { creatorOf, type Member, membersOf } from '../../../health/activity/member-sampler.ts';
import { addressText } from '../../../health/address.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import type { LearnedEnsemble } from '../../../health/learned-ensemble.ts';
import { actionCall, actionUrl } from '../../../server/ops/admin/actions.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { type HttpAnswer, openTargetPorts } from '../../command/context.ts';
import { Exit, InvocationError } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { isExecuted, refusalText } from '../../connect/server-command.ts';
import { hintsOf, ifAnyServes } from './target-sampler.ts';

const TEXT = {
  name: 'clients end',
  description:
    'Ends sessions as if they had expired. This removes their watches and ephemeral znodes, and ' +
    'so releases their locks. A client usually opens a new one. --server can name any member. If ' +
    'the client is not connected, this can take up to its session timeout. The leader must be an ' +
    'Okapi server, except for a local session.\n\n' +
    `${NEEDS_AUTHORIZATION}`,
  operands: {
    session: { describe: 'session ID, as okapi clients prints it', isRepeated: true },
  },
  options: {
    force: { describe: 'do not wait until the client can no longer trust its locks' },
    ...SERVER_OPTIONS,
  },
  examples: [['clients end 0x100001b5e2f0000 -s zk2', 'end a session in zk2’s ensemble']],
} as const satisfies Declaration;

export const endSession = defineCommand(TEXT, async (args, context) => {
  const sessions = new Set(args.session.map(sessionIdOf));
  const ports = await openTargetPorts(args, context);
  const ensemble = await learnEnsemble(hintsOf(ports), ports.servers);
  let exit: Exit = Exit.FINE;
  for (const session of sessions) {
    const url = actionUrl(actionCall('end_session', { session, force: args.force }));
    const problem = await endOnMembers(session, ensemble, ({ name }) =>
      ports.http('POST', url, name),
    );
    if (problem !== null) {
      ports.out.error(`cannot end ${session}: ${problem}`);
      exit = Exit.FOUND_PROBLEM;
    } else if (args.json) ports.out.json({ session, ended: true });
    else ports.out.line(`The session ${session} has ended.`);
  }
  return exit;
});

function sessionIdOf(text: string): string {
  if (/^0x[0-9a-f]{1,16}$/i.test(text)) return `0x${BigInt(text).toString(16)}`;
  throw new InvocationError(`${text}: expected a session ID, such as 0x100001b5e2f0000`);
}

/** Resolves with the reason why a session has not ended; null if it has. */
export async function endOnMembers(
  session: string,
  ensemble: LearnedEnsemble,
  send: (to: Member) => Promise<HttpAnswer>,
): Promise<string | null> {
  const { serving, absent } = ifAnyServes(membersOf(ensemble));
  const leaderName = ensemble.leader && addressText(ensemble.leader.address);
  const leader = serving.find(({ name }) => name === leaderName);
  // Without a known leader, any server that answers may be it, or be standalone.
  const asked = new Set(leader ? [leader, creatorOf(session, serving)] : serving);
  let isUnknown = false;
  for (const member of asked) {
    if (member === undefined || !member.isOkapi) continue;
    const answer = await send(member);
    if (isExecuted(answer)) return null;
    if (answer.status === 200) {
      return `${member.name} has stopped serving, as during an election; try again`;
    }
    if (answer.status !== 404 && answer.status !== 409) return refusalText(answer);
    isUnknown ||= answer.status === 404;
  }
  if (isUnknown) {
    const silent = creatorOf(session, absent);
    return silent === undefined
      ? 'there is no such session; it may have ended already'
      : `the leader does not know it; it may be a local session of ${silent.name}, which is left out: ${silent.problem}`;
  }
  if (leader?.isOkapi === false || serving.every(({ isOkapi }) => !isOkapi)) {
    const who = leader === undefined ? serving[0]!.name : `the leader (${leader.name})`;
    return `${who} is not an Okapi server, and cannot end sessions on request; stop the client, or make an Okapi server the leader`;
  }
  return 'no Okapi leader answers, and Apache ZooKeeper cannot end sessions on request; check okapi status --all, and name all members with --server';
}
