import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { HOME } from '../host/folders.ts';
import { bash, runProgram } from '../host/run-program.ts';

export const CACHE: string = `${HOME}/cache`;

/**
 * Returns the folder that a script fills, and runs it only if it has not run before. So the script
 * must name all that the result depends on. Its mounts and processes end with it.
 */
export async function cached(
  { name, script }: { readonly name: string; readonly script: string },
  signal: AbortSignal,
): Promise<string> {
  const folder = `${CACHE}/${name}-${createHash('sha256').update(script).digest('hex').slice(0, 16)}`;
  if (existsSync(folder)) return folder;
  await mkdir(CACHE, { recursive: true, mode: 0o700 });
  const cwd = await mkdtemp(`${folder}.`);
  try {
    const unshare = ['unshare', '--mount', '--pid', '--kill-child', '--mount-proc'];
    await runProgram([...unshare, ...bash(`umask 022\n${script}`)], { cwd, signal });
    // Another run may have been faster.
    if (!existsSync(folder)) await rename(cwd, folder);
    return folder;
  } finally {
    await rm(cwd, { recursive: true, force: true, maxRetries: 10 });
  }
}
