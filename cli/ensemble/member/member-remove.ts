import { toServerId } from '../../../election/membership/server-id.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { judgeChange, statesOf, summaryOf, summaryText } from './judge-change.ts';
import { ID_WORD, idIn, memberWithId } from './member-id.ts';
import { changed, openEnsemble } from './running-ensemble.ts';
import { Steps } from './steps.ts';

const TEXT = {
  name: 'member remove',
  description:
    'Removes one or more members from a running ensemble in a single step. It refuses if the ' +
    'remaining voters would have no quorum, or tolerate no failure.\n\n' +
    'A removed server keeps following the leader, without a vote, until you stop it. If the ' +
    'command is interrupted, run it again.',
  operands: { id: { ...ID_WORD, isRepeated: true } },
  options: {
    force: { describe: 'proceed even if the remaining members cannot tolerate a failure' },
    ...CLIENT_OPTIONS,
  },
  examples: [['member remove 4 5 --server zk1 --auth digest:super', 'from five members to three']],
} as const satisfies Declaration;

export const memberRemove = defineCommand(TEXT, async (args, context) => {
  const { ports, ensemble, config } = await openEnsemble(args, context);
  const steps = new Steps(args, ports.out);
  const ids = args.id.map(idIn);
  // One change removes all of them, so an interrupted command has removed all or none.
  if (!ids.some((id) => config.servers.has(id))) {
    const text = `server ${ids.join(' and ')}: not a member, so nothing is changed; the members are ${[...config.servers.keys()].join()}`;
    steps.show('absent', { ids }, text);
    return Exit.FINE;
  }
  const lines = args.id.map((word) => memberWithId(word, config));
  const leaving = lines.map(({ id }) => toServerId(id));
  await ensemble.checkIsChangeable(config);
  const after = changed(config, { leaving });
  const states = statesOf(await ensemble.learnSettled(config));
  const { refusal, canBeForced, remarks } = judgeChange(config, after, states);
  if (refusal !== null && !(canBeForced && args.force)) {
    throw new CommandError(canBeForced ? `${refusal}; --force removes it nevertheless` : refusal);
  }
  await ensemble.change(config, { leaving });
  const names = lines.map(({ id, addresses }) => `server ${id} on ${addresses[0]?.host}`);
  const text = `${names.join(', ')}: removed. Stop ${lines.length === 1 ? 'it' : 'them'} now.`;
  steps.show(
    'removed',
    { ids: leaving, ...summaryOf(after, states) },
    text,
    summaryText(after, states),
  );
  steps.remarks(remarks);
  return Exit.FINE;
});
