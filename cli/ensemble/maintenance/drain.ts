import { type Address, addressText } from '../../../health/address.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import { examineMember } from '../../../health/member-answer.ts';
import { isLastForClients } from '../../../health/status-rows.ts';
import { toCountText } from '../../../lib/text/quantities.ts';
import type { MemberFacts } from '../../../protocol/word-replies.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { openTargetPorts, type TargetPorts } from '../../command/context.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { NEEDS_AUTHORIZATION, SERVER_OPTIONS } from '../../connect/client-options.ts';
import { addressedServer, runAction } from '../../connect/server-command.ts';

const LOOK_INTERVAL_MS = 500;
/** Time after the last slice in which the last requests get their replies. */
const PATIENCE_MS = 10_000;

const TEXT = {
  name: 'drain',
  description:
    'Moves a member’s clients to the other members, for example before maintenance. Until --undo ' +
    'or a restart, the member accepts no new clients. It gradually closes its connections, each ' +
    'when it has no pending request, and their sessions continue elsewhere. Clients that know ' +
    'only this server lose their connection.\n\n' +
    `${NEEDS_AUTHORIZATION}\n\n` +
    'During a graceful shutdown, a member drains itself within a second.',
  options: {
    ...SERVER_OPTIONS,
    seconds: {
      value: 'count',
      isCount: true,
      describe: 'period over which clients are disconnected; default 10',
    },
    undo: { describe: 'accept clients again' },
  },
  examples: [
    ['drain --server zk2', 'move the clients of zk2 to the other members'],
    ['drain --server zk2 --undo', 'let clients connect to zk2 again'],
  ],
} as const satisfies Declaration;

export const drain = defineCommand(TEXT, async (args, context) => {
  const ports = await openTargetPorts(args, context, { isOneServer: true });
  const isJson = args.json;
  const address = await addressedServer(ports);
  if (args.undo) {
    await runAction(ports, 'undrain', {}, address);
    if (isJson) ports.out.json({ isDrained: false });
    else ports.out.line('The server accepts clients again.');
    return Exit.FINE;
  }
  const seconds = args.seconds ?? undefined;
  await warnIfLast(address, ports);
  const reply = await runAction(ports, 'drain', { seconds }, address);
  const count = reply.clients;
  if (!isJson)
    ports.out.line(
      `${count === 1 ? '1 client moves' : `${toCountText(count)} clients move`} to other servers.`,
    );
  ports.out.flush();
  const left = await waitUntilEmpty(address, ports, 1000 * reply.seconds + PATIENCE_MS);
  if (left.clientCount !== 0) {
    throw new CommandError(
      `${left.clientCount ?? 'some'} clients are still connected; okapi status shows them`,
    );
  }
  const isLeader = left.role === 'leader';
  if (isJson) {
    ports.out.json({ isDrained: true, clients: count, isLeader });
    return Exit.FINE;
  }
  ports.out.line('The server has no clients. okapi drain --undo accepts them again.');
  if (isLeader) ports.out.line('It still leads; okapi handover changes that.');
  return Exit.FINE;
});

/** Warns if the clients of a member may find no other one. */
async function warnIfLast(address: Address, { servers, out }: TargetPorts): Promise<void> {
  if (!isLastForClients(await learnEnsemble({ named: [address] }, servers), address)) return;
  out.error(`warning: no member besides ${addressText(address)} is known to accept clients`);
}

/** Resolves when the server has no clients, or after `limitMs`. */
async function waitUntilEmpty(
  address: Address,
  { servers, pause }: TargetPorts,
  limitMs: number,
): Promise<Pick<MemberFacts, 'clientCount' | 'role'>> {
  for (let waitedMs = 0; ; waitedMs += LOOK_INTERVAL_MS) {
    const answer = await examineMember((word) => servers.askWord(address, word));
    if (answer.kind !== 'serves') throw new CommandError(`the server ${answer.why}`);
    if (answer.facts.clientCount === 0 || waitedMs >= limitMs) return answer.facts;
    await pause(LOOK_INTERVAL_MS);
  }
}
