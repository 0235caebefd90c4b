import { dataDirectories } from '../storage/files/data-directories.ts';
import { namesIn } from '../storage/files/newest-data.ts';
import { METADATA } from '../storage/metadata/metadata-names.ts';
import type { Disk } from '../storage/ports.ts';
import type { MembersFile } from './choose-members.ts';
import { ConfigError, type ConfigTextOptions, parseConfigOfData } from './config.ts';
import { membersFileOf } from './stored-members.ts';

/**
 * Reads the members that are stored with the data of a zoo.cfg. Returns null if there are none, or
 * if the text names no data directory, which the parser reports.
 */
export async function readMembersFile(
  text: string,
  options: ConfigTextOptions,
  {
    disk,
    readText,
  }: {
    readonly disk: Pick<Disk, 'listDirectory'>;
    readonly readText: (path: string) => Promise<string | null>;
  },
): Promise<MembersFile | null> {
  let dataDir: string;
  try {
    ({ dataDir } = parseConfigOfData(text, options).config);
  } catch (error) {
    if (error instanceof ConfigError) return null;
    throw error;
  }
  // The checks of a start report a directory that cannot be read.
  const { snapDir } = dataDirectories({ dataDir, dataLogDir: dataDir });
  if (!(await namesIn(snapDir, disk)).includes(METADATA.snapDir.members)) return null;
  const path = membersFileOf(dataDir);
  try {
    const content = await readText(path);
    return content === null ? null : { path, content };
  } catch (error) {
    return { path, content: error as Error };
  }
}
