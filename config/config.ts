import type { MemberSources, MembersFile } from './choose-members.ts';
import { ConfigError, type ConfigProblem, type ConfigWarning, Findings } from './config-error.ts';
import type { Config } from './config-type.ts';
import type { JvmFlag } from './flags/jvm-flags.ts';
import { givenSettings } from './given-settings.ts';
import type { KeyName } from './keys/keys.ts';
import { warningsOfMember, withMyid } from './myid.ts';
import { type NamedDirectory, namedDirectories } from './named-directory.ts';
import { parseFile } from './properties-file.ts';
import { buildConfig } from './sections/build-config.ts';
import type { Setting } from './setting.ts';
import { type SettingSources, Settings } from './settings.ts';

export type { Config };
export { ConfigError, type ConfigProblem, type ConfigWarning, warningsOfMember, withMyid };

/** `-D` properties by name, with or without `zookeeper.` before the key. */
export type SystemProperties = ReadonlyMap<string, string>;

/** A valid configuration, with its warnings. */
export type ParsedConfig = {
  readonly config: Config;
  readonly warnings: readonly ConfigWarning[];
  /** Keys that do not apply to Node.js, for a single message. */
  readonly notApplicable: readonly string[];
  /** Directories that the file names, for `checkDirectories`. */
  readonly directories: readonly NamedDirectory[];
  /** What `config` is made from, for `RunningConfig`. */
  readonly settings: Settings;
  /**
   * Returns this configuration with other settings for the keys that reload.
   *
   * @throws ConfigError if they conflict with the remaining ones
   */
  readonly withReloaded: (reloaded: readonly Setting[]) => ParsedConfig;
};

/** Arguments that can replace the file, like those of Apache's ZooKeeperServerMain. */
export type ConfigArguments = {
  readonly clientPort: number;
  readonly dataDir: string;
  readonly tickTimeMs: number | null;
  readonly maxClientCnxns: number | null;
};

/** Sources besides the text of zoo.cfg. */
export type ConfigTextOptions = {
  /** Name of the file, for messages. */
  readonly file: string;
  readonly systemProperties: SystemProperties;
  /** Text of the file that `dynamicConfigFile` names; null or absent if there is none. */
  readonly dynamicText?: string | null;
  /** The file that `liveConfigFile` names; absent if there is none. */
  readonly liveFile?: { readonly file: string; readonly text: string };
  /** Text of `nextFileOf` the file; null or absent if there is none. */
  readonly proposedText?: string | null;
  /** The members that are stored with the data; null or absent if there are none. */
  readonly membersFile?: MembersFile | null;
  /** JVM flags of Apache ZooKeeper. */
  readonly jvmFlags?: readonly JvmFlag[];
  /** What the search for those flags has found besides them. */
  readonly flagFindings?: Findings;
};

/** JVM flags, as `findJvmFlags` has found them. */
export type FoundFlags = Pick<ConfigTextOptions, 'jvmFlags' | 'flagFindings'>;

/** Returns the further file that a key of zoo.cfg names; null if there is none. */
export function fileNamedBy(
  key: 'dynamicConfigFile' | 'liveConfigFile',
  text: string,
  options: ConfigTextOptions,
): string | null {
  const findings = new Findings();
  const { file, systemProperties } = options;
  const properties = parseFile(text, file, findings);
  return new Settings({ file, properties, systemProperties }, findings).value(key);
}

/**
 * Parses the text of zoo.cfg and `-D` properties.
 *
 * Reads no file and resolves no name; `withMyid` adds `myid`, and `loadConfig` the rest. `text` is
 * decoded (deviates: Java reads every file as Latin-1; see `checkDirectories`). Throws a
 * ConfigError with all errors, each with place, key and remedy.
 */
export function parseConfig(text: string, options: ConfigTextOptions): ParsedConfig {
  const findings = new Findings();
  const result = parsedText(text, options, findings);
  findings.throwIfAny();
  return result;
}

/**
 * Parses a configuration for tools, which read the data of any server and listen on no port.
 * Problems that prevent a start but do not concern the data are in `startProblems`: TLS, a missing
 * port, and server lines that form no ensemble.
 */
