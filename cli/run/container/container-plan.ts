import {
  ConfigError,
  parseConfig,
  type SystemProperties,
  withMyid,
} from '../../../config/config.ts';
import { flagsOfVariable, flagVariablesOf } from '../../../config/flags/jvm-flags.ts';
import { parseProperties } from '../../../config/properties.ts';
import { isUndecodable } from '../../../lib/decode-text.ts';
import { DIGEST_MODULE } from '../../../security/jaas-file.ts';
import { quoted } from '../../../security/sasl/digest-md5/digest-directives.ts';
import { LOG_LEVELS } from '../../../server/ops/admin/log-level.ts';
import {
  checkLayout,
  chooseLayout,
  type DataLayout,
  inspectedDirectories,
  type Volumes,
} from './data-layout.ts';
import { imageConfig } from './image-config.ts';
import { isYes, VariableError, type Variables, wordsOf } from './image-variables.ts';
import { type ActualConfig, checkVariables, isEnsemble } from './unused-variables.ts';
import { type ImageKind, namesOf } from './variable-table.ts';
import type { ZooCfg, ZooCfgLine } from './zoo-cfg.ts';

/** What is known of a container before its server starts. */
export type ContainerFacts = {
  readonly variables: Variables;
  readonly image: ImageKind;
  readonly hostname: string;
  readonly volumes: Volumes;
  readonly configFile: string;
  /** Content of that file; null if it does not exist. */
  readonly configText: string | null;
  /** Whether the command names that file, as with `zkServer.sh --config`. */
  readonly isNamed: boolean;
};

/** What has to exist before the server of a container starts. */
export type ContainerPlan = {
  /** Content of a new zoo.cfg; null if the file exists. */
  readonly config: string | null;
  /** A new file with the users of SASL; null if there are none. */
  readonly jaas: { readonly path: string; readonly text: string } | null;
  /** Users of SASL who own the znodes of a new ensemble; empty without `ZOO_ENABLE_AUTH`. */
  readonly rootOwners: readonly string[];
  readonly systemProperties: SystemProperties;
  /** Content of a new `myid` in the first of `dataDirs`; null if none is written. */
  readonly newId: string | null;
  /** Directories of data and logs, which are created and belong to the server's user. */
  readonly dataDirs: readonly string[];
  /** User and group of the server if the container starts as root; null if it stays root. */
  readonly user: { readonly uid: number; readonly gid: number } | null;
  /** Level of the log; null for the default. */
  readonly logLevel: string | null;
  /** Lines about variables that have no effect. */
  readonly warnings: readonly string[];
};

const SEPARATOR = /[;,\s]+/;

const ID_VARIABLES: Readonly<Record<ImageKind, string>> = {
  official: 'ZOO_MY_ID',
  bitnami: 'ZOO_SERVER_ID',
  confluent: 'ZOOKEEPER_SERVER_ID',
};

/** Log levels of Log4j and Logback with those of Okapi. The others have the same name. */
const JAVA_LOG_LEVELS: ReadonlyMap<string, string> = new Map([
  ['all', 'trace'],
  ['off', 'silent'],
]);

/** Returns the path of the configuration file in an image. */
export function configFileOf(image: ImageKind, variables: Variables, root: string): string {
  switch (image) {
    case 'official':
      return `${variables.get('ZOO_CONF_DIR') ?? `${root}/conf`}/zoo.cfg`;
    case 'bitnami':
      return `${root}/opt/bitnami/zookeeper/conf/zoo.cfg`;
    case 'confluent':
      return `${root}/etc/kafka/zookeeper.properties`;
  }
}

/** Returns the directories that a zoo.cfg names; null if it has no dataDir. */
export function layoutInFile(text: string): DataLayout | null {
  const { properties } = parseProperties(text);
  const [dataDir, dataLogDir] = ['dataDir', 'dataLogDir'].map((key) =>
    properties.findLast((it) => it.key === key)?.value.replace(/(.)\/+$/, '$1'),
  );
  // The server refuses an undecodable name, so no directory of that name is prepared.
  if (!dataDir || isUndecodable(`${dataDir}${dataLogDir}`)) return null;
  return { dataDir, dataLogDir: dataLogDir || dataDir };
}

/**
 * Decides how the server of a container starts. Writes nothing.
 *
 * @param readId returns the content of `myid` in a directory; null if there is no such file
 * @throws VariableError if the server would start without its data, its ensemble or a protection
 */
