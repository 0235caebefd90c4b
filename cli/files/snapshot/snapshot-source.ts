import { basename } from 'node:path';
import type { Int64 } from 'jute-ts';
import { readAt, withOpenFile } from '../../../storage/disk/read-file.ts';
import { SNAPPY_MAGIC } from '../../../storage/snapshot/snappy-stream.ts';
import {
  compressionOfBytes,
  parseSnapshotFileName,
  type SnapshotCompression,
} from '../../../storage/snapshot/snapshot-format.ts';
import type { SnapshotFileSource } from '../../../storage/snapshot/snapshot-scan.ts';
import type { Operand } from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import {
  type DataSource,
  type DataSourceOptions,
  findDataSource,
  namesIn,
} from '../data-source.ts';
import { fileKindOf } from '../file-kind.ts';

export const SNAPSHOT_WORD = {
  describe:
    'a snapshot file; or, for the state that a server would load, its data directory or zoo.cfg',
} as const satisfies Operand;

/** A snapshot to read: one file, or the state that a server with these directories would load. */
export type SnapshotSource =
  SnapshotFileSource | { readonly kind: 'data'; readonly data: DataSource };

/**
 * Finds the snapshot that `place` names.
 *
 * @throws CommandError if there is none; ConfigError
 */
export async function findSnapshotSource(
  place: string,
  args: DataSourceOptions,
  ports: DiskPorts,
): Promise<SnapshotSource> {
  const isDirectory = (await namesIn(place, ports)) !== null;
  const kind = isDirectory ? 'directory' : await fileKindOf(place, ports.disk);
  if (kind === 'snapshot' || kind === 'compressed') {
    const compression = await compressionOf(place, ports);
    return { kind: 'file', path: place, compression, zxid: zxidOfName(place) };
  }
  if (kind === 'txn log') {
    throw new CommandError(`${place} is a txn log, not a snapshot; use okapi txnlog dump ${place}`);
  }
  // A damaged or empty snapshot has no magic number; the reader reports its actual content.
  if (kind === 'other' && basename(place).startsWith('snapshot.')) {
    return { kind: 'file', path: place, compression: 'none', zxid: zxidOfName(place) };
  }
  return { kind: 'data', data: await findDataSource(place, args, ports) };
}

function zxidOfName(path: string): Int64 | null {
  return parseSnapshotFileName(basename(path))?.zxid ?? null;
}

/** Returns the compression of a file, by its first bytes. */
export async function compressionOf(
  path: string,
  { disk }: Pick<DiskPorts, 'disk'>,
): Promise<SnapshotCompression> {
  const start = await withOpenFile(disk, path, (file) => readAt(file, 0, SNAPPY_MAGIC.length));
  return compressionOfBytes(start);
}
