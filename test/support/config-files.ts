import path from 'node:path';
import type { ConfigFiles } from '../../vip/config/config-files.ts';
import { type LoadedConfig, loadConfig } from '../../vip/config/load-config.ts';

/** Returns files by path, for tests. */
export function memoryFiles(texts: Readonly<Record<string, string>>): ConfigFiles {
  const paths = Object.keys(texts).map((name) => path.posix.normalize(name));
  return {
    async read(name) {
      const text = texts[path.posix.normalize(name)];
      if (text !== undefined) return { kind: 'text', text };
      return { kind: paths.some((it) => it.startsWith(`${name}/`)) ? 'folder' : 'missing' };
    },
    async list(folder) {
      const start = folder === '.' ? '' : `${folder}/`;
      const inside = paths.filter((it) => it.startsWith(start));
      return [...new Set(inside.map((it) => it.slice(start.length).split('/')[0]!))];
    },
  };
}

/** Loads a configuration of a machine `ka1.example.org`; further files are those it includes. */
export function loadText(
  text: string,
  options: {
    readonly others?: Readonly<Record<string, string>>;
    readonly hostName?: string;
    readonly configId?: string;
  } = {},
): Promise<LoadedConfig> {
  return loadConfig('keepalived.conf', {
    hostName: options.hostName ?? 'ka1.example.org',
    configId: options.configId,
    files: memoryFiles({ 'keepalived.conf': text, ...options.others }),
    environmentVariable: (name) => (name === 'ROOM' ? 'east' : undefined),
  });
}
