import { lstat, open, readdir, readFile, realpath } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import type { FileFacts, MachineFacts } from '../machine/machine-facts.ts';
import { findEntry } from './system-users.ts';

const START_BYTES = 65_536;

/** This machine. */
export const SYSTEM_MACHINE_FACTS: MachineFacts = {
  interfaces: () => readdir('/sys/class/net'),

  async addresses() {
    // An address with a label is listed under that label, as in `eth0:1`.
    return Object.entries(networkInterfaces()).flatMap(([label, all = []]) =>
      all
        .filter(({ address }) => !address.startsWith('127.') && address !== '::1')
        .map(({ address }) => ({ device: label.split(':')[0]!, ip: address })),
    );
  },

  async sysctl(name) {
    const text = await readFile(`/proc/sys/${name.replaceAll('.', '/')}`, 'utf8').catch(() => null);
    return text?.trim() ?? null;
  },

  async file(path): Promise<FileFacts | null> {
    const facts = await lstat(path).catch(() => null);
    if (facts === null) return null;
    const { mode, uid, gid } = facts;
    const start = facts.isFile() ? await readStart(path) : '';
    return { isFolder: facts.isDirectory(), mode, uid, gid, start };
  },

  realPath: (path) => realpath(path).catch(() => null),

  hasUser: async (name) => (await findEntry('passwd', name)) !== null,
};

async function readStart(path: string): Promise<string> {
  const file = await open(path).catch(() => null);
  if (file === null) return '';
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(START_BYTES), 0, START_BYTES, 0);
    return buffer.toString('latin1', 0, bytesRead);
  } finally {
    await file.close();
  }
}
