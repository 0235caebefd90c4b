import type { MonotonicClock } from '../../lib/clock.ts';
import { decodeRecord, encodeRecord, newRecord } from './lease-record.ts';
import { guardMs } from './lease-timing.ts';
import type { Ensemble, ReadResult } from './ports.ts';

/**
 * Prepares nodes for addresses that are added to those of a holder: creates them, and frees them
 * when they have not changed for one lease time. So the holder can take them at once, and need not
 * interrupt its lease. Nodes that another machine holds stay as they are.
 */
export async function freeRecords(
  paths: readonly string[],
  leaseMs: number,
  { ensemble, clock }: { readonly ensemble: Ensemble; readonly clock: MonotonicClock },
): Promise<void> {
  const freeRecord = async (path: string): Promise<void> => {
    const initial = encodeRecord(newRecord(leaseMs));
    await new Promise<void>((resolve) => ensemble.create(path, initial, resolve));
    const found = await new Promise<ReadResult>((resolve) =>
      ensemble.read(path, resolve, () => {}),
    );
    if (found.kind !== 'node') return;
    const record = decodeRecord(found.data, leaseMs);
    if (record.holder !== null || record.leaseMs === 0) return;
    const delayMs = record.leaseMs + guardMs(record.leaseMs);
    await new Promise<void>((resolve) => clock.setTimer(delayMs, resolve));
    // Has no effect if the node has changed in the meantime.
    const data = encodeRecord({ ...record, leaseMs: 0 });
    const change = { path, version: found.version, data };
    await new Promise<unknown>((resolve) => ensemble.write([change], resolve));
  };
  await Promise.all(paths.map(freeRecord));
}
