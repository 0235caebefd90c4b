import { isSetByProperty } from './apache-value.ts';
import type {
  ConfigErrorCode,
  ConfigWarningCode,
  Findings,
  SourceLocation,
} from './config-error.ts';
import type { JvmFlag } from './flags/jvm-flags.ts';
import { isSecretName } from './given-settings.ts';
import type { ConfigKey } from './keys/key.ts';
import {
  type Fields,
  findKey,
  KEYS,
  type KeyName,
  type KeyValues,
  type KnownKey,
  unknownTrustKey,
} from './keys/keys.ts';
import type { Value } from './keys/value-types.ts';
import type { Property } from './properties.ts';
import { asksForProtection, intendedName, isInUse, whyTrustUnknown } from './protection.ts';
import { readValue } from './read-value.ts';
import type { Setting } from './setting.ts';
import { findSlip } from './value-slip.ts';

/** Sources of the settings. */
export type SettingSources = {
  /** Name of the file for messages; null if the properties are arguments. */
  readonly file: string | null;
  readonly properties: readonly Property[];
  /** `-D` properties, with or without `zookeeper.` before the key. */
  readonly systemProperties: ReadonlyMap<string, string>;
  /** The lines of `liveConfigFile`; absent if there is none. */
  readonly live?: { readonly file: string; readonly properties: readonly Property[] };
  /** Settings that replace those of all keys that reload; absent at the start. */
  readonly reloaded?: readonly Setting[];
  /** JVM flags of Apache ZooKeeper; absent if there are none. */
  readonly jvmFlags?: readonly JvmFlag[];
  /** The members that are stored with the data; null or absent if there are none. */
  readonly membersFile?: object | null;
  /** Whether a server line gives this server a TLS port, as `secureClientPort` would. */
  readonly hasTlsLine?: boolean;
};

/** A line or a flag that has no effect. That is an error if it asks for a protection. */
type LostSetting = {
  readonly place: SourceLocation;
  readonly code: ConfigWarningCode;
  readonly written: string;
  /** Name of the key that it was to set; undefined if that is unknown. */
  readonly meant: string | undefined;
  readonly text: string;
  readonly message: string;
};

/**
 * The settings by key. Values are converted on demand, so that only the table of keys defines their
 * types.
 *
 * If a key is set several times, the setting applies that Apache ZooKeeper would use: a file before
 * `-D` (it reads the file after the properties and overwrites them), a later line before an earlier
 * one, and all of them before one that it ignores. A warning names the others.
 */
export class Settings {
  /** Keys that do not apply to Node.js, as written. */
  readonly notApplicable: readonly string[];
  /** Receives the errors and warnings about these settings. */
  readonly findings: Findings;
  readonly #byName: Map<string, Setting> = new Map();
  /** Unknown keys by the key that was probably intended. */
  readonly #lookalikes: Map<string, SourceLocation & { readonly written: string }> = new Map();
  readonly #values: Map<Setting, Value | undefined> = new Map();
  readonly #lost: LostSetting[] = [];
  readonly #sources: SettingSources;
  /** Keys for which it can matter that they are set, even to their default. */
  readonly #asked: Set<string> = new Set();

