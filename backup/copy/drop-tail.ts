import { compareInt64, INT64_ZERO, incrementInt64, int64ToHex } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import {
  ENTRY_PREFIX_BYTES,
  LOG_HEADER,
  LOG_HEADER_BYTES,
  TXN_HEADER_BYTES,
  zxidOf,
} from '../../storage/log/txn-log-format.ts';
import type { Chunks } from '../../storage/ports.ts';
import { digestAfter } from '../../storage/txn/txn-scanner.ts';
import { BackupReader } from '../read/backup-reader.ts';
import { checksumOf } from '../read/txn-facts.ts';
import { Checksum, checkedChunks, readPart } from '../store/checksum.ts';
import type { BackupFile } from '../store/manifest.ts';
import type { CopyContext } from './copy-context.ts';

/** The last txn that a server has of the backup's history. */
export type Fork = { readonly zxid: Zxid; readonly checksum: number };

/**
 * Ends the backup at `fork`, after which a later leader has truncated the server's log. Returns
 * false, without a change, if the two differ at the fork, or if a txn after it was committed: then
 * the server has older data. As that cannot always be known, the txns are set aside, not removed.
 */
export async function dropTail(fork: Fork, context: CopyContext): Promise<boolean> {
  const { writer } = context;
  const { catalog } = writer;
  const { fromZxid, toZxid, committedZxid } = writer.manifest.pieces.at(-1)!;
  if ([fromZxid, committedZxid ?? INT64_ZERO].some((it) => compareInt64(it, fork.zxid) > 0))
    return false;
  const shared = await new BackupReader(catalog).findTxn(fork.zxid);
  if (shared === null || checksumOf(shared.txn) !== fork.checksum) return false;
  const later = (await catalog.files(incrementInt64(fork.zxid))).filter(
    ({ kind }) => kind !== 'dropped',
  );
  const added: BackupFile[] = [];
  for (const log of later.filter(({ kind }) => kind === 'log')) {
    const isSplit = log.key === shared.file.key;
    const offset = isSplit ? shared.endOffset : LOG_HEADER_BYTES;
    const firstZxid = zxidOf(
      await readPart(catalog.store, log, offset + ENTRY_PREFIX_BYTES, TXN_HEADER_BYTES),
    );
    // A leader proposes only after all earlier epochs of its history are committed.
    if (firstZxid.hi !== toZxid.hi) return false;
    const name = `dropped.${int64ToHex(firstZxid)}.${writer.manifest.sequence}`;
    const head = new Checksum();
    const stored = await writer.write(
      name,
      logFrom(checkedChunks(catalog.store, log), offset, head),
    );
    added.push({ ...log, ...stored, name, kind: 'dropped', firstZxid });
    const { bytes, crc32 } = head;
    if (isSplit)
      added.push({
        ...log,
        bytes,
        crc32,
        lastZxid: fork.zxid,
        lastEntry: fork.checksum,
        times: null,
      });
  }
  await writer.replace(later, added);
  writer.setLastPiece({ toZxid: fork.zxid });
  writer.set({ digest: digestAfter(shared.txn), cursor: null });
  await writer.commit();
  await catalog.store.trim(shared.file.key, shared.endOffset);
  context.notes.push(
    `the ensemble has discarded the txns after ${zxidToString(fork.zxid)}, up to ${zxidToString(toZxid)}, as uncommitted; the backup has set them aside`,
  );
  return true;
}

/** Yields a log of the entries from `offset` on, and adds the bytes before it to `head`. */
async function* logFrom(chunks: Chunks, offset: number, head: Checksum): Chunks {
  yield LOG_HEADER;
  for await (const chunk of chunks) {
    const before = Math.min(chunk.length, offset - head.bytes);
    head.add(chunk.subarray(0, before));
    if (before < chunk.length) yield chunk.subarray(before);
  }
}
