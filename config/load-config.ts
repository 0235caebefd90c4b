import { dataDirectories } from '../storage/files/data-directories.ts';
import { namesIn } from '../storage/files/newest-data.ts';
import { METADATA } from '../storage/metadata/metadata-names.ts';
import type { Disk } from '../storage/ports.ts';
import type { MembersFile } from './choose-members.ts';
import {
  ConfigError,
  type ConfigTextOptions,
  type FoundFlags,
  fileNamedBy,
  type ParsedConfig,
  parseConfigOfData,
  type SystemProperties,
} from './config.ts';
import { Findings, unreadableConfig } from './config-error.ts';
import { nextFileOf } from './dynamic-config.ts';
import type { EnvironmentPorts } from './flags/environment-files.ts';
import { findJvmFlags, type JvmFlag } from './flags/jvm-flags.ts';
import { findKey } from './keys/keys.ts';
import { checkDirectories } from './named-directory.ts';
import { membersFileOf } from './stored-members.ts';

export type ConfigPorts = EnvironmentPorts & { readonly disk: Pick<Disk, 'listDirectory'> };

/**
 * Loads zoo.cfg with its related files: the file of the server lines, the JVM flags beside it, the
 * directories on disk, and the members that are stored there. `withMyid` adds `myid`.
 *
 * @param parse `parseConfig`, or `parseConfigOfData` for tools
 * @throws ConfigError
 */
export async function loadConfig<T extends ParsedConfig>(
  source: {
    readonly file: string;
    readonly text: string;
    readonly systemProperties: SystemProperties;
  },
  ports: ConfigPorts,
  parse: (text: string, options: ConfigTextOptions) => T,
): Promise<T> {
  const { file, text, systemProperties } = source;
  const live = fileNamedBy('liveConfigFile', text, source);
  const liveFile = live && (await readLiveFile(live, file, ports));
  const options = { file, systemProperties, ...(liveFile && { liveFile }) };
  const flagFindings = new Findings();
  const jvmFlags = await findJvmFlags(file, ports, flagFindings);
  const membersFile = await readMembersFile(text, { ...options, jvmFlags }, ports);
  // With stored members, the server does not depend on the files beside zoo.cfg.
  const unlessStored = (error: unknown): null => {
    if (membersFile === null) throw error;
    return null;
  };
  const dynamicFile = fileNamedBy('dynamicConfigFile', text, options);
  const dynamicText =
    dynamicFile === null
      ? null
      : await readDynamicFile(dynamicFile, file, ports).catch(unlessStored);
  const proposedText = await ports.readText(nextFileOf(file)).catch(unlessStored);
  const parsed = parse(text, {
    ...options,
    dynamicText,
    proposedText,
    membersFile,
    jvmFlags,
    flagFindings,
  });
  const warnings = await checkDirectories(parsed.directories, ports.disk);
  return { ...parsed, warnings: [...parsed.warnings, ...warnings] };
}

/**
 * Returns the flags of the environment that ask for a protection, for a server without a
 * configuration file. It has no old service whose other flags it would need.
 */
export async function protectionsOfEnvironment(ports: EnvironmentPorts): Promise<FoundFlags> {
  const flagFindings = new Findings();
  const jvmFlags = await findJvmFlags(null, ports, flagFindings);
  const isWanted = ({ name }: JvmFlag): boolean => {
    const key = findKey(name.replace(/^zookeeper\./, ''));
    return key === undefined || (key.protects ?? false) !== false;
  };
  return { jvmFlags: jvmFlags.filter(isWanted), flagFindings };
}

/** A missing file is an error, because it may have protections. */
async function readLiveFile(
  path: string,
  file: string,
  { readText }: ConfigPorts,
): Promise<NonNullable<ConfigTextOptions['liveFile']>> {
  const text = await readText(path).catch((error: Error) => error);
  if (typeof text === 'string') return { file: path, text };
  const why = text?.message ?? 'it does not exist';
  throw unreadableConfig(
    path,
    `cannot read ${path}: ${why}; create it, or remove liveConfigFile from ${file}`,
  );
}

/** Returns null if the file does not exist, which the parser reports. */
async function readDynamicFile(
  path: string,
  file: string,
  { readText }: ConfigPorts,
): Promise<string | null> {
  try {
    return await readText(path);
  } catch (cause) {
    const message = `cannot read ${path}: ${(cause as Error).message}; dynamicConfigFile in ${file} must name the file with the server lines`;
    throw unreadableConfig(path, message);
  }
}

/**
 * Reads the members that are stored with the data of a zoo.cfg. Returns null if there are none, or
 * if the text names no data directory, which the parser reports.
 */
async function readMembersFile(
  text: string,
  options: ConfigTextOptions,
  { disk, readText }: ConfigPorts,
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
