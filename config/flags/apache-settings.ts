/** The settings of a running Apache ZooKeeper, and their comparison with those of this server. */
import { PARSED } from '../apache-value.ts';
import { Findings } from '../config-error.ts';
import { findKey, KEYS, type KnownKey } from '../keys/keys.ts';
import { sortedList } from '../keys/value-types.ts';
import { parseProperties } from '../properties.ts';
import { isInUse } from '../protection.ts';
import { Settings } from '../settings.ts';
import type { EnvironmentPorts } from './environment-files.ts';
import { FlagFiles } from './flag-files.ts';
import { flagsOfWords, setsKey, splitWords, warnOfAgent } from './jvm-flags.ts';
import { UNKNOWN } from './shell-variables.ts';

/** A running JVM, with its own variables and files. */
export type JavaProcess = EnvironmentPorts & {
  readonly pid: number;
  /** The arguments of `java`. */
  readonly args: readonly string[];
  /** Whether a file was changed or removed after the start of the process. */
  hasChanged(path: string): Promise<boolean>;
};

/** What is known of the settings with which Apache ZooKeeper was started. */
export type ApacheStart = {
  readonly properties: ReadonlyMap<string, string>;
  /** Whether these are the system properties after zoo.cfg was read, and not only the flags. */
  readonly isFinal: boolean;
  /** Why `properties` may lack a flag; null if it has all. */
  readonly gap: string | null;
  /** Its zoo.cfg as it is now; null if that is unknown. */
  readonly file: { readonly text: string; readonly hasChanged: boolean } | null;
};

/** A key with two values, as zoo.cfg spells them; empty if it is not set and has no default. */
export type ApacheDifference = {
  readonly key: KnownKey;
  readonly ofApache: string;
  readonly here: string;
  /** The lines that would give this server the value of Apache ZooKeeper; none for the default. */
  readonly lines: readonly { readonly name: string; readonly text: string }[];
  /** Whether a line of its changed zoo.cfg may have replaced the flag. */
  readonly isUncertain: boolean;
  /** False for a detail of a feature that is off, and for a minor setting that only Okapi has. */
  readonly isError: boolean;
};

const MAIN_CLASS = /^org\.apache\.zookeeper\.server\.[\w.]+Main$/;
/** Keys that a reconfiguration moves to other files. The checks of the members cover them. */
const MEMBERSHIP = /^((server|group|weight)\.N|dynamicConfigFile|(secureC|c)lientPort(Address)?)$/;
/** Keys that open a port or allow a command only if they are set, even to their default. */
const OPENING = /^(admin|metricsProvider)\./;
/** Settings that enable a feature themselves, whatever `onlyWith` says. */
const SWITCHES = /^(admin\.enableServer=true$|java\.security\.auth\.login\.config=)/;

