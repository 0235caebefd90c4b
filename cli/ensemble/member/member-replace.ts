import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../election/membership/server-id.ts';
import type { ServerLine } from '../../../election/membership/server-line.ts';
import { addressText } from '../../../health/address.ts';
import { serverOf } from '../../../health/learned-ensemble.ts';
import { isRunning } from '../../../health/member-answer.ts';
import { shellWord } from '../../../lib/text/shell-word.ts';
import { type Arguments, type Declaration, defineCommand } from '../../command/command.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { JOIN_OPTIONS, type JoiningPorts, joinServer } from './join-server.ts';
import { judgeChange, statesOf } from './judge-change.ts';
import { ID_WORD, idIn, memberWithId } from './member-id.ts';
import {
  ADDRESS_WORD,
  asListed,
  checkIsFree,
  checkPortsAreFree,
  memberAt,
  newMember,
} from './new-member.ts';
import { changed, openEnsemble, type RunningEnsemble } from './running-ensemble.ts';
import { Steps } from './steps.ts';

const POLL_MS = 500;

const TEXT = {
  name: 'member replace',
  description:
    'Replaces a member with a new server, which joins as with okapi member add. Once the new ' +
    'server has caught up, a single reconfiguration gives it the old server’s role and removes ' +
    'the old server, which need not be running.\n\n' +
    'To reuse the old server’s ID, pass it with --id. The old server is then removed first, and ' +
    'the command waits until you have stopped it. Until the new server votes, the ensemble has ' +
    'one voter fewer. If the command is interrupted, run it again.',
  operands: { 'old-id': ID_WORD, address: ADDRESS_WORD },
  options: { ...JOIN_OPTIONS, ...CLIENT_OPTIONS },
  examples: [
    ['member replace 3 zk4 --server zk1 --auth digest:super', 'a new machine'],
    ['member replace 3 zk4 --id 3 --server zk1', 'the same ID at another address'],
  ],
} as const satisfies Declaration;

export const memberReplace = defineCommand(TEXT, async (args, context) => {
  const { ports, ensemble, config } = await openEnsemble(args, context);
  const oldId = idIn(args['old-id']);
  const named = newMember(args.address, {
    id: args.id,
    config,
    usesTls: ports.servers.usesTls,
  });
  const steps = new Steps(args, ports.out);
  const joiningPorts = { args, ports, steps };
  const admits = args.admit;
  const present = memberAt(named, config);
  const keepsId = named.id === oldId && (args.id !== null || args.address.startsWith('server.'));
  if (present !== undefined && (keepsId ? present.id === oldId : !config.servers.has(oldId))) {
    // An interrupted command has made the change.
    if (keepsId && present.role === 'observer') {
      const status = await joinServer(
        { ensemble, config, own: present, leaving: [] },
        joiningPorts,
      );
      // The role of the old server is not known any more.
      const remark = `if the old server had a vote, run okapi member promote ${oldId}`;
      if (admits) steps.remarks([remark]);
      return status;
    }
    steps.show(
      'present',
      { id: present.id, role: present.role },
      `server ${present.id} has this address already`,
    );
    const server = serverOf(await ensemble.learnSettled(config), present.id);
    if (server !== undefined && server.state !== 'serves') {
      steps.remarks([
        `server ${present.id} is not known to serve (${server.problem}); start it. With an empty dataDir and its myid, it receives all data`,
      ]);
    }
    if (!keepsId) steps.show('stopOld', { id: oldId }, `Stop server ${oldId} now, if it runs.`);
    return Exit.FINE;
  }
  await ensemble.checkIsChangeable(config);
  if (keepsId) return await takeOverId({ ensemble, config, named }, joiningPorts);
  const old = memberWithId(args['old-id'], config);
  // An interrupted command has admitted it.
  const isAdmitted = admits && present?.role === 'observer' && present.id !== oldId;
  const own = { ...(isAdmitted ? present : named), role: old.role };
  if (!isAdmitted) checkIsFree(own, config);
  const status = await joinServer(
    { ensemble, config, own, leaving: [oldId], admits },
    joiningPorts,
  );
  if (args.write === null) {
    const text = `Stop server ${old.id} on ${old.addresses[0]?.host} now, if it runs.`;
    steps.show('stopOld', { id: old.id }, text);
  }
  return status;
});

