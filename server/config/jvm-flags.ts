import { isSetByProperty } from './apache-value.ts';
import type { Findings } from './config-error.ts';
import {
  type EnvironmentPorts,
  inheritedVariables,
  readEnvironmentFiles,
} from './environment-files.ts';
import { findKey } from './keys.ts';
import { ShellVariables, UNKNOWN } from './shell-variables.ts';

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

/** Keys that protect a server, each with the value that does not. */
const PROTECTIONS: ReadonlyMap<string, string> = new Map([
  ['sessionRequireClientSASLAuth', 'false'],
  ['enforce.auth.enabled', 'false'],
  ['DigestAuthenticationProvider.enabled', 'true'],
  ['admin.forceHttps', 'false'],
  ['admin.needClientAuth', 'false'],
  ['audit.enable', 'false'],
]);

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

/** Whether a server would be less protected without this flag. */
export function isProtection({ name, value }: Pick<JvmFlag, 'name' | 'value'>): boolean {
  const off = PROTECTIONS.get(name.replace(/^zookeeper\./, ''));
  return off !== undefined && value.toLowerCase() !== off;
}

/**
 * Returns the JVM flags of the service that used a configuration file, from its scripts and from
 * the environment. Of two for the same key, the later one.
 */
export async function findJvmFlags(
  configFile: string,
  ports: EnvironmentPorts,
  findings: Findings,
): Promise<readonly JvmFlag[]> {
  const received = flagVariablesOf(configFile);
  const warn = (source: string, text: string): void =>
    findings.warn('JVM_FLAG', { source, line: null }, '', text);
  const remedy = 'write the necessary ones to zoo.cfg, such as jute.maxbuffer';
  const flags: JvmFlag[] = [];
  const shell = new ShellVariables(inheritedVariables(configFile, ports));
  for (const file of await readEnvironmentFiles(configFile, ports)) {
    if (file.kind === 'unreadable') {
      warn(file.path, `cannot read the JVM flags in it: ${file.reason}; ${remedy}`);
      continue;
    }
    for (const command of shell.read(file.text, file.path)) {
      warn(file.path, `\`${command}\` is not run, so JVM flags from it have no effect; ${remedy}`);
    }
    flags.push(...flagsOfScript(file, shell, received));
  }
  const ofOthers: JvmFlag[] = [];
  for (const name of JVM_FLAG_VARIABLES) {
    const found = flagsOfVariable(name, ports.environmentVariable(name) ?? '');
    if (received.includes(name)) flags.push(...found);
    else ofOthers.push(...found.map((flag) => ({ ...flag, isCertain: false })));
  }
  const disabling = 'ZOO_DATADIR_AUTOCREATE_DISABLE';
  const assigned = shell.assigned.get(disabling);
  if ((assigned?.values ?? [ports.environmentVariable(disabling)]).some(Boolean)) {
    const source = assigned?.source ?? `$${disabling}`;
    const isCertain = assigned?.values.every(Boolean) ?? true;
    flags.unshift({ name: 'zookeeper.datadir.autocreate', value: 'false', source, isCertain });
  }
  for (const name of JVM_FLAG_VARIABLES) {
    const variable = shell.assigned.get(name);
    const text = [ports.environmentVariable(name), ...(variable?.values ?? [])].join(' ');
    for (const flag of idleProtectionsOf(text)) {
      const why = `-D${flag} protects nothing, because Apache ZooKeeper does not read it either`;
      warn(variable?.source ?? `$${name}`, `${why}; set a key of docs/sasl.md or docs/tls.md`);
    }
  }
  return [...new Map([...ofOthers, ...flags].map((flag) => [flag.name, flag])).values()];
}

/** Finds the flags in the value of one of `JVM_FLAG_VARIABLES` that are also keys of zoo.cfg. */
export function flagsOfVariable(name: string, value: string): readonly JvmFlag[] {
  // The JVM removes the quotes in its own variables. Quotes around a whole value are a common slip
  // in files of Docker, which keeps them.
  const words = name.endsWith('_OPTIONS')
    ? (value.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? []).map((it) =>
        it.replace(/(["'])(.*?)\1/g, '$2'),
      )
    : value
        .trim()
        .replace(/^(["'])([^"']*)\1$/, '$2')
        .split(/\s+/);
  return flagsOfWords(words, `$${name}`).map((flag) => ({
    ...flag,
    isCertain: !/[$`'"\\]/.test(flag.value),
  }));
}

/** Finds the flags in the variables that a script has assigned, after `shell` has read it. */
function flagsOfScript(
  { path, text }: { readonly path: string; readonly text: string },
  shell: ShellVariables,
  received: readonly string[],
): readonly JvmFlag[] {
  const flags: JvmFlag[] = [];
  for (const name of JVM_FLAG_VARIABLES) {
    const { values = [], source } = shell.assigned.get(name) ?? {};
    if (source !== path) continue;
    // A command or a function can add any flag of the file.
    if (values.some((value) => value.includes(UNKNOWN))) {
      flags.unshift(
        ...flagsOfWords(wordsOf(text), path).map((it) => ({ ...it, isCertain: false })),
      );
    }
    const cases = values.map((value) => flagsOfWords(value.split(/\s+/), path));
    for (const flag of cases.flat()) {
      const isIn = (others: readonly JvmFlag[]): boolean =>
        others.some((it) => it.name === flag.name && it.value === flag.value && it.isCertain);
      const isCertain = received.includes(name) && cases.every(isIn);
      // Of several possible values, one that protects counts.
      const hides = !isCertain && flags.some((it) => it.name === flag.name && isProtection(it));
      if (!hides) flags.push({ ...flag, isCertain });
    }
  }
  return flags;
}

function flagsOfWords(words: readonly string[], source: string): readonly JvmFlag[] {
  const flags = new Map<string, JvmFlag>();
  for (const word of words) {
    const text = word.replaceAll(UNKNOWN, '').replace(/^(["'])(.*?)\1?$/s, '$2');
    const [, name, value = ''] = /^-D([^=]+)(?:=(.*))?$/s.exec(text) ?? [];
    if (name === undefined) continue;
    const key = findKey(name.replace(/^zookeeper\./, ''));
    if (key === undefined || key.status.kind === 'notApplicable') continue;
    if (!isSetByProperty(key, name)) continue;
    // The JVM uses the last one.
    const isCertain = !word.includes(UNKNOWN);
    flags.set(key.family === undefined ? key.name : name, { name, value, source, isCertain });
  }
  return [...flags.values()];
}

/** Returns the names of flags that ask for a protection, but that no server reads. */
function idleProtectionsOf(text: string): ReadonlySet<string> {
  const idle = text.split(/\s+/).filter((word) => {
    const name = /^-D([^=]+)=(?!false$)/.exec(word)?.[1];
    return PROTECTING_NAME.test(name ?? '') && flagsOfWords([word], '').length === 0;
  });
  return new Set(idle.map((word) => word.slice(2, word.indexOf('='))));
}

/** Returns all words of a script that look like flags, except in comments. */
function wordsOf(script: string): readonly string[] {
  return script
    .split('\n')
    .filter((line) => !/^\s*#/.test(line) && !/CLIENT_JVMFLAGS=/.test(line))
    .flatMap((line) => line.match(/-D[\w.-]+(?:=[^\s"';]*)?/g) ?? []);
}
