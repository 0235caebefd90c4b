import {
  type RestoreOptions,
  type WrittenRestore,
  writeRestore,
} from '../../../../backup/restore/write-restore.ts';
import { Database } from '../../../../storage/database.ts';
import type { SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { encoded } from '../../../support/encode-txn.ts';
import * as make from '../../storage/tree-txns.ts';

/** The wall clocks of the simulation begin here. */
export const BACKUP_MS = 1_700_000_000_000;

/** Returns a state with these znodes. */
export function stateWith(...paths: readonly string[]): Database {
  const database = new Database({
    digestEnabled: true,
    extendedTypesEnabled: false,
    emulate353TtlNodes: false,
  });
  for (const [at, path] of paths.entries())
    database.apply(encoded(make.txn(at + 1, make.create(path))));
  return database;
}

/** Begins a restore into `/data`; the caller runs the disk. */
export function restoring(
  disk: SimDisk,
  database: Database,
  options: Partial<RestoreOptions> = {},
): Promise<WrittenRestore> {
  const target = { dataDir: '/data', dataLogDir: '/data', myid: null };
  const history = { kind: 'new', highestEpoch: 1, newestMs: BACKUP_MS } as const;
  const all = { ...target, request: '/backup', originalMyid: null, history, ...options };
  return writeRestore(database, all, { disk, gzip: SIM_GZIP });
}
