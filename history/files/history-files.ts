import { hasCode } from '../../lib/error-code.ts';
import type { ScratchFile } from '../../lib/spool.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import type { Disk, Progress, ReadableFile } from '../../storage/ports.ts';
import type { GzipCodec } from '../../storage/snapshot/snapshot-stream.ts';
import { HistoryError } from './history-error.ts';

export type HistoryPorts = {
  readonly disk: Disk;
  readonly gzip: GzipCodec;
  /** Without temporary files, a query about a large subtree reads the same files many times. */
  readonly openScratch?: (() => Promise<ScratchFile>) | undefined;
  /** Receives the progress of opening. */
  readonly progress?: Progress;
};

/** What the parts of a history read files with. */
export type FileSource = HistoryPorts & { readonly signal: AbortSignal | undefined };

/**
 * Opens a file for one use. Nothing stays open between two reads, so a purge frees its space.
 *
 * @throws HistoryError FILES_CHANGED if the file no longer exists
 */
export async function withFile<T>(
  file: ZxidFile,
  { disk, signal }: FileSource,
  use: (opened: ReadableFile) => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted();
  const opened = await disk.openForReading(file.path).catch((error: unknown) => {
    throw hasCode(error, 'ENOENT') ? filesChanged(file) : error;
  });
  try {
    return await use(opened);
  } finally {
    await opened.close();
  }
}

export function filesChanged({ name }: ZxidFile): HistoryError {
  return new HistoryError(
    { code: 'FILES_CHANGED', file: name },
    `cannot read the history: ${name} was purged or changed meanwhile`,
    'try again',
  );
}
