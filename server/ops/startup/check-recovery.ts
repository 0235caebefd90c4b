import { namesIn } from '../../../storage/files/newest-data.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import { pendingRestore } from '../../../storage/metadata/restore-record.ts';
import { type Finding, prevents } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';

/** Checks that no recovery or restore has left the server with a part of its data. */
export async function checkRecovery(
  { dataDir }: StartSubject,
  { disk }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const restore = await pendingRestore(`${dataDir}/version-2`, disk);
  if (restore !== null)
    return [prevents('recovery', `${restore.file} shows that ${restore.problem}`, restore.remedy)];
  if (!(await namesIn(dataDir, disk)).includes(METADATA.dataDir.pendingRecovery)) return [];
  const what = `${dataDir}/${METADATA.dataDir.pendingRecovery} shows that okapi recover has not completed`;
  return [prevents('recovery', what, 'run okapi recover with this zoo.cfg again')];
}
