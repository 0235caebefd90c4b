import { type Int64, JuteReader } from 'jute-ts';
import { compareInt64, incrementInt64, int64FromHex } from '../../../protocol/int64.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import { adler32 } from '../../../storage/adler32.ts';
import { Database } from '../../../storage/database.ts';
import { parseSnapshotFileName } from '../../../storage/snapshot/snapshot-format.ts';
import { loadSnapshotFile } from '../../../storage/snapshot/snapshot-loader.ts';
import { decompressed, fileChunks } from '../../../storage/snapshot/snapshot-stream.ts';
import type { DataTreeOptions } from '../../../storage/tree/data-tree.ts';
import { decodeTxn } from '../../../storage/txn/txn-codec.ts';
import { encoded } from '../../support/encode-txn.ts';
import type { SimDisk } from '../disk.ts';
import { SIM_GZIP } from '../sim-gzip.ts';
import { settingsFor, whyApacheRefuses } from './apache-snapshot.ts';
import type { History } from './history.ts';
import { Violation } from './violation.ts';

const PROPERTY = "Apache's view";

type NamedFile = { readonly path: string; readonly zxid: Int64 };

export type ApacheViewOptions = {
  readonly dataDir: string;
  readonly dataLogDir: string;
  readonly tree: DataTreeOptions;
  /** Zxid of the first transaction ever; null if there was none. */
  readonly firstZxid: Int64 | null;
  /** Whether the last log may end within an entry, as after a crash and before recovery. */
  readonly mayBeTorn: boolean;
};

/**
 * Returns the database that Apache's server would load from a data directory. It follows the rules
 * of FileTxnSnapLog and FileTxnLog, not those of Okapi: load the newest snapshot, then the logs
 * from the one that contains the next zxid. A log ends at its first incomplete entry, and the next
 * file follows. Apache's server checks nothing else, so the rest of the data must be correct here.
 *
 * @returns the database; null if there is no snapshot and the logs do not start with the first
 *   transaction
 * @throws Violation if Apache's server would not start
 */
export async function apacheView(
  disk: SimDisk,
  options: ApacheViewOptions,
): Promise<Database | null> {
  const snapshots = filesNamed(disk, `${options.dataDir}/version-2`, 'snapshot.');
  const logs = filesNamed(disk, `${options.dataLogDir}/version-2`, 'log.');
  const snapshot = snapshots.at(-1);
  const database =
    snapshot === undefined
      ? new Database(options.tree)
      : await snapshotDatabase(disk, snapshot, options.tree);
  const next = incrementInt64(database.lastProcessedZxid);
  const start = logs.findLastIndex(({ zxid }) => compareInt64(zxid, next) <= 0);
  if (snapshot === undefined && logs.length > 0) {
    const { firstZxid } = options;
    if (firstZxid === null || compareInt64(logs[0]!.zxid, firstZxid) !== 0) return null;
  }
  const files = logs.slice(Math.max(start, 0));
  for (const [index, log] of files.entries()) {
    const mayBeTorn = options.mayBeTorn && index === files.length - 1;
    replay(disk.contentOf(log.path)!, { ...log, mayBeTorn }, database);
  }
  return database;
}

/** Compares that database with the history. Returns false if there was none to compare. */
export async function checkApacheView(
  disk: SimDisk,
  history: History,
  options: Omit<ApacheViewOptions, 'firstZxid'>,
): Promise<boolean> {
  const firstZxid = history.txns[0]?.txn.header.zxid ?? null;
  const database = await apacheView(disk, { ...options, firstZxid });
  if (database === null) return false;
  history.check(database, PROPERTY);
  return true;
}

function filesNamed(disk: SimDisk, dir: string, prefix: string): NamedFile[] {
  const files: NamedFile[] = [];
  for (const path of disk.paths) {
    const start = `${dir}/${prefix}`;
    const name = path.startsWith(start) ? path.slice(start.length) : '';
    const zxid = int64FromHex(name.replace(/\.(gz|snappy)$/, ''));
    if (zxid !== undefined) files.push({ path, zxid });
  }
  return files.sort((a, b) => compareInt64(a.zxid, b.zxid));
}

