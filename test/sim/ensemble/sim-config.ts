import { parseConfig } from '../../../config/config.ts';
import type { Config } from '../../../config/config-type.ts';
import { loadConfig } from '../../../config/load-config.ts';
import { decodeText } from '../../../lib/decode-text.ts';
import { diskError, type SimDisk } from '../disk.ts';

export const CONFIG_FILE = '/zoo.cfg';
export const MEMBERS_FILE = '/data/version-2/members';

/** Reads the configuration from a simulated disk, as the command does at the start of a server. */
export async function readSimConfig(disk: SimDisk): Promise<Config> {
  const read = (path: string): string | null => {
    if (disk.isSpoiled(path)) throw diskError('EIO', `read ${path}`);
    const bytes = disk.contentOf(path);
    return bytes === undefined ? null : decodeText(bytes);
  };
  const content = read(CONFIG_FILE);
  if (content === null) throw new Error(`there is no ${CONFIG_FILE}`);
  const source = { file: CONFIG_FILE, text: content, systemProperties: new Map() };
  const ports = {
    disk,
    readText: async (path: string) => read(path),
    environmentVariable: () => undefined,
  };
  const { config } = await loadConfig(source, ports, parseConfig);
  return config;
}
