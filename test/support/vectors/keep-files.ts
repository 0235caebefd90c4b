import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

/** FileHeader: magic, version, dbid. */
const LOG_HEADER_BYTES = 16;

/**
 * Copies logs and snapshots; of logs the entries alone, without the 64 MiB of zeros that were
 * allocated for more.
 */
export async function keepFiles(dataDir: string, to: string): Promise<void> {
  const target = path.join(to, 'version-2');
  await mkdir(target, { recursive: true });
  const source = path.join(dataDir, 'version-2');
  for (const file of await readdir(source)) {
    const bytes = await readFile(path.join(source, file));
    const isLog = file.startsWith('log.');
    await writeFile(path.join(target, file), isLog ? bytes.subarray(0, logEnd(bytes)) : bytes);
  }
}

/**
 * Where the last entry ends: entry = long checksum, int length, bytes, byte 'B'; a length of 0 is
 * no entry.
 */
function logEnd(log: Buffer): number {
  let at = LOG_HEADER_BYTES;
  while (at + 12 <= log.length) {
    const length = log.readInt32BE(at + 8);
    if (length === 0) break;
    at += 12 + length + 1;
  }
  return at;
}
