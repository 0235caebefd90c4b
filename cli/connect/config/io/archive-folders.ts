/** The folders of the archive that this command is part of. Its `bin/okapi` sets the variable. */
import { access, constants, realpath } from 'node:fs/promises';

const VARIABLE = 'OKAPI_ARCHIVE';
const NEEDED_ACCESS = { conf: constants.F_OK, logs: constants.W_OK } as const;

/** Returns the real path of a folder; null without an archive, or if this user cannot use it. */
export async function archiveFolder(name: 'conf' | 'logs'): Promise<string | null> {
  const archive = process.env[VARIABLE];
  if (!archive) return null;
  const folder = `${archive}/${name}`;
  return access(folder, NEEDED_ACCESS[name]).then(
    () => realpath(folder),
    () => null,
  );
}
