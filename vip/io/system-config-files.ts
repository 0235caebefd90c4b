import { readdir, readFile } from 'node:fs/promises';
import { decodeText } from '../../lib/decode-text.ts';
import type { ConfigFiles, ConfigText } from '../config/config-files.ts';

/** The files of this machine. */
export const SYSTEM_CONFIG_FILES: ConfigFiles = {
  async read(path): Promise<ConfigText> {
    try {
      return { kind: 'text', text: decodeText(await readFile(path)) };
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === 'ENOENT' || code === 'ENOTDIR') return { kind: 'missing' };
      if (code === 'EISDIR') return { kind: 'folder' };
      return { kind: 'unreadable', reason: code === 'EACCES' ? 'permission denied' : message };
    }
  },

  async list(folder) {
    return readdir(folder).catch(() => []);
  },
};
