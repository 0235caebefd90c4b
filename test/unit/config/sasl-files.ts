import type { SaslFiles } from '../../../config/sasl/jaas-section.ts';
import { decodeText } from '../../../lib/decode-text.ts';

/** Returns files in memory, by path. Reading one whose content is an Error fails with it. */
export function filesOf(contents: Readonly<Record<string, string | Buffer | Error>>): SaslFiles {
  const read = (path: string): Buffer | null => {
    const content = contents[path];
    if (content instanceof Error) throw content;
    return content === undefined ? null : Buffer.from(content);
  };
  return {
    readText: async (path) => (path in contents ? decodeText(read(path)!) : null),
    disk: {
      listDirectory: async (directory) =>
        Object.keys(contents)
          .filter((path) => path.startsWith(`${directory}/`))
          .map((path) => ({ name: path.slice(directory.length + 1), kind: 'file' })),
      openForReading: async (path) => {
        const bytes = read(path);
        if (bytes === null) throw Object.assign(new Error(`no ${path}`), { code: 'ENOENT' });
        return {
          bytes: bytes.length,
          read: async (target, offset, length, position) =>
            bytes.copy(target, offset, position, position + length),
          close: async () => {},
        };
      },
    },
  };
}
