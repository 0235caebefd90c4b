import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import { restoreCommand } from '../../../storage/files/replaced-folder.ts';
import { measureReplacedFolders } from '../../../storage/retention/replaced-folders.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';
import { readReplacedFacts } from '../replaced-facts.ts';
import type { Diagnosis } from './diagnosis.ts';

const DAY_MS = 24 * 3_600_000;
const HOUR_MS = 3_600_000;

/** Reports the folders of replaced files, with their age and size. */
export async function examineReplaced(
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  const folders = await measureReplacedFolders(dataDirectoriesOf(source), ports.disk);
  for (const folder of folders) {
    const facts = await readReplacedFacts(folder.path, ports);
    const age = ageText(ports.time.nowMs() - folder.madeMs);
    const size = folder.bytes === 0 ? 'uses no additional space' : toBytesText(folder.bytes);
    const why = facts?.reason === undefined ? '' : `: ${facts.reason}`;
    const fate = folder.isRedundant
      ? 'the server removes the directory after replacedRetainDays'
      : 'they may be the only copy of committed writes, so the directory stays until you remove it';
    diagnosis.note({
      topic: 'replaced files',
      what: `${folder.path} (${age} old, ${size}) contains files that are no longer used${why}`,
      remedy: `to restore them, run ${restoreCommand(folder)}; ${fate}`,
    });
  }
}

function ageText(ms: number): string {
  const days = Math.floor(Math.max(0, ms) / DAY_MS);
  return days > 0 ? toPlural(days, 'day') : toPlural(Math.floor(Math.max(0, ms) / HOUR_MS), 'hour');
}
