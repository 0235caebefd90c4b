import { JuteError } from 'jute-ts';
import { TextMap } from '../../lib/text-map.ts';
import { compareInt64, INT64_MINUS_ONE } from '../../protocol/int64.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { type PathBytes, parentOf } from '../../protocol/path-bytes.ts';
import { isCreate } from '../../protocol/write-request.ts';
import type { Database } from '../../storage/database.ts';
import type { DataFiles, ZxidFile } from '../../storage/files/data-directories.ts';
import { zxidOf } from '../../storage/log/txn-log-format.ts';
import { TxnLogReader } from '../../storage/log/txn-log-reader.ts';
import { parseSnapshotFileName } from '../../storage/snapshot/snapshot-format.ts';
import { type ScanPorts, scanSnapshotFile } from '../../storage/snapshot/snapshot-scan.ts';
import { PersistedOffset } from '../../storage/tree/node-record.ts';
import { UnsupportedTxnError } from '../../storage/txn/txn-codec.ts';
import { TxnScanner } from '../../storage/txn/txn-scanner.ts';
import { unlessDamaged } from '../backup-error.ts';

/** What clients are known to have received after the state that a new history begins with. */
export type LaterHistory = {
  /** By path, the next sequence number of the state's znodes, where it is higher than theirs. */
  readonly sequences: Pick<TextMap<number>, 'get'>;
  /** The longest timeout of a session; 0 if there was none. */
  readonly longestTimeoutMs: number;
  /** Names of the files that could not be read to their end. */
  readonly damaged: readonly string[];
};

export const NO_LATER_HISTORY: LaterHistory = {
  sequences: new TextMap(),
  longestTimeoutMs: 0,
  damaged: [],
};

/**
 * Reads what follows a state in these files. Damage ends only its file, because it is a reason to
 * restore an earlier state.
 *
 * @throws BackupError if a store is unavailable; the disk's errors
 */
export async function readLaterHistory(
  database: Database,
  { logs, snapshots }: DataFiles,
  ports: ScanPorts,
): Promise<LaterHistory> {
  const isLater = (file?: ZxidFile): boolean =>
    file === undefined || compareInt64(file.zxid, database.lastTxnZxid) > 0;
  const reader = new LaterReader(database, ports);
  const read = async (file: ZxidFile, reading: Promise<void>): Promise<void> => {
    const result = await unlessDamaged(reading).catch((error: NodeJS.ErrnoException) => {
      const isMalformed = error instanceof JuteError || error instanceof UnsupportedTxnError;
      // A running server can purge its files.
      if (isMalformed || error.code === 'EIO' || error.code === 'ENOENT') return null;
      throw error;
    });
    if (result === null) reader.damaged.push(file.name);
  };
  for (const log of logs.filter((_, at) => isLater(logs[at + 1]))) {
    await read(log, reader.readLog(log));
  }
  for (const file of snapshots.filter(isLater)) await read(file, reader.readSnapshot(file));
  return reader;
}

class LaterReader implements LaterHistory {
  readonly sequences: TextMap<number> = new TextMap();
  readonly damaged: string[] = [];
  longestTimeoutMs = 0;
  readonly #database: Database;
  readonly #ports: ScanPorts;

  constructor(database: Database, ports: ScanPorts) {
    this.#database = database;
    this.#ports = ports;
  }

  async readLog({ path }: ZxidFile): Promise<void> {
    const log = await TxnLogReader.open(path, this.#ports.disk, { afterZxid: INT64_MINUS_ONE });
    const scanner = new TxnScanner();
    try {
      do {
        while (log.next()) {
          if (compareInt64(zxidOf(log.txn), this.#database.lastTxnZxid) <= 0) continue;
          const { type, op, ops } = scanner.scan(log.txn);
          if (type === OpCode.createSession) this.#noteSession(op.value);
          for (const it of [op, ...ops]) {
            const parent = isCreate(it.type) ? parentOf(it) : null;
            if (parent !== null) this.#noteSequence(parent, it.value);
          }
        }
      } while (await log.fill());
    } finally {
      await log.close();
    }
  }

  async readSnapshot({ name, path, zxid }: ZxidFile): Promise<void> {
    const { compression } = parseSnapshotFileName(name)!;
    // Only the checksum at its end shows whether the numbers are right.
    const found = new LaterReader(this.#database, this.#ports);
    await scanSnapshotFile({ kind: 'file', path, compression, zxid }, this.#ports, {
      session: (_id, timeoutMs) => found.#noteSession(timeoutMs),
      node: (it) => found.#noteSequence(it, it.stat.getInt32(it.statAt + PersistedOffset.CVERSION)),
    });
    this.#noteSession(found.longestTimeoutMs);
    for (const [parent, next] of found.sequences) this.#raise(parent, next);
  }

  #noteSession(timeoutMs: number): void {
    this.longestTimeoutMs = Math.max(this.longestTimeoutMs, timeoutMs);
  }

  #noteSequence({ bytes, pathAt, pathBytes }: PathBytes, next: number): void {
    const { tree } = this.#database;
    const node = tree.findBytes(bytes, pathAt, pathBytes);
    if (node >= 0 && next > tree.cversion(node)) this.#raise(tree.path(node), next);
  }

  #raise(path: string, next: number): void {
    this.sequences.set(path, Math.max(next, this.sequences.get(path) ?? 0));
  }
}