  constructor(sources: SettingSources, findings: Findings) {
    this.findings = findings;
    this.#sources = sources;
    const { file, properties, systemProperties, jvmFlags = [] } = sources;
    for (const [name, text] of systemProperties) {
      this.#add({ source: `-D${name}`, line: null }, name, { text, raw: text });
    }
    for (const { key: name, value, raw, line } of properties) {
      this.#add({ source: file, line }, name, { text: value, raw });
    }
    if (sources.live !== undefined) this.#addLive(sources.live);
    for (const flag of jvmFlags) this.#addFlag(flag);
    if (sources.reloaded !== undefined) {
      for (const setting of this.reloadable) this.#byName.delete(setting.key.name);
      for (const setting of sources.reloaded) this.#byName.set(setting.key.name, setting);
    }
    for (const lost of this.#lost) this.#reportLost(lost);
    const all = [...this.#byName.values()];
    this.notApplicable = all
      .filter(({ key }) => key.status.kind === 'notApplicable')
      .map(({ name }) => name);
    for (const setting of all) this.#check(setting);
  }

  /** Checks the same settings again, for a server whose line has a TLS port. */
  withTlsLine(findings: Findings): Settings {
    return new Settings({ ...this.#sources, hasTlsLine: true }, findings);
  }

  /** Returns the setting of a key; undefined if it is not set. */
  get(name: KeyName): Setting | undefined {
    return this.#byName.get(name);
  }

  /** The settings of the keys that reload. */
  get reloadable(): readonly Setting[] {
    return [...this.#byName.values()].filter(({ key }) => key.reloads);
  }

  /**
   * The settings that have an effect, with their values in one spelling, by the name of the key or
   * of the member of a family. It is complete once a Config has been built.
   */
  get effective(): ReadonlyMap<string, { readonly key: KnownKey; readonly text: string }> {
    const entries = [...this.#byName].flatMap(([name, setting]) => {
      const { key } = setting;
      if (key.status.kind !== 'used') return [];
      const value = this.#read(setting) ?? key.type.default;
      if (value === key.type.default && !this.#asked.has(name)) return [];
      return [[name, { key, text: `${value ?? ''}` }] as const];
    });
    return new Map(entries);
  }

  has(name: KeyName): boolean {
    this.#asked.add(name);
    return this.#byName.has(name);
  }

  /** Returns the settings of a family (`server.N`) in their order. */
  family(name: KeyName): readonly Setting[] {
    return [...this.#byName.values()].filter(({ key }) => key.name === name);
  }

  /** Returns where a key is set; the whole file if it is not. */
  placeOf(name: KeyName): SourceLocation {
    return this.get(name) ?? { source: this.#sources.file, line: null };
  }

  /** Reports an error at the place of a key. */
  error(code: ConfigErrorCode, name: KeyName, text: string): void {
    this.findings.error(code, this.placeOf(name), name, text);
  }

  /** Reports a warning at the place of a key. */
  warn(code: ConfigWarningCode, name: KeyName, text: string): void {
    this.findings.warn(code, this.placeOf(name), name, text);
  }

  /**
   * Reports that a required key is missing, at the place of a misspelled one if there is any.
   *
   * @param remedy what to add
   */
  missing(name: KeyName, place: SourceLocation, text: string, remedy: string): void {
    // The key can be in a line that could not be decoded.
    if (this.findings.has('ENCODING')) return;
    const lookalike = this.#lookalikes.get(name);
    if (lookalike === undefined) {
      this.findings.error('MISSING_KEY', place, name, `${text}; ${remedy}`);
      return;
    }
    const { written } = lookalike;
    const isCase = written.toLowerCase() === name.toLowerCase();
    const why = isCase ? 'upper and lower case count' : `${written} is not a known key`;
    const message = `${text}: ${why}; write ${name} in place of ${written}`;
    this.findings.error('MISSING_KEY', lookalike, name, message);
  }

  /** Returns the value of a key; its default if it is not set or invalid. */
  value<Name extends KeyName>(name: Name): KeyValues[Name] {
    const setting = this.get(name);
    const key = setting?.key ?? findKey(name)!;
    return key.read((setting && this.#read(setting)) ?? key.type.default) as KeyValues[Name];
  }

  /** Returns the fields that keys name in `Config` (`''`), or in a part of it (as in `'http.'`). */
  fields<Prefix extends string>(prefix: Prefix): Fields<Prefix> {
    const entries: [string, unknown][] = [];
    for (const { name, field } of KEYS) {
      if (!field?.startsWith(prefix) || field.includes('.', prefix.length)) continue;
      entries.push([field.slice(prefix.length), this.value(name)]);
    }
    return Object.fromEntries(entries) as Fields<Prefix>;
  }

  /** Converts a setting only once, so that an error is reported once. */
  #read(setting: Setting): Value | undefined {
    if (!this.#values.has(setting)) {
      const isProtecting = setting.key.protects === true && this.#isInUse(setting.key);
      this.#values.set(setting, readValue(setting, this.findings, { isProtecting }));
    }
    return this.#values.get(setting);
  }

  #isInUse(key: ConfigKey): boolean {
    const { membersFile = null, hasTlsLine = false } = this.#sources;
    return isInUse(key, this.#byName.values(), {
      hasStoredMembers: membersFile !== null,
      hasTlsLine,
    });
  }

  #add(place: SourceLocation, written: string, value: Pick<Setting, 'text' | 'raw'>): void {
    const name = written.replace(/^zookeeper\./, '');
    const key = findKey(name);
    if (key === undefined) {
      this.#addUnknown(place, written, value.text);
      return;
    }
    const inFile = place.line !== null;
    const ignoredByApache = whyApacheIgnores(key, name, inFile, inFile && written !== name);
    const setting: Setting = { ...place, key, name, ...value, ignoredByApache };
    if (ignoredByApache !== null && key.status.kind !== 'notApplicable') {
      const rest = `but Apache ZooKeeper ${ignoredByApache} and ignores this`;
      this.findings.warn('IGNORED_BY_APACHE', place, written, `${written} works here, ${rest}`);
    }
    const slot = key.family === undefined ? key.name : name;
    const earlier = this.#byName.get(slot);
    const wins = earlier === undefined || rank(setting) >= rank(earlier);
    if (earlier !== undefined) {
      this.#warnTwice(wins ? setting : earlier, wins ? earlier : setting);
    }
    if (wins) this.#byName.set(slot, setting);
  }

  /** Adds the lines of `liveConfigFile`. Replacing other settings is their purpose. */
  #addLive({ file, properties }: NonNullable<SettingSources['live']>): void {
    for (const { key: written, value, raw, line } of properties) {
      const place = { source: file, line };
      const key = findKey(written.replace(/^zookeeper\./, ''));
      if (key !== undefined && !key.reloads) {
        const text = `${written} is not accepted in liveConfigFile: it needs a restart; move it to zoo.cfg`;
        this.findings.error('CONFLICT', place, written, text);
        continue;
      }
      if (key && this.#byName.get(key.name)?.source !== file) this.#byName.delete(key.name);
      this.#add(place, written, { text: value, raw });
    }
  }

  /**
   * Adds a JVM flag of the service that this server replaces, unless zoo.cfg or `-D` sets the key.
   * Without `jute.maxbuffer`, for example, a server may not be able to read the existing data.
   */
  #addFlag({ name, value: text, source, isCertain }: JvmFlag): void {
    const written = name.replace(/^zookeeper\./, '');
    const key = findKey(written);
    const place = { source, line: null };
    if (key === undefined || !isSetByProperty(key, name)) {
      const meant = key === undefined ? intendedName(name) : written;
      const why = `-D${name} protects nothing, because Apache ZooKeeper does not read it either`;
      const message = `${why}; ${meant === undefined ? '' : `set ${meant} in zoo.cfg, or `}remove the flag`;
      this.#lost.push({ place, code: 'JVM_FLAG', written, meant, text, message });
      return;
    }
    const other = this.#byName.get(key.family === undefined ? key.name : written);
    if (other !== undefined) {
      if (!isCertain || other.text === text || !asksForProtection(key, text)) return;
      const message = `${other.name} takes precedence over -D${name} in ${source}; remove one of them`;
      this.findings.warn('OVERRIDDEN_PROPERTY', other, other.name, message);
      return;
    }
    const isSecret = isSecretName(name);
    const flag = isSecret ? `-D${name}` : `-D${name}=${text}`;
    if (isCertain) {
      const remedy = `write ${isSecret ? written : `${written}=${text}`} to zoo.cfg`;
      const used = key.own === true ? 'is used' : 'is used, as by Apache ZooKeeper';
      const message = `${flag} ${used}; ${remedy} to keep it when you remove the old service`;
      // The checks below report keys without effect.
      if (key.status.kind === 'used') this.findings.warn('JVM_FLAG', place, written, message);
      this.#add({ source: `${source}: -D${name}`, line: null }, name, { text, raw: text });
    } else {
      const known = isSecret || /[$`'"\\]/.test(text) ? '<value>' : text;
      const remedy = `write ${written}=${known} to zoo.cfg, or start with -D${name}=${known}`;
      const message = `Apache ZooKeeper receives ${flag} from a script, but this server does not; ${remedy}`;
      this.#lost.push({ place, code: 'JVM_FLAG', written, meant: written, text, message });
    }
  }

  #reportLost({ place, code, written, meant, text, message }: LostSetting): void {
    const key = meant === undefined ? undefined : findKey(meant);
    const isSet = this.#byName.has(key?.family === undefined ? (key?.name ?? '') : (meant ?? ''));
    const distrust = whyTrustUnknown(written, text);
    if (key !== undefined && !isSet && asksForProtection(key, text) && this.#isInUse(key)) {
      this.findings.error('MISSING_KEY', place, written, message);
    } else if (distrust !== null && this.#isInUse(unknownTrustKey(written)!)) {
      this.findings.error('NOT_IN_THIS_RELEASE', place, written, distrust);
    } else this.findings.warn(code, place, written, message);
  }

  #addUnknown(place: SourceLocation, written: string, text: string): void {
    const member = /^(server|group|weight)\..*$/i.exec(written)?.[0];
    if (member !== undefined) {
      // If such a line were ignored, as in Apache ZooKeeper, each member would become a standalone
      // server.
      const remedy = `write ${member.toLowerCase()}`;
      const message = `${written} is not a known key: upper and lower case count; ${remedy}`;
      this.findings.error('BAD_VALUE', place, written, message);
      return;
    }
    const isComment = /^(\/\/|;|--)/.test(written);
    const meant = isComment ? undefined : intendedName(written);
    if (meant !== undefined) this.#lookalikes.set(meant, { ...place, written });
    const noEffect = isComment ? 'a comment begins with #' : 'it has no effect';
    const hint = meant === undefined ? noEffect : `did you mean ${meant}?`;
    const message = `${written} is not a known key; ${hint}`;
    this.#lost.push({ place, code: 'UNKNOWN_KEY', written, meant, text, message });
  }

  #warnTwice(winner: Setting, loser: Setting): void {
    if (winner.text === loser.text) return;
    const code = winner.source === loser.source ? 'DUPLICATE_KEY' : 'OVERRIDDEN_PROPERTY';
    const where = loser.line === null ? loser.source : `${loser.name} in line ${loser.line}`;
    const text = `${winner.name} takes precedence over ${where}, as in Apache ZooKeeper; remove one of them`;
    this.findings.warn(code, winner, winner.name, text);
  }

  #warnOfSlip(setting: Setting): void {
    const { key, name, text, raw } = setting;
    const slip = findSlip(raw);
    if (slip === null) return;
    const shown = isSecretName(name) ? name : `${name}=${text}`;
    const remedy = isSecretName(name) ? 'write only the value' : `write ${name}=${slip.meant}`;
    const message = `${shown}: ${slip.why}; ${remedy}`;
    if (key.own === true) this.findings.error('BAD_VALUE', setting, name, message);
    else this.findings.warn('VALUE_SLIP', setting, name, message);
  }

  /** Converts all settings, even unused ones, so that an invalid value is reported at once. */
  #check(setting: Setting): void {
    const { key, name, text } = setting;
    if (key.status.kind === 'notApplicable') return;
    const value = this.#read(setting);
    if (key.type.kind === 'text' && !EXAMINED_ELSEWHERE.has(key.name)) this.#warnOfSlip(setting);
    if (key.status.kind === 'used' || value === undefined || value === key.type.default) return;
    const { feature, refused } = key.status;
    const assignment = isSecretName(name) ? name : `${name}=${text}`;
    const absent = `${feature} ${feature.endsWith('s') ? 'are' : 'is'} not in this release`;
    if (refused !== null) {
      const message = `${assignment}: ${absent}, and ${refused}; remove it`;
      this.findings.error('NOT_IN_THIS_RELEASE', setting, name, message);
    } else {
      const message = `${assignment} has no effect: ${absent}`;
      this.findings.warn('NOT_IN_THIS_RELEASE', setting, name, message);
    }
  }
}

/** Keys whose values other functions check, by their format or on the disk. */
const EXAMINED_ELSEWHERE: ReadonlySet<KeyName> = new Set([
  'server.N',
  'group.N',
  'weight.N',
  'dataDir',
  'dataLogDir',
  'http.allowedHosts',
]);

function whyApacheIgnores(
  key: ConfigKey,
  name: string,
  inFile: boolean,
  isPrefixedInFile: boolean,
): string | null {
  if (key.aliases?.includes(name) === true || isPrefixedInFile) return `reads ${key.name}`;
  return inFile && key.jvmOnly === true ? `reads it from -D${key.name} only` : null;
}

/** Returns the precedence of a setting; of equal ones the later applies. */
function rank(setting: Setting): number {
  const effective = setting.ignoredByApache === null ? 2 : 0;
  return effective + (setting.line === null ? 0 : 1);
}
