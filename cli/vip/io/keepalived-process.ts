import { readdir, readFile, readlink } from 'node:fs/promises';
import { isRunning } from '../../../lib/io/is-running.ts';
import { ifGoneOrHidden } from '../../../lib/io/proc-errors.ts';

/** Resolves with false only if it is certain that no keepalived runs in this network namespace. */
export async function mayKeepalivedRun(): Promise<boolean> {
  const own = await readlink('/proc/self/ns/net');
  // With hidepid, the list lacks the processes of root. Process 1 stands for them.
  for (const pid of new Set([1, ...(await readdir('/proc')).map(Number).filter(Boolean)])) {
    const name = await readFile(`/proc/${pid}/comm`, 'utf8').catch(ifGoneOrHidden(null));
    if (name === null && isRunning(pid)) return true;
    if (name !== 'keepalived\n') continue;
    if ((await readlink(`/proc/${pid}/ns/net`).catch(() => own)) === own) return true;
  }
  return false;
}

/** Resolves with false only if it is certain that a process is not keepalived. */
export async function mayBeKeepalived(pid: number): Promise<boolean> {
  const program = await readlink(`/proc/${pid}/exe`).catch(() => null);
  if (program !== null) return /\/keepalived( \(deleted\))?$/.test(program);
  // It is empty for zombies and threads of the kernel, which have no program.
  const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => null);
  return line === null ? isRunning(pid) : /^[^\0]*keepalived/.test(line);
}