export async function planContainer(
  facts: ContainerFacts,
  readId: (dataDir: string) => Promise<string | null>,
): Promise<ContainerPlan> {
  const { variables, image, volumes, configFile, configText, isNamed } = facts;
  // Beside a mounted file, the official image prepares its own directories, whatever the volumes.
  const hasOwnFile = configText !== null && image === 'official';
  const usual = chooseLayout(
    image,
    variables,
    hasOwnFile ? { ...volumes, directories: new Map() } : volumes,
  );
  const jaas = configText === null && image === 'bitnami' ? jaasOf(variables, configFile) : null;
  const config =
    configText === null ? imageConfig(image, variables, pathLines(usual, jaas?.path)) : null;
  const text = config?.toString() ?? configText ?? '';
  const layout = layoutInFile(text) ?? usual;
  checkLayout(layout, volumes);

  const systemProperties = systemPropertiesOf(variables, configFile);
  const keys = keysOf(text, systemProperties);
  const existingFile = config === null ? configFile : null;
  const hasStoredMembers = volumes.directories.get(layout.dataDir)?.hasMembers === true;
  const warnings = [...checkVariables(variables, { image, keys, existingFile, hasStoredMembers })];
  warnings.push(...directoryWarnings(variables, layout, configFile));

  // A mounted zoo.cfg may name other directories than those of the images; they are left alone.
  const known = inspectedDirectories(variables, volumes.root).map((it) => it.replace(/\/+$/, ''));
  const isKnown = (path: string): boolean => config !== null || known.includes(path);
  const { dataDir, dataLogDir } = isKnown(layout.dataDir) ? layout : usual;
  const isPrepared = !isNamed || isKnown(layout.dataDir);
  const logDirs = [isKnown(dataLogDir) ? dataLogDir : usual.dataLogDir];
  const storedId = isPrepared ? ((await readId(dataDir))?.trim() ?? null) : null;
  if (config !== null) checkPod(facts, keys, { file: `${dataDir}/myid`, id: storedId });
  const id = isPrepared && storedId === null ? newIdOf(facts, keys) : null;
  warnings.push(...checkId(facts, keys, { file: `${dataDir}/myid`, id: storedId ?? id?.value }));
  if (config !== null) checkZooCfg(config, systemProperties, id);
  const hasUsers = image === 'bitnami' && isYes(variables.get('ZOO_ENABLE_AUTH'));
  const user = image === 'bitnami' ? { uid: 1001, gid: 0 } : { uid: 1000, gid: 1000 };
  return {
    config: config?.toString() ?? null,
    jaas,
    rootOwners: hasUsers ? wordsOf(variables.get('ZOO_SERVER_USERS'), SEPARATOR) : [],
    systemProperties,
    newId: id?.value ?? null,
    dataDirs: isPrepared ? [...new Set([dataDir, ...logDirs])] : [],
    user: isPrepared ? user : null,
    logLevel: logLevelOf(variables, warnings),
    warnings,
  };
}

/** Returns the `-D` flags of the variables for the JVM that are also keys of zoo.cfg. */
export function systemPropertiesOf(variables: Variables, configFile: string): SystemProperties {
  const flags = flagVariablesOf(configFile).flatMap((name) =>
    flagsOfVariable(name, variables.get(name) ?? ''),
  );
  return new Map(flags.map(({ name, value }) => [name, value]));
}

function pathLines({ dataDir, dataLogDir }: DataLayout, jaasPath?: string): readonly ZooCfgLine[] {
  const lines: ZooCfgLine[] = [{ key: 'dataDir', value: dataDir, variable: 'ZOO_DATA_DIR' }];
  if (dataLogDir !== dataDir) {
    lines.push({ key: 'dataLogDir', value: dataLogDir, variable: 'ZOO_DATA_LOG_DIR' });
  }
  if (jaasPath !== undefined) {
    lines.push({ key: 'java.security.auth.login.config', value: jaasPath, variable: null });
  }
  return lines;
}

function keysOf(text: string, systemProperties: SystemProperties): ActualConfig['keys'] {
  const lines = parseProperties(text).properties.map(({ key, raw }) => [key, raw] as const);
  const all = [...systemProperties, ...lines];
  return new Map(all.map(([key, it]) => [key.replace(/^zookeeper\./, ''), it.trim()]));
}

/**
 * Returns the users of Bitnami's image; null if neither clients nor servers authenticate.
 *
 * @throws VariableError if nobody decided whether clients need a password
 */
function jaasOf(variables: Variables, configFile: string): ContainerPlan['jaas'] {
  const isOn = (...names: readonly string[]): boolean =>
    names.some((name) => isYes(variables.get(name)));
  if (!isOn('ZOO_ENABLE_AUTH', 'ALLOW_ANONYMOUS_LOGIN', 'ALLOW_EMPTY_PASSWORD')) {
    throw new VariableError(
      'ALLOW_ANONYMOUS_LOGIN is not set: clients can connect without a password; set ' +
        'ALLOW_ANONYMOUS_LOGIN=yes to confirm that, or ZOO_ENABLE_AUTH=yes',
    );
  }
  if (!isOn('ZOO_ENABLE_AUTH', 'ZOO_ENABLE_QUORUM_AUTH')) return null;
  return { path: configFile.replace(/[^/]*$/, 'zoo_jaas.conf'), text: jaasFileOf(variables) };
}

