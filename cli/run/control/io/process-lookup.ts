import { execFile } from 'node:child_process';
import { readFile, readlink, realpath } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { isRunning } from '../../../../lib/io/is-running.ts';

/** A process that may be the server of a pid file. */
export type FoundProcess =
  | { readonly kind: 'ended' }
  /** A process has the number, and cannot be examined. */
  | { readonly kind: 'unknown'; readonly why: string }
  | { readonly kind: 'server' }
  /** Apache's server with another configuration file, and its working directory, if known. */
  | { readonly kind: 'apache'; readonly configFile: string; readonly directory: string | null }
  /** Another program, which has received the number of a server that has ended. */
  | { readonly kind: 'other'; readonly command: string };

const PS_TIMEOUT_MS = 10_000;
const JAVA_SERVER = /\.(QuorumPeerMain|ZooKeeperServerMain)$/;
const OKAPI_SERVER = /^(server|start-foreground)$/;

/** Finds out whether a process is a server with this configuration file, of Okapi or Apache's. */
export async function lookUpProcess(pid: number, configFile: string): Promise<FoundProcess> {
  if (!isRunning(pid)) return { kind: 'ended' };
  try {
    return await (process.platform === 'linux' ? lookUpInProc : lookUpWithPs)(pid, configFile);
  } catch (error) {
    if (!isRunning(pid)) return { kind: 'ended' };
    return { kind: 'unknown', why: (error as Error).message.split('\n')[0]! };
  }
}

async function lookUpInProc(pid: number, configFile: string): Promise<FoundProcess> {
  const folder = `/proc/${pid}`;
  const [stat, commandLine] = await Promise.all([
    readFile(`${folder}/stat`, 'utf8'),
    readFile(`${folder}/cmdline`, 'utf8'),
  ]);
  // A zombie has ended, and its parent does not care.
  if (/^\d+ \(.*\) [ZX]/s.test(stat)) return { kind: 'ended' };
  const parts = commandLine.split('\0').filter((arg) => arg !== '');
  // A server with a secret among its arguments has replaced them by a title.
  const title = parts.length === 1 && parts[0]!.startsWith('okapi ') ? parts[0]! : null;
  const args = title?.split(' ') ?? parts;
  const directory = await readlink(`${folder}/cwd`).catch(() => null);
  const isServer = args.some((arg) => JAVA_SERVER.test(arg) || OKAPI_SERVER.test(arg));
  if (isServer) {
    if (`${title} `.includes(` ${configFile} `)) return { kind: 'server' };
    const wanted = await realPath(configFile);
    for (const arg of args) {
      if ((await realPath(path.resolve(directory ?? '/', arg))) === wanted)
        return { kind: 'server' };
    }
  }
  return otherProcess(args, directory);
}

async function lookUpWithPs(pid: number, configFile: string): Promise<FoundProcess> {
  const run = promisify(execFile);
  const { stdout } = await run('ps', ['-ww', '-o', 'stat=', '-o', 'args=', '-p', String(pid)], {
    timeout: PS_TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  const [, state, command] = /^(\S+)\s+(.+)$/.exec(stdout.trim()) ?? [];
  if (state === undefined || command === undefined) throw new Error('ps does not show it');
  if (state.startsWith('Z')) return { kind: 'ended' };
  const args = command.split(' ');
  const isServer = args.some((it) => JAVA_SERVER.test(it) || OKAPI_SERVER.test(it));
  if (isServer && command.includes(configFile)) return { kind: 'server' };
  return otherProcess(args, null);
}

function otherProcess(args: readonly string[], directory: string | null): FoundProcess {
  if (args.some((arg) => JAVA_SERVER.test(arg))) {
    return { kind: 'apache', configFile: path.resolve(directory ?? '/', args.at(-1)!), directory };
  }
  return { kind: 'other', command: args.join(' ') || 'a program of the system' };
}

/** Resolves links; a path that does not exist stays as it is. */
export function realPath(file: string): Promise<string> {
  return realpath(file).catch(() => file);
}
