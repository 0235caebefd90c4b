import { Repair } from '../../../server/replica/store/repair.ts';
import { checkStandaloneCommits } from '../../../server/replica/store/standalone-commits.ts';
import { readMetadata } from '../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import { type FoundData, lacksLogDir } from '../../../storage/recovery/recovery.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import type { Diagnosis } from './diagnosis.ts';

const REPAIRS =
  'the member has no vote until it has repaired itself, which it does if a quorum of the others is up; check its disk, and follow the repair with okapi status --watch';

/**
 * Reports lost writes, a pending repair, and what a member would do about damage. Resolves with
 * whether it has reported damage; `loaded.error` is left to the caller if the start would fail with
 * it.
 *
 * @param loaded null if a running server writes the files, which then need not fit together
 */
export async function examineRepair(
  loaded: FoundData | null,
  source: DataSource,
  { disk, time, log }: DiskPorts,
  diagnosis: Diagnosis,
): Promise<boolean> {
  const { config } = source;
  if (!config) return false;
  const directories = dataDirectoriesOf(source);
  const found = loaded && { ...loaded, isLogDirNew: await lacksLogDir(directories, disk) };
  if (found !== null) {
    try {
      await checkStandaloneCommits(config, found, { disk, log });
    } catch (error) {
      diagnosis.prevents({ topic: 'data', what: (error as Error).message, remedy: null });
      return true;
    }
  }
  if (!config.ensemble) return false;
  const { repairs } = await readMetadata(directories.snapDir, disk, ['repairs']);
  const pending = validValue(repairs)?.pending ?? null;
  const clock = { wallMs: () => time.nowMs() };
  const repair = new Repair(config, { disk, clock, log });
  try {
    if (found !== null) await repair.judge(found);
  } catch (error) {
    if (error === found?.error) return false;
    diagnosis.prevents({ topic: 'data', what: (error as Error).message, remedy: null });
    return true;
  }
  const damage = repair.damage?.text ?? pending;
  if (damage === null) return false;
  const state = pending === null ? 'the data is damaged' : 'a repair is pending';
  const facts = { topic: 'repair', what: `${state}: ${damage}`, remedy: REPAIRS };
  // Scripts detect damaged data by the exit code, although the member would start.
  if (pending === null) diagnosis.error(facts);
  else diagnosis.warn(facts);
  return true;
}
