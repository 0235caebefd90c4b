import { isSetByProperty } from '../apache-value.ts';
import type { Findings } from '../config-error.ts';
import { findKey, unknownTrustKey } from '../keys/keys.ts';
import { asksForProtection, intendedName, isProtection } from '../protection.ts';
import {
  type EnvironmentPorts,
  inheritedVariables,
  readEnvironmentFiles,
  readServiceFiles,
  readStartScripts,
} from './environment-files.ts';
import { COMMENT, FlagFiles } from './flag-files.ts';
import { type ShellVariable, ShellVariables, UNKNOWN } from './shell-variables.ts';

/** A `-Dkey=value` that the scripts of Apache ZooKeeper pass to the JVM. */
export type JvmFlag = {
  /** Name without `-D`. */
  readonly name: string;
  readonly value: string;
  /** The file, or the environment variable with its `$`. */
  readonly source: string;
  /**
   * Whether the server receives this value. That is not certain if it depends on a condition or a
   * command, or if the variable belongs to a script that may not be the one of this server.
   */
  readonly isCertain: boolean;
};

/** Variables from which Kafka's zookeeper-server-start builds the arguments of the JVM. */
const KAFKA_VARIABLES: readonly string[] = [
  'KAFKA_HEAP_OPTS',
  'KAFKA_JVM_PERFORMANCE_OPTS',
  'KAFKA_GC_LOG_OPTS',
  'KAFKA_JMX_OPTS',
  'KAFKA_LOG4J_OPTS',
  'KAFKA_OPTS',
  'EXTRA_ARGS',
];

/**
 * All variables with flags; of two flags the later one applies. `JAVA_OPTS` belongs to the services
 * of distributions, and the JVM itself reads the variables that end in `_OPTIONS`.
 */
export const JVM_FLAG_VARIABLES: readonly string[] = [
  'JAVA_OPTS',
  'JAVA_TOOL_OPTIONS',
  'JDK_JAVA_OPTIONS',
  ...KAFKA_VARIABLES,
  'SERVER_JVMFLAGS',
  'JVMFLAGS',
  '_JAVA_OPTIONS',
];