/** Reads the flags and the zoo.cfg of a JVM. `findings` receives a warning for each Java agent. */
export async function readApacheStart(jvm: JavaProcess, findings: Findings): Promise<ApacheStart> {
  const source = `process ${jvm.pid}`;
  let gap: string | null = null;
  const readText = async (path: string): Promise<string | null> => {
    const text = await jvm.readText(path).catch(() => null);
    if (text === null || (await jvm.hasChanged(path))) {
      gap ??= `${source} has read flags from ${path}, which has changed since or is unreadable`;
    }
    return text;
  };
  const ofVariable = (name: string): readonly string[] =>
    splitWords(name, jvm.environmentVariable(name) ?? '');
  const files = new FlagFiles('', { ...jvm, readText }, new Findings());
  const expand = (words: readonly string[]): Promise<readonly string[]> => {
    // Such a file was a pipe, which `FlagFiles` does not open.
    if (words.some((it) => /^(@|-XX:VMOptionsFile=)\/(proc|dev(?!\/shm))\//.test(it))) {
      gap ??= `${source} has read flags from a pipe or a device`;
    }
    return files.expand(words, source);
  };
  const args = await expand([...ofVariable('JDK_JAVA_OPTIONS'), ...jvm.args]);
  const mainAt = args.findIndex((it) => MAIN_CLASS.test(it.replaceAll(UNKNOWN, '')));
  // Of two flags, the JVM uses the later one in this order.
  const words = [
    ...(await expand(ofVariable('JAVA_TOOL_OPTIONS'))),
    ...(mainAt < 0 ? args : args.slice(0, mainAt)),
    ...(await expand(ofVariable('_JAVA_OPTIONS'))),
  ];
  if (mainAt < 0) gap ??= `${source} embeds the server, and can set properties in its code`;
  warnOfAgent(source, words.join(' '), findings);
  const properties = new Map(flagsOfWords(words, source).map(({ name, value }) => [name, value]));
  const path = mainAt >= 0 && mainAt === args.length - 2 ? args.at(-1)! : null;
  const text = path === null ? null : await jvm.readText(path).catch(() => null);
  const file = text === null ? null : { text, hasChanged: await jvm.hasChanged(path!) };
  return { properties, isFinal: false, gap, file };
}

/** Returns the settings that Apache ZooKeeper has taken from its flags and its file. */
export function settingsOfApache({ properties, file }: ApacheStart): Settings {
  const flags = new Map([...properties].filter(([name]) => setsKey({ name })));
  const lines = parseProperties(file?.text ?? '').properties.filter(({ key: name }) => {
    const key = findKey(name);
    if (key === undefined || key.own || key.jvmOnly || key.aliases?.includes(name)) return false;
    // A line replaces a flag, but only if it was there at the start.
    return !file?.hasChanged || !flags.has(`zookeeper.${name}`);
  });
  return new Settings({ file: null, properties: lines, systemProperties: flags }, new Findings());
}

/** Returns the names of the flags for ZooKeeper that set nothing in this release. */
export function unknownFlags({ properties }: ApacheStart): readonly string[] {
  return [...properties.keys()].filter((name) => {
    const kind = findKey(name.replace(/^zookeeper\./, ''))?.status.kind ?? 'later';
    return name.startsWith('zookeeper.') && kind === 'later';
  });
}

/** Returns the keys whose values differ. */
export function compareWithApache(start: ApacheStart, own: Settings): readonly ApacheDifference[] {
  const apache = settingsOfApache(start);
  const all = KEYS.flatMap(({ name }) => [...apache.family(name), ...own.family(name)]);
  return KEYS.flatMap((key) => {
    const { name } = key;
    if (key.own || key.status.kind !== 'used' || MEMBERSHIP.test(name)) return [];
    // With TLS, Apache ZooKeeper adds this provider to its properties. Okapi needs no line for it.
    const linesOf = (settings: Settings) =>
      settings
        .family(name)
        .filter((it) => it.name !== 'authProvider.x509' || !own.has('secureClientPort'));
    const lines = linesOf(apache);
    const isKnown = start.file !== null || key.jvmOnly || (lines.length > 0 && !PARSED.has(name));
    if (!isKnown) return [];
    // zkServer.sh always sets this flag, and Okapi writes only the audit log there.
    if (name === 'log.dir' && !apache.value('audit.enable')) return [];
    // The checks of a start open the store with the password in that file.
    if (all.some((it) => it.name === `${name}Path` && own.has(it.key.name))) return [];
    const textOf = (settings: Settings): string => {
      if (key.family) return sortedList(linesOf(settings).map(({ text }) => text));
      if (OPENING.test(name) && !settings.has(name)) return '';
      const value = settings.value(name);
      return value === null ? '' : key.write(value);
    };
    const [ofApache, here] = [textOf(apache), textOf(own)];
    const isUncertain =
      !start.isFinal &&
      !!start.file?.hasChanged &&
      !key.jvmOnly &&
      !PARSED.has(name) &&
      own.has(name);
    const isUsed =
      SWITCHES.test(`${name}=${ofApache}`) || isInUse(key, all, { hasStoredMembers: true });
    // A new setting is no loss, but the members must agree on a critical one.
    const matters = lines.length > 0 || key.shared === 'critical' || key.shared === 'secret';
    const difference = { key, ofApache, here, lines, isUncertain, isError: isUsed && matters };
    return ofApache === here ? [] : difference;
  });
}
