import { basename, dirname } from 'node:path';
import {
  type Config,
  type ConfigProblem,
  type ConfigWarning,
  parseConfigOfData,
  type SystemProperties,
} from '../../config/config.ts';
import { type ConfigPorts, loadConfig } from '../../config/load-config.ts';
import { hasCode } from '../../lib/error-code.ts';
import { withoutSlash } from '../../lib/file-path.ts';
import type { DiskPorts } from '../command/disk-ports.ts';
import { CommandError, InvocationError } from '../command/exit.ts';
import { readReplacedFacts } from './replaced-facts.ts';

/** Location of a server's data. */
export type DataSource = {
  readonly dataDir: string;
  readonly dataLogDir: string;
  /** The configuration; null if the directory itself was named. */
  readonly config: Config | null;
  /** Warnings about zoo.cfg, and its keys that do not apply to Okapi. */
  readonly warnings: readonly ConfigWarning[];
  readonly notApplicable: readonly string[];
  /** Problems that prevent a server from starting, but not tools from reading its data. */
  readonly startProblems: readonly ConfigProblem[];
};

export type DataSourceOptions = {
  /** `-D` properties, for keys that zoo.cfg does not set. */
  readonly systemProperties: SystemProperties;
  /** Directory of the logs, if a directory was named whose logs are elsewhere. */
  readonly dataLogDir?: string | null;
};

/** Description of a data source in `--help`. */
export const DATA_SOURCE_WORD =
  'zoo.cfg, or the data directory (dataDir, or the version-2 within it)';

const VERSION_DIRECTORY = 'version-2';

/**
 * Finds the data that `place` names: a zoo.cfg, a dataDir, or the `version-2` in it.
 *
 * @throws CommandError if there is none; ConfigError
 */
export async function findDataSource(
  place: string,
  options: DataSourceOptions,
  ports: ConfigPorts & Pick<DiskPorts, 'disk'>,
): Promise<DataSource> {
  const names = await namesIn(place, ports);
  if (names !== null) {
    const logs = (await readReplacedFacts(withoutSlash(place), ports))?.dataLogDir ?? null;
    return fromDirectory(place, names, options.dataLogDir ?? logs);
  }
  const text = await readConfigText(place, ports);
  if (options.dataLogDir !== undefined && options.dataLogDir !== null) {
    throw new InvocationError(
      `--log-dir is only for a data directory, and ${place} is a file that names its dataLogDir; omit --log-dir`,
    );
  }
  const { systemProperties } = options;
  const configSource = { file: place, text, systemProperties };
  const parsed = await loadConfig(configSource, ports, parseConfigOfData);
  const { config, warnings, notApplicable, startProblems } = parsed;
  const { dataDir, dataLogDir } = config;
  return { dataDir, dataLogDir, config, warnings, notApplicable, startProblems };
}

function fromDirectory(place: string, names: readonly string[], logs: string | null): DataSource {
  const isVersion = basename(withoutSlash(place)) === VERSION_DIRECTORY;
  if (!isVersion && !names.includes(VERSION_DIRECTORY)) {
    const holdsFiles = names.some((name) => /^(log|snapshot)\./.test(name));
    throw new CommandError(
      holdsFiles
        ? `${place} contains logs or snapshots, but servers read them only from <dataDir>/${VERSION_DIRECTORY}; name dataDir, or move the files to such a directory`
        : `${place} is not the data directory of a server: it has no ${VERSION_DIRECTORY}; name dataDir or zoo.cfg`,
    );
  }
  const [dataDir, dataLogDir] = [aboveVersion(place), aboveVersion(logs ?? place)];
  return { dataDir, dataLogDir, config: null, warnings: [], notApplicable: [], startProblems: [] };
}

function aboveVersion(place: string): string {
  const dir = withoutSlash(place);
  return basename(dir) === VERSION_DIRECTORY ? dirname(dir) : dir;
}

/** Returns the names in a directory; null if there is no such directory. */
export async function namesIn(
  place: string,
  { disk }: Pick<DiskPorts, 'disk'>,
): Promise<readonly string[] | null> {
  try {
    const entries = await disk.listDirectory(place);
    return entries === null ? null : entries.map((entry) => entry.name);
  } catch (error) {
    if (hasCode(error, 'ENOTDIR')) return null;
    throw error;
  }
}

async function readConfigText(
  place: string,
  { readText }: Pick<DiskPorts, 'readText'>,
): Promise<string> {
  const text = await readText(place);
  if (text === null) {
    throw new CommandError(`${place} does not exist; name zoo.cfg or its dataDir`);
  }
  // Without this check, a log or snapshot would cause an error for each of its lines.
  const isConfig = text.trim() === '' || /^\s*[^#!\s].*[=:]/m.test(text);
  if (!isConfig || text.includes('\0') || /^ZK(LG|SN)/.test(text)) {
    throw new CommandError(
      `${place} is not a zoo.cfg; name zoo.cfg, or the data directory that contains this file`,
    );
  }
  return text;
}