/** Ways to assign a variable that `ShellVariables` does not follow, such as arrays and `eval`. */
const UNFOLLOWED =
  /^[^#\n]*(?:\b(?:eval|read|printf -v)\s|[\w\]]\+?=\(|\]=)|^\s*\w+=[^\s"'#]*[ \t]+-D/m;

/** An assignment of the flags of zkCli.sh, which can have several lines. */
const CLIENT_ASSIGNMENT = /CLIENT_JVMFLAGS\+?=(?:"[^"]*"|'[^']*'|\([^()]*\)|[ \t]+-|[^\s"';(])*/g;

/** Names of flags that look like protections, whether or not a server reads them. */
const PROTECTING_NAME = /requireClient|enforce\.auth|quorum\.auth|sslQuorum|secureClientPort/i;

/**
 * Returns the variables whose flags a server with this configuration file receives. Kafka's script
 * starts servers with a file that ends in `.properties`, and zkServer.sh ignores its variables.
 */
export function flagVariablesOf(configFile: string): readonly string[] {
  const isKafka = configFile.endsWith('.properties');
  return JVM_FLAG_VARIABLES.filter(
    (name) => name !== 'JAVA_OPTS' && (isKafka || !KAFKA_VARIABLES.includes(name)),
  );
}

/**
 * Returns the JVM flags of the service that used a configuration file, from its scripts and from
 * the environment. Of two for the same key, the later one. Flags that ask for a protection under a
 * name that no server reads are included. `findings` receives an error for an unreadable file.
 *
 * @param configFile null for a server without one, which has only the environment
 */
export async function findJvmFlags(
  configFile: string | null,
  ports: EnvironmentPorts,
  findings: Findings,
): Promise<readonly JvmFlag[]> {
  const place = configFile ?? '';
  const received = flagVariablesOf(place);
  const files = new FlagFiles(place, ports, findings);
  const inherited = inheritedVariables(place, ports);
  const [service, shell] = [new ShellVariables(inherited), new ShellVariables(inherited)];
  if (configFile !== null) {
    for (const file of await readServiceFiles(place, ports)) await files.run(file, service);
    for (const file of await readEnvironmentFiles(place, ports)) await files.run(file, shell);
  }
  const flags: JvmFlag[] = [];
  const ofOthers: JvmFlag[] = [];
  for (const name of JVM_FLAG_VARIABLES) {
    const value = ports.environmentVariable(name) ?? '';
    const found = [
      ...flagsOfWords(await files.expand(wordsOfVariable(name, value), `$${name}`), `$${name}`),
      ...(await flagsOfAssignment(name, shell.assigned.get(name), files)),
    ];
    (received.includes(name) ? flags : ofOthers).push(...found);
    ofOthers.push(...(await flagsOfAssignment(name, service.assigned.get(name), files)));
  }
  // A command or a function can add any flag of the files.
  const variables = [service, shell].flatMap(({ assigned }) =>
    JVM_FLAG_VARIABLES.flatMap((name) => assigned.get(name) ?? []),
  );
  const unknown = variables.filter(({ values }) => values.some((it) => it.includes(UNKNOWN)));
  for (const { values, source } of unknown) await files.readPrinted(values.join(' '), source);
  for (const [path, text] of files.texts) {
    const possible = flagsOfWords(wordsOf(text), path);
    if (unknown.length > 0) ofOthers.unshift(...possible);
    else if (UNFOLLOWED.test(text)) ofOthers.unshift(...possible.filter(isProtection));
  }
  for (const { path, text } of configFile === null ? [] : await readStartScripts(place, ports)) {
    // The help text of zkServer.sh has examples of flags.
    const code = text.replace(/^[ \t]*echo (?:\\\r?\n|.)*/gm, '');
    ofOthers.unshift(...flagsOfWords(wordsOf(code), path).filter(isProtection));
  }
  if (configFile !== null) {
    const ofEnvironment = JVM_FLAG_VARIABLES.map(
      (it) => [`$${it}`, ports.environmentVariable(it) ?? ''] as const,
    );
    for (const [source, text] of [...ofEnvironment, ...files.texts])
      warnOfAgent(source, text, findings);
  }
  const disabling = 'ZOO_DATADIR_AUTOCREATE_DISABLE';
  const assigned = shell.assigned.get(disabling);
  if ((assigned?.values ?? [ports.environmentVariable(disabling)]).some(Boolean)) {
    const source = assigned?.source ?? `$${disabling}`;
    const isCertain = assigned?.values.every(Boolean) ?? true;
    flags.unshift({ name: 'zookeeper.datadir.autocreate', value: 'false', source, isCertain });
  }
  return lastOfEach([...ofOthers.map(uncertain), ...flags]).filter((flag) => {
    if (setsKey(flag) || isMisnamedProtection(flag)) return true;
    if (PROTECTING_NAME.test(flag.name) && flag.value !== 'false') {
      const why = `-D${flag.name} protects nothing, because Apache ZooKeeper does not read it either`;
      const text = `${why}; set a key of docs/sasl.md or docs/tls.md`;
      findings.warn('JVM_FLAG', { source: flag.source, line: null }, '', text);
    }
    return false;
  });
}

/** The arguments of an agent can contain secrets, so the message omits them. */
export function warnOfAgent(source: string, script: string, findings: Findings): void {
  const agents = new Set(codeOf(script).match(/-javaagent:[^\s"'=]*/g));
  for (const agent of agents) {
    const text = `${agent} has no effect: there is no JVM, so a JMX exporter's port and metrics are gone; scrape /metrics on the client port, or set metricsProvider.httpPort (docs/migration.md)`;
    findings.warn('JVM_FLAG', { source, line: null }, '', text);
  }
}

/** Finds the flags in the value of one of `JVM_FLAG_VARIABLES` that are also keys of zoo.cfg. */
export function flagsOfVariable(name: string, value: string): readonly JvmFlag[] {
  return flagsOfWords(wordsOfVariable(name, value), `$${name}`).filter(setsKey);
}

function wordsOfVariable(name: string, value: string): readonly string[] {
  // Quotes around a whole value are a common slip in files of Docker, which keeps them.
  const text = name.endsWith('_OPTIONS') ? value : value.trim().replace(/^(["'])([^"']*)\1$/, '$2');
  return splitWords(name, text).map((word) =>
    /[$`'"\\]/.test(unquoted(word)) ? word + UNKNOWN : word,
  );
}

/** Splits the value of a variable. The JVM removes the quotes in its own variables. */
export function splitWords(name: string, value: string): readonly string[] {
  if (!name.endsWith('_OPTIONS')) return value.split(/\s+/);
  const words = value.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  return words.map((word) => word.replace(/(["'])(.*?)\1/g, '$2'));
}

/** Finds the flags in a variable that scripts have assigned. */
async function flagsOfAssignment(
  name: string,
  variable: ShellVariable | undefined,
  files: FlagFiles,
): Promise<readonly JvmFlag[]> {
  if (variable === undefined) return [];
  const { values, source } = variable;
  const cases: (readonly JvmFlag[])[] = [];
  for (const value of values) {
    cases.push(flagsOfWords(await files.expand(splitWords(name, value), source), source));
  }
  return cases.flat().map((flag) => {
    const isIn = (others: readonly JvmFlag[]): boolean =>
      others.some((it) => it.name === flag.name && it.value === flag.value && it.isCertain);
    return { ...flag, isCertain: cases.every(isIn) };
  });
}

/** Returns all properties among the words. Of several with one name, the JVM uses the last. */
export function flagsOfWords(words: readonly string[], source: string): readonly JvmFlag[] {
  return lastOfEach(
    words.flatMap((word) => {
      const text = unquoted(word.replaceAll(UNKNOWN, ''));
      const [, name, value = ''] = /^-D([^=]+)(?:=(.*))?$/s.exec(text) ?? [];
      return name === undefined ? [] : { name, value, source, isCertain: !word.includes(UNKNOWN) };
    }),
  );
}

/** Returns the last flag of each name. A flag that is not certain does not cancel a protection. */
function lastOfEach(flags: readonly JvmFlag[]): readonly JvmFlag[] {
  const byName = new Map<string, JvmFlag>();
  for (const flag of flags) {
    const earlier = byName.get(flag.name);
    const stays =
      earlier !== undefined && !flag.isCertain && isProtection(earlier) && !isProtection(flag);
    byName.set(flag.name, stays ? uncertain(earlier) : flag);
  }
  return [...byName.values()];
}

/** Whether Apache ZooKeeper reads a property, and it applies to Okapi. */
export function setsKey({ name }: Pick<JvmFlag, 'name'>): boolean {
  const key = findKey(name.replace(/^zookeeper\./, ''));
  if (key === undefined || !isSetByProperty(key, name)) return false;
  return key.status.kind !== 'notApplicable';
}

/** Whether a flag that sets no key asks for a protection: by a wrong prefix, or misspelled. */
function isMisnamedProtection({ name, value }: JvmFlag): boolean {
  if (name.startsWith('zookeeper.') && unknownTrustKey(name) !== undefined) return true;
  const key = findKey(name.replace(/^zookeeper\./, '')) ?? findKey(intendedName(name) ?? '');
  // A flag such as `-Dhttps.enabled` is for another program, and only resembles a key of Okapi.
  if (key === undefined || (key.own === true && !name.startsWith('zookeeper.'))) return false;
  return asksForProtection(key, value);
}

function uncertain(flag: JvmFlag): JvmFlag {
  return { ...flag, isCertain: false };
}

function unquoted(word: string): string {
  return word.replace(/^(["'])(.*?)\1?$/s, '$2');
}

/** Returns all words of a script that look like flags. */
function wordsOf(script: string): readonly string[] {
  return codeOf(script).match(/-D[\w.-]+(?:=[^\s"';)]*)?/g) ?? [];
}

/** Returns a script without its comments and the flags for clients. */
function codeOf(script: string): string {
  return script.replace(COMMENT, '$1').replace(CLIENT_ASSIGNMENT, '');
}
