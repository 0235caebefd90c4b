import { stat } from 'node:fs/promises';
import path from 'node:path';
import { folderOf } from '../../../../lib/file-path.ts';
import { InvocationError } from '../../../command/exit.ts';
import { archiveFolder } from './archive-folders.ts';
import { ScriptVariables } from './script-variables.ts';

const DEFAULT_NAME = 'zoo.cfg';
const CONFIG_DIRECTORIES = ['/etc/okapi', '/etc/zookeeper/conf'] as const;

/**
 * Finds the configuration file of a server, as zkServer.sh does: a path, or a name in the directory
 * ZOOCFGDIR. Without that variable, the current directory, the `conf` of the archive and the usual
 * ones are searched. The zookeeper-env.sh of a directory can set ZOOCFG and ZOOCFGDIR.
 *
 * @param text path or name; null for ZOOCFG, or zoo.cfg
 * @throws InvocationError if there is no such file
 */
export async function findConfigFile(text: string | null): Promise<string> {
  const tried = new Set<string>();
  for await (const candidate of candidatesOf(text)) {
    const file = path.resolve(candidate);
    if (await isFile(file)) return file;
    tried.add(file);
  }
  throw new InvocationError(
    `there is no configuration file at ${[...tried].join(', ')}; name an existing zoo.cfg by its path`,
    { code: 'NO_CONFIG_FILE' },
  );
}

async function* candidatesOf(text: string | null): AsyncGenerator<string> {
  if (text !== null && folderOf(text) !== '') return yield text;
  const named = process.env['ZOOCFGDIR'];
  const usual = ['.', await archiveFolder('conf'), ...CONFIG_DIRECTORIES].filter(
    (it) => it !== null,
  );
  // Another directory than the named one has the file of another server.
  for (const directory of named ? [named] : usual) {
    const variables = await ScriptVariables.of(path.join(directory, DEFAULT_NAME));
    for (const name of text === null ? ['ZOOCFGDIR', 'ZOOCFG'] : []) {
      const source = variables.uncertainIn(name);
      if (source === null) continue;
      throw new InvocationError(
        `${source}: ${name} is unknown: only a shell can evaluate it; name zoo.cfg by its path`,
      );
    }
    const name = text ?? variables.get('ZOOCFG') ?? DEFAULT_NAME;
    const folder = variables.get('ZOOCFGDIR') ?? directory;
    yield path.resolve(folder, name);
    if (text !== null) yield path.join(directory, text);
  }
  if (text !== null) yield text;
}

async function isFile(file: string): Promise<boolean> {
  try {
    return !(await stat(file)).isDirectory();
  } catch (error) {
    // An unreadable directory is an error with a better explanation when the file is read.
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}