type TakeOver = {
  readonly ensemble: RunningEnsemble;
  readonly config: QuorumConfig;
  /** The new server, which has the id of the old one. */
  readonly named: ServerLine;
};

/**
 * Gives the id of a member to a new server. That may not run while the old one is a voter: without
 * data, it would vote in its name. An observer only gets the new address, so an id that is no
 * member is that of a voter which an interrupted command has removed.
 */
async function takeOverId(
  { ensemble, config, named }: TakeOver,
  context: JoiningPorts & { readonly args: Arguments<typeof TEXT> },
): Promise<Exit> {
  const { args, steps } = context;
  const admits = args.admit;
  const id = toServerId(named.id);
  const old = config.servers.get(id);
  const own = { ...named, role: old?.role ?? named.role };
  if (old !== undefined && args.write !== null) {
    throw new InvocationError(
      'a server that takes over an id may be prepared only after the old one is stopped; run this command without --write until it waits for the new server, and then with it',
    );
  }
  checkPortsAreFree(own, config);
  if (old?.role === 'observer') {
    await ensemble.checkIsPermitted(config);
    await untilStopped({ ensemble, config, old }, context);
    await ensemble.change(config, { joining: [asListed(own, config)] });
  } else if (old !== undefined) {
    await removeVoter({ ensemble, config, own }, id);
    const servers = context.ports.connectString;
    const again = `okapi member add ${shellWord(args.address)} --id ${id}${admits ? ' --admit' : ''}${servers === null ? '' : ` --server ${shellWord(servers)}`}`;
    steps.show(
      'removed',
      { id, continue: again },
      `server ${id} is removed. If this command is interrupted, run it again`,
    );
    await untilStopped({ ensemble, config: await ensemble.config(), old }, context);
  }
  const current = await ensemble.config();
  return await joinServer({ ensemble, config: current, own, leaving: [], admits }, context);
}

/** @throws CommandError if the others would have no quorum, or the new address is in use */
async function removeVoter(
  { ensemble, config, own }: Omit<TakeOver, 'named'> & { readonly own: ServerLine },
  id: ServerId,
): Promise<void> {
  const change = { leaving: [id] };
  const others = changed(config, change);
  const learned = await ensemble.learnSettled(config);
  const old = serverOf(learned, id);
  if (old?.state === 'unknown') {
    throw new CommandError(
      `cannot tell when server ${id} is stopped: ${old.problem}. Nothing was changed`,
    );
  }
  const { instead = null, problem = null } = serverOf(await ensemble.learn(others, own), id) ?? {};
  if (instead?.answer.kind === 'serves') {
    throw new CommandError(
      `cannot replace server ${id} by ${addressText(instead.address)}: ${problem}; correct the address. Nothing was changed`,
    );
  }
  const judgement = judgeChange(config, others, statesOf(learned));
  if (judgement.refusal !== null && !judgement.canBeForced)
    throw new CommandError(judgement.refusal);
  await ensemble.change(config, change);
}

/** Waits until the old server neither answers nor follows the leader. */
async function untilStopped(
  { ensemble, config, old }: Omit<TakeOver, 'named'> & { readonly old: ServerLine },
  { ports, steps }: JoiningPorts,
): Promise<void> {
  for (;;) {
    const { isAttested, probeResult, instead } = serverOf(
      await ensemble.learn(config, old),
      old.id,
    )!;
    const runs = instead?.id === null && isRunning(instead.answer);
    if (!isAttested && probeResult === null && !runs) return;
    const request = `stop server ${old.id} on ${old.addresses[0]?.host}; this command waits for that`;
    steps.show('stopOld', { id: old.id }, request);
    await ports.pause(POLL_MS);
  }
}
