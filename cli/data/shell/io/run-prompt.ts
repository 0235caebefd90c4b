import type { CommandEntry } from '../../../command/command.ts';
import type { Environment } from '../../../command/environment.ts';
import { CommandError } from '../../../command/exit.ts';
import { visibleLine } from '../../../output/visible-text.ts';
import { type Completion, completeLine } from '../complete-line.ts';
import { maySave } from '../saved-lines.ts';
import type { Shell } from '../shell.ts';
import type { ShellSession } from '../shell-session.ts';
import { HistoryFile } from './history-file.ts';
import { Terminal } from './terminal.ts';

/** Longest wait for the children of a znode after Tab, during which keys have no effect. */
const COMPLETION_TIMEOUT_MS = 2000;

export type PromptPorts = Pick<Environment, 'out' | 'style' | 'pause'> & {
  readonly session: ShellSession;
  readonly entries: readonly CommandEntry[];
  /** Receives the function that prints while a line is being typed. */
  onTerminal(printAbove: (print: () => void) => void): void;
};

/** Reads and runs lines until `quit` or Ctrl-D. */
export async function runPrompt(shell: Shell, ports: PromptPorts): Promise<void> {
  const { session, entries, out } = ports;
  const children = async (path: string): Promise<readonly string[]> => {
    if (!session.isConnected) return [];
    const names = session.client.getChildren(path).catch(() => []);
    return (await Promise.race([names, ports.pause(COMPLETION_TIMEOUT_MS)])) ?? [];
  };
  const complete = (line: string): Promise<Completion> =>
    completeLine(line, { entries, workingDirectory: shell.workingDirectory, children });
  const file = new HistoryFile((text) => out.error(text));
  const terminal = new Terminal(file.load(), complete);
  ports.onTerminal((print) => terminal.printAbove(print));
  let interrupt = (): void => {};
  // A command that listens itself gets the signal alone, as `edit` does while its editor runs.
  process.on('SIGINT', () => process.listenerCount('SIGINT') === 1 && interrupt());
  while (!shell.hasEnded) {
    out.flush();
    const line = await terminal.readLine(promptOf(shell, ports));
    if (line === null) return;
    if (maySave(line, (name) => shell.knows(name))) file.add(line);
    const stop = new AbortController();
    await new Promise<void>((resolve, reject) => {
      interrupt = () => {
        terminal.discardPasted();
        process.stdout.write('\n');
        // A second Ctrl-C leaves a command behind that waits for something else than the session.
        if (stop.signal.aborted) resolve();
        stop.abort(new CommandError('interrupted; what was already sent may have been executed'));
      };
      shell.runLine(line, stop.signal).then(resolve, reject);
    });
    interrupt = () => {};
  }
}

/** Returns a prompt such as `zk1:2181 /app> `, which leaves half of the line for the command. */
function promptOf(shell: Shell, { session, style }: PromptPorts): string {
  const [, first, more, chroot] = /^([^,/]*)(,?)[^/]*(.*)$/s.exec(session.servers)!;
  const servers = `${first}${more && ',…'}${chroot}`;
  const path = [...visibleLine(shell.workingDirectory)];
  const room = Math.max(Math.floor(style.width / 2) - servers.length - 3, 16);
  const shown = path.length > room ? `…${path.slice(1 - room).join('')}` : path.join('');
  return `${visibleLine(servers)} ${shown}> `;
}
