import { createReadStream } from 'node:fs';
import type { SizeSource } from '../../config/declared-config.ts';
import { decodeText } from '../../lib/decode-text.ts';

/**
 * Returns the function that reads the declared size of an ensemble. It never guesses: it resolves
 * with a whole number from 0, or rejects with `<why>; <remedy>`.
 */
export function declaredSizeReader(source: SizeSource): () => Promise<number> {
  switch (source.kind) {
    case 'number':
      return async () => source.size;
    case 'file':
      return () => readSizeFile(source.path);
    case 'statefulSet': {
      let reader: Promise<() => Promise<number>> | undefined;
      return async () => {
        // Other servers do not need the memory for HTTPS.
        reader ??= import('./stateful-set-scale.ts').then((it) => it.scaleReader(source.name));
        return (await reader)();
      };
    }
  }
}

/** The file is read every few seconds, also if the path names a large one by mistake. */
const MAX_FILE_BYTES = 1024;

async function readSizeFile(path: string): Promise<number> {
  const remedy = 'write the number of members into it, such as 3';
  let bytes: Buffer;
  try {
    bytes = Buffer.concat(await createReadStream(path, { end: MAX_FILE_BYTES }).toArray());
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw new Error(`${path} does not exist; ${remedy}`, { cause });
    throw new Error(`${path} is unreadable (${code}); make it a file that the server may read`, {
      cause,
    });
  }
  const text = decodeText(bytes).trim();
  if (bytes.length <= MAX_FILE_BYTES && /^\d{1,9}$/.test(text)) return Number(text);
  throw new Error(`${path} ${text === '' ? 'is empty' : 'is not a single number'}; ${remedy}`);
}
