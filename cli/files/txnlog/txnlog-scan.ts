import { basename } from 'node:path';
import type { Int64 } from 'jute-ts';
import { zxidOf } from '../../../storage/log/txn-log-format.ts';
import {
  type LogFileEnd,
  TxnLogReader,
  type TxnLogReaderOptions,
} from '../../../storage/log/txn-log-reader.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { Output } from '../../output/output.ts';

/**
 * A log entry with a correct checksum; `bytes` is a view that is valid until the visitor returns.
 */
export type ScannedEntry = {
  readonly zxid: Int64;
  readonly bytes: Buffer;
  /** Offset of the entry in the file. */
  readonly offset: number;
};

/** End of a file. */
export type ScanEnd = {
  readonly kind: LogFileEnd['kind'] | 'damaged';
  /** Offset after the last good entry. */
  readonly offset: number;
  readonly fileBytes: number;
  /** Description of what follows; empty for zeros and the end of the file. */
  readonly problem: string;
};

/**
 * Limit of attempts at a file that a server is writing. Each attempt reads further than the one
 * before.
 */
const MAX_ATTEMPTS = 100;

/**
 * Reads all entries of a log file, which a server can be writing to. Damage is part of the result.
 *
 * @throws the disk's errors; errors of the visitor; OutputClosedError
 */
export async function scanLog(
  path: string,
  options: Pick<TxnLogReaderOptions, 'afterZxid'>,
  ports: Pick<DiskPorts, 'disk' | 'progress'> & { readonly out: Pick<Output, 'drained'> },
  visit: (entry: ScannedEntry) => void,
): Promise<ScanEnd> {
  let seenBytes = 0;
  let fileBytes = 0;
  ports.progress.begin(`reading ${basename(path)}`, null);
  try {
    for (let attempt = 1; ; attempt++) {
      try {
        return await scanOnce(seenBytes);
      } catch (error) {
        if (!(error instanceof RecoveryError)) throw error;
        const offset = error.offset ?? 0;
        // The server can have written these bytes since they were read, so they count as damaged
        // only if the next attempt fails at the same offset.
        if (error.code === 'DAMAGED_LOG' && offset > seenBytes && attempt < MAX_ATTEMPTS) {
          seenBytes = offset;
          continue;
        }
        return { kind: 'damaged', offset, fileBytes, problem: error.message };
      }
    }
  } finally {
    ports.progress.end();
  }

  async function scanOnce(skippedBytes: number): Promise<ScanEnd> {
    const reader = await TxnLogReader.open(path, ports.disk, options);
    fileBytes = reader.fileBytes;
    ports.progress.begin(`reading ${basename(path)}`, fileBytes);
    try {
      do {
        while (reader.next()) {
          const { txn: bytes, offset } = reader;
          if (offset >= skippedBytes) visit({ zxid: zxidOf(bytes), bytes, offset });
        }
        ports.progress.advance(reader.offset);
        await ports.out.drained();
      } while (await reader.fill());
      const end = reader.end ?? { kind: 'clean' as const, offset: fileBytes, problem: '' };
      return { ...end, fileBytes };
    } finally {
      await reader.close();
    }
  }
}
