import type { Command } from '../../command.ts';
import { Exit, InvocationError } from '../../exit.ts';
import { COMPLETION_SCRIPTS } from '../scripts.ts';

const SHELLS = [...COMPLETION_SCRIPTS.keys()];

export const completion: Command = {
  text: {
    name: 'completion',
    description:
      'Prints a shell completion script for commands, options and znode paths. Paths are read ' +
      'from the servers given by -s or OKAPI_SERVER. The script calls okapi, which must be in ' +
      'the PATH.',
    operands: [{ name: 'shell', describe: SHELLS.join(', ') }],
    options: [],
    examples: [
      ['completion bash >> ~/.bashrc', 'for bash'],
      ['completion zsh >> ~/.zshrc', 'for zsh, after compinit'],
      ['completion fish > ~/.config/fish/completions/okapi.fish', 'for fish'],
    ],
  },
  run: async (args, { out }) => {
    const shell = args.operand(0);
    if (!SHELLS.includes(shell)) {
      throw new InvocationError(`${shell} is not supported; write one of ${SHELLS.join(', ')}`);
    }
    out.line(COMPLETION_SCRIPTS.get(shell)!);
    return Exit.FINE;
  },
};
