import { okapiVersion, serverVersion } from '../../io/version.ts';
import { type Declaration, defineCommand } from '../command.ts';
import { Exit } from '../exit.ts';

const TEXT = {
  name: 'version',
  description: 'Prints the Okapi version, and the version that it reports to clients.',
  acceptsMoreOperands: true,
  examples: [],
} as const satisfies Declaration;

export const version = defineCommand(TEXT, async (_, { out }) => {
  out.line(`okapi ${okapiVersion()} (ZooKeeper ${serverVersion()})`);
  return Exit.FINE;
});