async function snapshotDatabase(
  disk: SimDisk,
  { path }: NamedFile,
  tree: DataTreeOptions,
): Promise<Database> {
  const bytes = await uncompressed(disk, path).catch((error: unknown) => {
    throw new Violation(PROPERTY, `${path} can't be decompressed`, error);
  });
  for (const settings of settingsFor(tree)) {
    const why = whyApacheRefuses(bytes, settings);
    if (why === null) continue;
    throw new Violation(PROPERTY, `${path} is refused with ${JSON.stringify(settings)}: ${why}`);
  }
  const database = new Database(tree, 'none');
  try {
    await loadSnapshotFile(database, path, { disk, gzip: SIM_GZIP }, { logsFollow: false });
  } catch (error) {
    throw new Violation(PROPERTY, `${path} can't be read`, error);
  }
  return database;
}

async function uncompressed(disk: SimDisk, path: string): Promise<Buffer> {
  const compression = parseSnapshotFileName(path.slice(path.lastIndexOf('/') + 1))?.compression;
  const stored = fileChunks(await disk.openForReading(path));
  const parts: Buffer[] = [];
  const ports = { gzip: SIM_GZIP, file: path };
  for await (const chunk of decompressed(stored, compression ?? 'none', ports)) {
    parts.push(Buffer.from(chunk));
  }
  return Buffer.concat(parts);
}

/** Applies the entries of a log. An entry is adler32:long length:int txn 'B'. */
function replay(
  bytes: Buffer,
  { path, mayBeTorn }: NamedFile & { readonly mayBeTorn: boolean },
  database: Database,
): void {
  const refuse = (offset: number, what: string): void => {
    if (!mayBeTorn) throw new Violation(PROPERTY, `${path} at offset ${offset}: ${what}`);
  };
  if (bytes.length < 16 || bytes.toString('latin1', 0, 4) !== 'ZKLG') {
    refuse(0, 'no header');
    return;
  }
  const reader = new JuteReader({ maxBufferBytes: 0x7fff_ffff });
  for (let at = 16; at + 12 < bytes.length;) {
    const length = bytes.readInt32BE(at + 8);
    if (length === 0) return;
    const start = at + 12;
    if (length < 0) refuse(at, `the length of an entry is ${length}`);
    if (length < 0 || bytes[start + length] !== 0x42) return;
    if (bytes.readInt32BE(at + 4) !== adler32(bytes, start, length)) {
      refuse(at, 'the checksum of an entry is wrong');
      return;
    }
    const { txn } = decodeTxn(reader.reset(bytes.subarray(start, start + length)));
    if (compareInt64(txn.header.zxid, database.lastProcessedZxid) > 0) database.apply(encoded(txn));
    at = start + length + 1;
  }
}

/** Checks that the logs are one continuous history, with each transaction as it was appended. */
export function checkLogs(disk: SimDisk, history: History, dataLogDir: string): void {
  let count = 0;
  const logs = filesNamed(disk, `${dataLogDir}/version-2`, 'log.');
  for (const { path } of logs) {
    const bytes = disk.contentOf(path)!;
    for (let at = 16; at + 12 < bytes.length;) {
      const length = bytes.readInt32BE(at + 8);
      if (length <= 0 || bytes[at + 12 + length] !== 0x42) break;
      const entry = bytes.subarray(at + 12, at + 12 + length);
      const zxid = { hi: entry.readInt32BE(12), lo: entry.readInt32BE(16) };
      const place = history.countAt(zxid, path);
      if (count > 0 && place !== count + 1) {
        throw new Violation(
          'the logs are without gaps',
          `${path}: ${zxidToString(zxid)} is there, and not what comes before it`,
        );
      }
      if (!history.txns[place - 1]!.bytes.equals(entry)) {
        throw new Violation(
          'zxids are never reused',
          `${path}: another txn has ${zxidToString(zxid)}`,
        );
      }
      count = place;
      at += 13 + length;
    }
  }
  if (count < history.acknowledgedCount) {
    const last = history.txns[history.acknowledgedCount - 1]!.txn.header.zxid;
    throw new Violation('acknowledged is in the logs', `they end before ${zxidToString(last)}`);
  }
}
