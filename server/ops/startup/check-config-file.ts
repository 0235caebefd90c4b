import { dirname } from 'node:path';
import { UNWRITABLE_CONFIG_EFFECT } from '../../../config/config-files.ts';
import { type Finding, finding } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';
import type { StartMachine } from './start-machine.ts';

/** Checks whether a server with `reconfigEnabled` can write its members into zoo.cfg. */
export async function checkConfigFile(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  if (config === null || config.file === null) return [];
  if (config.ensemble === null || !config.reconfigEnabled) return [];
  const why = await whyIrreplaceable(config.file, machine);
  if (why === null) return [];
  const what = `${config.file} cannot be replaced, because ${why}`;
  return [finding('warning', 'configuration', what, UNWRITABLE_CONFIG_EFFECT)];
}

async function whyIrreplaceable(file: string, machine: StartMachine): Promise<string | null> {
  const folder = await machine.inspect(dirname(file));
  if (folder.kind !== 'directory') return null;
  if (folder.isOnReadOnlyDisk) return 'its directory is on a read-only file system';
  if (!folder.isWritable) return 'its directory is not writable by this user';
  return (await machine.isMountPoint(file)) ? 'it is mounted as a single file' : null;
}