function directoryWarnings(
  variables: Variables,
  { dataDir, dataLogDir }: DataLayout,
  configFile: string,
): readonly string[] {
  const actual = {
    ZOO_DATA_DIR: dataDir,
    ZOO_DATA_LOG_DIR: dataLogDir,
    ZOO_CONF_DIR: configFile.replace(/\/+[^/]*$/, ''),
  };
  return Object.entries(actual)
    .filter(([name, path]) => (variables.get(name)?.replace(/\/+$/, '') ?? path) !== path)
    .map(([name, path]) => `${name} has no effect: the directory is ${path}; remove ${name}`);
}

/**
 * Returns the number for a new `myid`. deviates: without the variable of its image, a member takes
 * the number of the server line with its host name, as in a StatefulSet, or the variable of another
 * image. The images write 1.
 *
 * @throws VariableError if Confluent's image would not start either
 */
function newIdOf(facts: ContainerFacts, keys: ActualConfig['keys']): ServerId {
  const { variables, image, hostname } = facts;
  const variable = ID_VARIABLES[image];
  const own = variables.get(variable);
  if (own !== undefined) return { value: own.trim(), variable };
  for (const [key, line] of keys) {
    const isOwn = line.startsWith(`${hostname}:`) || line.startsWith(`${hostname}.`);
    if (isOwn && key.startsWith('server.')) return { value: key.slice('server.'.length), variable };
  }
  if (!isEnsemble(keys)) return { value: '1', variable };
  const other = namesOf('id').find((name) => variables.has(name));
  if (other !== undefined) return { value: variables.get(other)!.trim(), variable: other };
  if (image !== 'confluent') return { value: '1', variable };
  throw new VariableError(
    `${variable} is not set: the number of this server is unknown; set it to its position in ZOOKEEPER_SERVERS, from 1`,
  );
}

/**
 * Checks a pod of a StatefulSet, whose number only its host name gives. One that `kubectl scale`
 * has added would otherwise become a second server 1, or a standalone server behind the Service.
 *
 * @throws VariableError if no server line has the pod, or its volume has another number
 */
function checkPod(
  { variables, hostname }: ContainerFacts,
  keys: ActualConfig['keys'],
  { file, id }: { readonly file: string; readonly id: string | null },
): void {
  if (namesOf('id').some((name) => variables.has(name))) return;
  const setOf = (host: string): string | undefined => /^(.+)-\d+$/.exec(host)?.[1];
  const pods = [...keys]
    .filter(([key]) => /^server\.\d+$/.test(key))
    .map(([key, line]) => ({ key, name: line.split(/[.:]/)[0]! }));
  const set = setOf(hostname);
  if (set === undefined || pods.length === 0 || pods.some(({ name }) => setOf(name) !== set))
    return;
  const own = pods.filter(({ name }) => name === hostname);
  const other = pods.find(({ key }) => key === `server.${id}`);
  // A member that `reconfig` has added has its line in the stored members.
  const mayBeAdded = id !== null && other === undefined && keys.get('reconfigEnabled') === 'true';
  if (own.length === 0 && !mayBeAdded) {
    throw new VariableError(
      `${hostname} is not a member: no server line names it; add its line on all members, or remove it. The Helm chart has at most nine members, and static ones change only by replicaCount`,
    );
  }
  if (other !== undefined && !own.includes(other)) {
    throw new VariableError(
      `${file} is ${id}, but ${other.key} is ${other.name} and not ${hostname}: two servers would have one number; correct the numbers of the server lines (minServerId of the chart), or mount the right volume or an empty one`,
    );
  }
  // A single server can stand alone, whatever its number.
  if (pods.length > 1 && /^(0|[1-9]\d*)$/.test(id ?? '') && other === undefined && !mayBeAdded) {
    throw new VariableError(
      `${file} is ${id}, but ${hostname} is ${own[0]!.key}: the number belongs to the data; correct the numbers of the server lines (minServerId of the chart), or mount the right volume`,
    );
  }
}

/**
 * Returns a line for each variable with another number than `myid`, which belongs to the data.
 *
 * @throws VariableError for a member with Confluent's image, which would overwrite the file
 */