export function parseConfigOfData(
  text: string,
  options: ConfigTextOptions,
): ParsedConfig & { readonly startProblems: readonly ConfigProblem[] } {
  const findings = new Findings();
  const result = parsedText(text, options, findings);
  const startProblems = findings.take(
    ({ code, key }) => code !== 'SYNTAX' && code !== 'BAD_VALUE' && key !== 'dataDir',
  );
  findings.throwIfAny(startProblems);
  return { ...result, startProblems };
}

function parsedText(text: string, options: ConfigTextOptions, findings: Findings): ParsedConfig {
  const { dynamicText = null, proposedText = null, liveFile, ...sources } = options;
  const properties = parseFile(text, options.file, findings);
  const texts = { dynamicText, proposedText, membersFile: options.membersFile ?? null };
  const live = liveFile && {
    ...liveFile,
    properties: parseFile(liveFile.text, liveFile.file, findings),
  };
  return parsed({ ...sources, properties, ...texts, ...(live && { live }) }, findings);
}

/**
 * Builds a configuration from `port dataDir [tickTime [maxClientCnxns]]` and `-D` properties.
 *
 * As in Apache ZooKeeper, connections from one address are unlimited unless the fourth argument
 * limits them; with zoo.cfg the default is 60.
 */
export function configFromArguments(
  given: ConfigArguments,
  systemProperties: SystemProperties,
  flags: FoundFlags = {},
): ParsedConfig {
  return parsedFrom(
    {
      clientPort: given.clientPort,
      dataDir: given.dataDir,
      ...(given.tickTimeMs === null ? {} : { tickTime: given.tickTimeMs }),
      maxClientCnxns: given.maxClientCnxns ?? 0,
    },
    systemProperties,
    flags,
  );
}

/** Data directory of a server without configuration. */
const QUICK_START_DATA_DIR = './data';
/** Client port of a server without configuration. */
const QUICK_START_CLIENT_PORT = 2181;
/** Such a server has no zoo.cfg to be compatible with, so it need not serve other machines. */
const QUICK_START_ADDRESS = '127.0.0.1';

/**
 * Returns the configuration of a server without arguments: 127.0.0.1:2181 and `./data`, unless `-D`
 * sets them.
 */
export function quickStartConfig(
  systemProperties: SystemProperties,
  flags: FoundFlags = {},
): ParsedConfig {
  const given = (key: KeyName): boolean =>
    systemProperties.has(key) || systemProperties.has(`zookeeper.${key}`);
  return parsedFrom(
    {
      ...(given('clientPort') ? {} : { clientPort: QUICK_START_CLIENT_PORT }),
      ...(given('clientPortAddress') ? {} : { clientPortAddress: QUICK_START_ADDRESS }),
      ...(given('dataDir') ? {} : { dataDir: QUICK_START_DATA_DIR }),
    },
    systemProperties,
    flags,
  );
}

function parsedFrom(
  values: Readonly<Partial<Record<KeyName, string | number>>>,
  systemProperties: SystemProperties,
  flags: FoundFlags,
): ParsedConfig {
  const properties = Object.entries(values).map(([key, value]) => ({
    key,
    value: `${value}`,
    raw: `${value}`,
    line: 0,
  }));
  const findings = new Findings();
  const texts = { dynamicText: null, proposedText: null, membersFile: null };
  const sources = { file: null, properties, systemProperties, ...texts, ...flags };
  const result = parsed(sources, findings);
  findings.throwIfAny();
  return result;
}

/** Builds a configuration. If `findings` then has errors, the result is invalid. */
function parsed(
  sources: SettingSources & MemberSources & FoundFlags,
  findings: Findings,
): ParsedConfig {
  const { file, flagFindings } = sources;
  if (flagFindings !== undefined) findings.include(flagFindings);
  const settings = new Settings(sources, findings);
  const given = givenSettings(sources);
  const config = buildConfig({ ...sources, settings, given });
  const directories = file === null ? [] : namedDirectories(settings);
  const { notApplicable } = settings;
  const withReloaded = (reloaded: readonly Setting[]): ParsedConfig => {
    const own = new Findings();
    const result = parsed({ ...sources, reloaded }, own);
    own.throwIfAny();
    return result;
  };
  const { warnings } = findings;
  return { config, warnings, notApplicable, directories, settings, withReloaded };
}
