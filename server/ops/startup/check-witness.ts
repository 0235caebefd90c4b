import { isWitness } from '../../../config/read-witnesses.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import { namesIn } from '../../../storage/files/newest-data.ts';
import { isWitnessFile } from '../../../storage/metadata/witness-files.ts';
import { type Finding, finding, prevents } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';

/**
 * Checks whether a server with data would start on the directory of a witness. It would vote for
 * servers that lack what the witness has acknowledged, or for itself.
 */
export async function checkWitness(
  subject: StartSubject,
  { disk }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const { config } = subject;
  if (config === null) return [];
  if (isWitness(config)) {
    return [finding('note', 'witness', 'this server votes without data, and has no clients', null)];
  }
  const { snapDir } = dataDirectories(subject);
  const file = (await namesIn(snapDir, disk)).find(isWitnessFile);
  if (file === undefined) return [];
  const what = `${snapDir}/${file} shows that this server was a witness, and it has no data`;
  const remedy =
    'add its id to the key witness; or, to give it data, remove the directory while all other servers run and have a leader';
  return [prevents('witness', what, remedy)];
}
