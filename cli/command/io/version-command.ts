import { okapiVersion, serverVersion } from '../../io/version.ts';
import type { Command } from '../command.ts';
import { Exit } from '../exit.ts';

export const version: Command = {
  text: {
    name: 'version',
    description: 'Prints the Okapi version, and the version that it reports to clients.',
    operands: [],
    acceptsMoreOperands: true,
    options: [],
    examples: [],
  },
  run: async (_, { out }) => {
    out.line(`okapi ${okapiVersion()} (ZooKeeper ${serverVersion()})`);
    return Exit.FINE;
  },
};
