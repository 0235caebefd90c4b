import { type Declaration, defineCommand } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { FORCE_OPTION, joinServer, WAIT_OPTION } from './join-server.ts';
import { ID_WORD, memberWithId } from './member-id.ts';
import { openEnsemble } from './running-ensemble.ts';
import { Steps } from './steps.ts';

const TEXT = {
  name: 'member promote',
  description: 'Promotes an observer to a voter once it has caught up.',
  operands: { id: ID_WORD },
  options: { ...WAIT_OPTION, ...FORCE_OPTION, ...CLIENT_OPTIONS },
  examples: [['member promote 4 --server zk1 --auth digest:super', 'make server 4 a voter']],
} as const satisfies Declaration;

export const memberPromote = defineCommand(TEXT, async (args, context) => {
  const { ports, ensemble, config } = await openEnsemble(args, context);
  const line = memberWithId(args.id, config);
  const steps = new Steps(args, ports.out);
  if (line.role === 'participant') {
    steps.show('present', { id: line.id }, `server ${line.id} is a voter already`);
    return Exit.FINE;
  }
  await ensemble.checkIsChangeable(config);
  const own = { ...line, role: 'participant' as const };
  // The server runs already, so none of its files is written.
  const given = { ...args, write: null, 'data-dir': null };
  return await joinServer({ ensemble, config, own, leaving: [] }, { args: given, ports, steps });
});
