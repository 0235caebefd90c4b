import { toBytesText } from '../../../lib/text/quantities.ts';
import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { LARGE_MULTI_BYTES, LARGE_TXN_EXTRA_BYTES } from '../../../protocol/large-multi.ts';
import { TxnLogReader } from '../../../storage/log/txn-log-reader.ts';
import { listFileSizes } from '../../../storage/retention/file-listing.ts';
import { DEFAULT_MAX_REPLY_BYTES } from '../../../storage/tree/large-nodes.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import type { Diagnosis } from './diagnosis.ts';

const TOPIC = 'way back';
const DEFAULT_LIMIT_BYTES = 2 * DEFAULT_MAX_REPLY_BYTES;
/** Apache's server keeps at least this many snapshots, and can start from each of them. */
const SNAPSHOT_COUNT = 3;
/** A round `jute.maxbuffer` that is enough for each large multi, also in the logs of others. */
const ENOUGH_BYTES = Math.ceil((LARGE_MULTI_BYTES + LARGE_TXN_EXTRA_BYTES) / 1e6) * 1e6;

/** Reports transactions that Apache ZooKeeper cannot read with the same configuration. */
export async function examineLargeTxns(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  const { config } = source;
  const limitBytes =
    config === null
      ? DEFAULT_LIMIT_BYTES
      : config.juteMaxBufferBytes + config.juteMaxBufferExtraBytes;
  const longest = await longestTxn(source, ports);
  const setting = `jute.maxbuffer=${Math.max(ENOUGH_BYTES, longest.bytes)}`;
  const remedy = `before a return to Apache ZooKeeper, add -D${setting} to SERVER_JVMFLAGS`;
  // Apache's server ignores jute.maxbuffer in zoo.cfg, so a larger limit here proves nothing.
  if (longest.bytes > Math.min(limitBytes, DEFAULT_LIMIT_BYTES)) {
    const exceeds = longest.bytes > limitBytes;
    const limit = exceeds ? 'jute.maxbuffer' : 'the default of jute.maxbuffer';
    const what = `${longest.file} has a txn of ${toBytesText(longest.bytes)}, which exceeds ${limit}`;
    // Otherwise the operator may have had that flag all along.
    if (config !== null && (exceeds || config.keeper || limitBytes >= ENOUGH_BYTES))
      diagnosis.warn({ topic: TOPIC, what, remedy });
    else diagnosis.note({ topic: TOPIC, what, remedy });
  } else if (config?.keeper) {
    const what = 'no recent txn exceeds jute.maxbuffer, but ClickHouse can write one';
    diagnosis.note({ topic: TOPIC, what, remedy });
  }
}

async function longestTxn(
  source: DataSource,
  { disk }: DiskPorts,
): Promise<{ readonly file: string; readonly bytes: number }> {
  const { logs, snapshots } = await listFileSizes(dataDirectoriesOf(source), disk);
  const from = snapshots.filter(({ isWhole }) => isWhole).at(-SNAPSHOT_COUNT)?.zxid ?? INT64_ZERO;
  const first = logs.findLastIndex(({ zxid }) => compareInt64(zxid, from) <= 0);
  let longest = { file: '', bytes: 0 };
  for (const { path } of logs.slice(Math.max(first, 0))) {
    let reader: TxnLogReader | null = null;
    try {
      reader = await TxnLogReader.open(path, disk, { afterZxid: INT64_ZERO });
      do {
        while (reader.next()) {
          if (reader.txn.length > longest.bytes) longest = { file: path, bytes: reader.txn.length };
        }
      } while (await reader.fill());
    } catch (error) {
      // A log can be purged meanwhile, and damage that matters has its own finding.
      if ((error as { code?: unknown }).code === undefined) throw error;
    } finally {
      await reader?.close();
    }
  }
  return longest;
}
