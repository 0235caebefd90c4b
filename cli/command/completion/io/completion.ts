import { type Declaration, defineCommand } from '../../command.ts';
import { Exit, InvocationError } from '../../exit.ts';
import { COMPLETION_SCRIPTS } from '../scripts.ts';

const SHELLS = [...COMPLETION_SCRIPTS.keys()];

const TEXT = {
  name: 'completion',
  description:
    'Prints a shell completion script for commands, options and znode paths. Paths are read ' +
    'from the servers given by -s or OKAPI_SERVER. The script calls okapi, which must be in ' +
    'the PATH.',
  operands: { shell: { describe: SHELLS.join(', ') } },
  examples: [
    ['completion bash >> ~/.bashrc', 'for bash'],
    ['completion zsh >> ~/.zshrc', 'for zsh, after compinit'],
    ['completion fish > ~/.config/fish/completions/okapi.fish', 'for fish'],
  ],
} as const satisfies Declaration;

export const completion = defineCommand(TEXT, async ({ shell }, { out }) => {
  if (!SHELLS.includes(shell)) {
    throw new InvocationError(`${shell} is not supported; write one of ${SHELLS.join(', ')}`);
  }
  out.line(COMPLETION_SCRIPTS.get(shell)!);
  return Exit.FINE;
});
