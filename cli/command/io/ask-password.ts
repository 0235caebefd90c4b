import { openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { ReadStream } from 'node:tty';
import { unlessThrown } from '../../../lib/error-code.ts';
import { InvocationError } from '../exit.ts';

/**
 * Asks for a password on the terminal, without echo. Standard input stays free for data. Resolves
 * with null if there is no terminal.
 *
 * @throws InvocationError at Ctrl-D
 */
export async function askPassword(prompt: string): Promise<string | null> {
  const input = process.stderr.isTTY ? unlessThrown(openTerminal, null) : null;
  if (input === null) return null;
  // Without an output, readline edits the line and shows nothing. The echo is off from here on.
  const lines = createInterface({ input, terminal: true, historySize: 0 });
  process.stderr.write(prompt);
  try {
    return await new Promise<string>((resolve, reject) => {
      lines.once('line', resolve);
      lines.once('close', () => reject(new InvocationError('no password was entered')));
      lines.once('SIGINT', () => {
        lines.close();
        process.kill(process.pid, 'SIGINT');
      });
    });
  } finally {
    lines.close();
    input.destroy();
    process.stderr.write('\n');
  }
}

function openTerminal(): ReadStream {
  // Windows needs write access to switch the echo off.
  return new ReadStream(
    process.platform === 'win32' ? openSync('//./CONIN$', 'r+') : openSync('/dev/tty', 'r'),
  );
}
