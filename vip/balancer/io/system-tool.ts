import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import type { Tool } from '../tool.ts';

/** Returns a program of this machine, which is looked for in the folders of root, too. */
export function systemTool(name: 'ipvsadm' | 'conntrack'): Tool {
  return async (args, input = '') => {
    const { PATH = '' } = process.env;
    const child = spawn(name, args, {
      env: { ...process.env, LC_ALL: 'C', PATH: `${PATH}:/usr/sbin:/sbin` },
    });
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
