import { tmpdir } from 'node:os';
import { openScratchFile } from '../../../lib/io/scratch-file.ts';
import type { ScratchFile } from '../../../lib/spool.ts';
import { CommandError } from '../exit.ts';

/** Opens a temporary file for what does not fit into the memory of a command. */
export async function openScratch(): Promise<ScratchFile> {
  const fail = ({ code, message }: NodeJS.ErrnoException): never => {
    throw new CommandError(
      `cannot write a temporary file in ${tmpdir()}: ${code ?? message}; set TMPDIR to a directory with free space`,
    );
  };
  const file = await openScratchFile().catch(fail);
  return { ...file, append: (bytes) => file.append(bytes).catch(fail) };
}
