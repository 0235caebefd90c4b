import { type Declaration, defineCommand } from '../../command/command.ts';
import { CommandError, Exit } from '../../command/exit.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { JOIN_OPTIONS, joinServer } from './join-server.ts';
import { ADDRESS_WORD, checkIsFree, memberAt, newMember } from './new-member.ts';
import { openEnsemble } from './running-ensemble.ts';
import { Steps } from './steps.ts';

const TEXT = {
  name: 'member add',
  description:
    'Adds a server to a running Okapi or Apache ZooKeeper ensemble. If the server is not running ' +
    'yet, the command prints what to run on its machine, and waits. The server joins without a ' +
    'vote, and becomes a voter once it has caught up. The ensemble needs reconfigEnabled=true. ' +
    'If the command is interrupted, run it again.',
  operands: { address: ADDRESS_WORD },
  options: {
    observer: { describe: 'keep the server as a non-voting observer' },
    ...JOIN_OPTIONS,
    ...CLIENT_OPTIONS,
  },
  examples: [
    ['member add zk4 --server zk1 --auth digest:super', 'use the same ports as the other members'],
    ["member add 'zk4:2888:3888;2181' --id 7 --server zk1", 'with explicit ports and ID'],
    ['member add zk4 --server zk1 --write /etc/okapi/zoo.cfg', 'prepare the new machine'],
  ],
} as const satisfies Declaration;

export const memberAdd = defineCommand(TEXT, async (args, context) => {
  const { ports, ensemble, config } = await openEnsemble(args, context);
  const named = newMember(args.address, {
    id: args.id,
    config,
    usesTls: ports.servers.usesTls,
  });
  const own = args.observer ? { ...named, role: 'observer' as const } : named;
  const steps = new Steps(args, ports.out);
  const joiningPorts = { args, ports, steps };
  const admits = args.admit;
  const present = memberAt(own, config);
  if (present !== undefined) {
    const { id, role } = present;
    if (role !== own.role && role === 'observer') {
      // An interrupted command has admitted it.
      const promotion = { ensemble, config, own: { ...present, role: own.role }, leaving: [] };
      if (admits) return await joinServer(promotion, joiningPorts);
      throw new CommandError(`server ${id} is an observer already; run okapi member promote ${id}`);
    }
    steps.show('present', { id, role }, `server ${id} is a member already`);
    return Exit.FINE;
  }
  checkIsFree(own, config);
  await ensemble.checkIsChangeable(config);
  return await joinServer({ ensemble, config, own, leaving: [], admits }, joiningPorts);
});
