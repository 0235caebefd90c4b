import { pendingRestore } from '../../backup/restore/restore-record.ts';
import { namesIn } from '../../storage/files/newest-data.ts';
import { type Finding, prevents } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';

/** Folder in dataDir that exists while `okapi recover` replaces the data and the members. */
export const PENDING_RECOVERY = 'recovery.pending';

/** Checks that no recovery or restore has left the server with a part of its data. */
export async function checkRecovery(
  { dataDir }: StartSubject,
  { disk }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const restore = await pendingRestore(`${dataDir}/version-2`, disk);
  if (restore !== null)
    return [prevents('recovery', `${restore.file} shows that ${restore.problem}`, restore.remedy)];
  if (!(await namesIn(dataDir, disk)).includes(PENDING_RECOVERY)) return [];
  const what = `${dataDir}/${PENDING_RECOVERY} shows that okapi recover has not completed`;
  return [prevents('recovery', what, 'run okapi recover with this zoo.cfg again')];
}
