import type { Disk } from '../storage/ports.ts';
import {
  type ConfigTextOptions,
  dynamicConfigFileOf,
  type FoundFlags,
  type ParsedConfig,
  type SystemProperties,
} from './config.ts';
import { Findings, unreadableConfig } from './config-error.ts';
import { nextFileOf } from './dynamic-config.ts';
import type { EnvironmentPorts } from './flags/environment-files.ts';
import { findJvmFlags, type JvmFlag } from './flags/jvm-flags.ts';
import { findKey } from './keys/keys.ts';
import { checkDirectories } from './named-directory.ts';
import { readMembersFile } from './read-members-file.ts';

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
  const options = { file, systemProperties };
  const flagFindings = new Findings();
  const jvmFlags = await findJvmFlags(file, ports, flagFindings);
  const membersFile = await readMembersFile(text, { ...options, jvmFlags }, ports);
  // With stored members, the server does not depend on the files beside zoo.cfg.
  const unlessStored = (error: unknown): null => {
    if (membersFile === null) throw error;
    return null;
  };
  const dynamicFile = dynamicConfigFileOf(text, options);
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
