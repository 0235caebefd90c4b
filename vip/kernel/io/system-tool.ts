import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import type { Tool } from '../command-shell.ts';

/** Returns the environment of the system's programs, which are also in the folders of root. */
export function toolEnvironment(): NodeJS.ProcessEnv {
  const { PATH = '' } = process.env;
  return { ...process.env, LC_ALL: 'C', PATH: `${PATH}:/usr/sbin:/sbin` };
}

/** Returns a program of this machine. After `signal` has ended it, the result is null. */
export function systemTool(name: 'ipvsadm' | 'conntrack' | 'arping', signal?: AbortSignal): Tool {
  return async (args, input = '') => {
    const child = spawn(name, args, { env: toolEnvironment(), signal });
    const end = new Promise<number | 'missing' | null>((resolve) => {
      child.on('error', () => resolve('missing'));
      child.on('close', resolve);
    });
    // It may end before it has read everything.
    child.stdin.on('error', () => {});
    child.stdin.end(input);
    const [output, error, status] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      end,
    ]);
    return status === 'missing' ? null : { status, output, error };
  };
}
