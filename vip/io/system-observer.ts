import { readFileSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { unlessThrown } from '../../lib/error-code.ts';
import { ifGoneOrHidden } from '../../lib/io/proc-errors.ts';
import type { Observer, ProcessFacts } from '../checks/observer.ts';
import { KernelMonitor, LINKS } from '../kernel/io/kernel-monitor.ts';

const INTERFACES = '/sys/class/net';
/** Flag of an interface that is switched on (IFF_UP). */
const IS_UP = 1;

/** Observes this machine. */
export class SystemObserver implements Observer {
  /** Scan of the process list that is in flight. Checks that come at the same time share it. */
  #processes: Promise<readonly ProcessFacts[]> | null = null;

  async isInterfaceUp(name: string): Promise<boolean> {
    const flags = readAttribute(name, 'flags');
    if (flags === null || (Number(flags) & IS_UP) === 0) return false;
    // Some virtual interfaces never know whether they have a link.
    const state = readAttribute(name, 'operstate')?.trim();
    return state === 'up' || state === 'unknown';
  }

  watchInterfaces(onChange: (names: readonly string[] | null) => void): () => void {
    const monitor = new KernelMonitor(LINKS);
    monitor.watch((lines) => {
      const names = lines.flatMap((line) => /^(?:Deleted )?\d+: ([^\s:@]+)/.exec(line)?.[1] ?? []);
      // Any other line says that events were lost.
      onChange(names.length === lines.length ? names : null);
    });
    return () => monitor.close();
  }

  processes(): Promise<readonly ProcessFacts[]> {
    this.#processes ??= readProcesses().finally(() => {
      this.#processes = null;
    });
    return this.#processes;
  }

  readFile(path: string): Promise<string | null> {
    return readFile(path, 'utf8').catch(() => null);
  }

  async writeFile(path: string, text: string, overwrites: boolean): Promise<void> {
    await writeFile(path, text, { flag: overwrites ? 'w' : 'wx' }).catch(() => {});
  }
}

async function readProcesses(): Promise<readonly ProcessFacts[]> {
  const ids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  const found: ProcessFacts[] = [];
  // One after the other, so that other file operations do not wait behind hundreds of reads.
  for (const id of ids) {
    const commandLine = await readFile(`/proc/${id}/cmdline`, 'utf8').catch(ifGoneOrHidden(''));
    // Threads of the kernel and processes that have ended have none.
    if (commandLine === '') continue;
    const name = (await readFile(`/proc/${id}/comm`, 'utf8').catch(ifGoneOrHidden(''))).trimEnd();
    found.push({ name, commandLine: commandLine.replace(/\0+$/, '').split('\0') });
  }
  return found;
}

/** The kernel answers from memory, in a tenth of the time that the thread pool would take. */
function readAttribute(name: string, attribute: string): string | null {
  return unlessThrown(() => readFileSync(`${INTERFACES}/${name}/${attribute}`, 'utf8'), null);
}