function checkId(
  { variables, image }: ContainerFacts,
  keys: ActualConfig['keys'],
  { file, id }: { readonly file: string; readonly id: string | undefined },
): readonly string[] {
  if (id === undefined) return [];
  const others = namesOf('id').filter((name) => (variables.get(name)?.trim() ?? id) !== id);
  return others.map((name) => {
    const facts = `${file} is ${id}, and ${name}=${variables.get(name)}`;
    if (image === 'confluent' && name === ID_VARIABLES.confluent && isEnsemble(keys)) {
      throw new VariableError(
        `${facts}: the volume is that of another server; mount the right one or an empty one, or correct ${name}`,
      );
    }
    return `${facts} has no effect; mount the volume of that server, or correct ${name}`;
  });
}

/** Returns the level that a variable names; adds a line to `warnings` if it names none. */
function logLevelOf(variables: Variables, warnings: string[]): string | null {
  let level: string | null = null;
  for (const name of namesOf('log level')) {
    // ZOO_LOG4J_PROP has destinations after the level.
    const word = variables.get(name)?.split(',')[0]?.trim().toLowerCase();
    if (word === undefined) continue;
    const known = JAVA_LOG_LEVELS.get(word) ?? LOG_LEVELS.find((it) => it === word);
    if (known !== undefined) level = known;
    else warnings.push(`${name} has no effect: ${word} is not a log level; write INFO or DEBUG`);
  }
  return level;
}

/** Number of the server for a new `myid`, and the variable that sets it, or could. */
type ServerId = { readonly value: string; readonly variable: string };

/**
 * Checks a new zoo.cfg before it is written, so that the messages name variables.
 *
 * @param id number of the server for a new `myid`; null if the volume has one
 * @throws VariableError
 */
function checkZooCfg(
  config: ZooCfg,
  systemProperties: SystemProperties,
  id: ServerId | null,
): void {
  // Its file has the server lines, and is read at the start.
  if (config.lines.some(({ key }) => key === 'dynamicConfigFile')) return;
  try {
    const parsed = parseConfig(config.toString(), { file: 'zoo.cfg', systemProperties });
    if (id !== null) withMyid(parsed.config, id.value);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const lines = error.problems.map(({ key, line, text, message }) => {
      const source = key === 'myid' ? id : line === null ? null : config.lines[line - 1];
      return source?.variable == null ? message : `${source.variable}: ${text}`;
    });
    throw new VariableError(lines.join('\n'));
  }
}

/**
 * Returns the JAAS file of Bitnami's image, with the users of clients (`ZOO_ENABLE_AUTH`) and of
 * servers (`ZOO_ENABLE_QUORUM_AUTH`).
 *
 * @throws VariableError if a user or password is missing
 */
function jaasFileOf(variables: Variables): string {
  const sections = isYes(variables.get('ZOO_ENABLE_AUTH'))
    ? [sectionOf('Server', usersOf('ZOO_SERVER', 'ZOO_ENABLE_AUTH', variables))]
    : [];
  const enable = 'ZOO_ENABLE_QUORUM_AUTH';
  if (isYes(variables.get(enable))) {
    const own = ['username', 'password'].map((option): Option => {
      const name = `ZOO_QUORUM_LEARNER_${option === 'username' ? 'USER' : 'PASSWORD'}`;
      const value = variables.get(name);
      if (value === undefined) throw new VariableError(`${enable}=yes: ${name} is missing; set it`);
      return [option, value];
    });
    sections.push(
      sectionOf('QuorumServer', usersOf('ZOO_QUORUM_SERVER', enable, variables)),
      sectionOf('QuorumLearner', own),
    );
  }
  return sections.join('');
}

type Option = readonly [name: string, value: string];

/** Returns an option for each user, with the password. */
function usersOf(prefix: string, enable: string, variables: Variables): readonly Option[] {
  const users = wordsOf(variables.get(`${prefix}_USERS`), SEPARATOR);
  const passwords = wordsOf(variables.get(`${prefix}_PASSWORDS`), SEPARATOR);
  if (users.length === 0) {
    throw new VariableError(
      `${enable}=yes: nobody could authenticate, because ${prefix}_USERS is missing; set it, and ` +
        `${prefix}_PASSWORDS`,
    );
  }
  if (users.length !== passwords.length) {
    throw new VariableError(
      `${prefix}_PASSWORDS has ${passwords.length} passwords for ${users.length} users; ` +
        'separate them by commas, which no password can contain, and write no comments among them',
    );
  }
  return users.map((user, i): Option => [`user_${user}`, passwords[i]!]);
}

function sectionOf(name: string, options: readonly Option[]): string {
  const lines = options.map(([option, value]) => `\n  ${quoted(option)}=${quoted(value)}`);
  return `${name} {\n  ${DIGEST_MODULE}${lines.join('')};\n};\n`;
}
