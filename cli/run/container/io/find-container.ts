import { readdir, stat } from 'node:fs/promises';
import { hostname } from 'node:os';
import path from 'node:path';
import { exists } from '../../../../lib/io/exists.ts';
import { readTextFile } from '../../../../server/io/text-file.ts';
import { zxidOfDataFile } from '../../../../storage/files/data-directories.ts';
import { findConfigFile } from '../../../connect/config/io/config-file.ts';
import { type ContainerFacts, configFileOf, layoutInFile } from '../container-plan.ts';
import { type DirectoryFacts, homeOf, inspectedDirectories } from '../data-layout.ts';
import { imageOf, VariableError, type Variables } from '../image-variables.ts';
import { IMAGES } from '../variable-table.ts';

/**
 * Examines the files of this container.
 *
 * @param root directory that stands for `/`
 * @param operand configuration file that the command names; null if it names none
 */
export async function findContainer(
  variables: Variables,
  root: string,
  operand: string | null,
): Promise<ContainerFacts> {
  const directories = await survey(inspectedDirectories(variables, root));
  const home = homeOf(variables, { root, directories });
  let image = imageOf(variables, home);
  // An existing file shows the image. Bitnami's volume is the better evidence.
  for (const other of home === 'bitnami' ? [] : (['official', image, ...IMAGES] as const)) {
    if (!(await exists(configFileOf(other, variables, root)))) continue;
    image = other;
    break;
  }
  const named = await findNamedFile(variables, root, operand);
  const configFile = named ?? configFileOf(image, variables, root);
  const configText = await readTextFile(configFile);
  const template = `${root}/etc/confluent/docker/zookeeper.properties.template`;
  if (configText === null && (await exists(template))) {
    throw new VariableError(
      `${template} has no effect: Okapi uses no template; remove it, and set its keys by ZOO_CFG_<key>`,
    );
  }
  const ofFile = await survey(Object.values(layoutInFile(configText ?? '') ?? {}));
  const volumes = { root, directories: new Map([...directories, ...ofFile]) };
  const isNamed = named !== null;
  return { variables, image, hostname: hostname(), volumes, configFile, configText, isNamed };
}

/** Returns null if the command names no file, or one that an image writes from the variables. */
async function findNamedFile(
  variables: Variables,
  root: string,
  operand: string | null,
): Promise<string | null> {
  const directory = variables.get('ZOOCFGDIR');
  const name = operand ?? variables.get('ZOOCFG') ?? null;
  if (directory === undefined && name === null) return null;
  const usual = IMAGES.map((image) => path.resolve(configFileOf(image, variables, root)));
  const folders = directory === undefined ? usual.map((file) => path.dirname(file)) : [directory];
  const files = folders.map((folder) => path.resolve(folder, name ?? 'zoo.cfg'));
  try {
    return await findConfigFile(operand);
  } catch (error) {
    for (const file of name === null ? [] : files) if (await exists(file)) return file;
    if (files.some((file) => usual.includes(file))) return null;
    throw new VariableError((error as Error).message);
  }
}

/** Returns the facts of those directories that exist. */
async function survey(paths: readonly string[]): Promise<ReadonlyMap<string, DirectoryFacts>> {
  const found = new Map<string, DirectoryFacts>();
  for (const directory of new Set(paths)) {
    const stats = await stat(directory, { bigint: true }).catch(ifMissing(directory, null));
    if (stats === null) continue;
    const names = await readdir(`${directory}/version-2`).catch(ifMissing<string[]>(directory, []));
    const files = names.filter((name) => zxidOfDataFile(name) !== null);
    found.set(directory, {
      identity: `${stats.dev}:${stats.ino}`,
      hasSnapshots: names.includes('checkpoint') || files.some((it) => it.startsWith('snapshot.')),
      hasMembers: names.includes('members'),
      hasLogs: files.some((name) => name.startsWith('log.')),
    });
  }
  return found;
}

/** Returns a handler of errors. A directory that cannot be read may have data. */
function ifMissing<T>(directory: string, value: T): (error: NodeJS.ErrnoException) => T {
  return ({ code, message }) => {
    if (code === 'ENOENT' || code === 'ENOTDIR') return value;
    const user = `user ${process.getuid?.()}`;
    const remedy = `give the volume to ${user}, or start the container as root`;
    throw new Error(`cannot look for data in ${directory}: ${message}; ${remedy}`);
  };
}
