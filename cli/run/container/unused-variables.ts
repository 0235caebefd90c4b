import { JVM_FLAG_VARIABLES } from '../../../config/flags/jvm-flags.ts';
import { findKey, KEY_NAMES } from '../../../config/keys/keys.ts';
import { isInUse, isProtection } from '../../../config/protection.ts';
import { nearestName } from '../../../lib/nearest-name.ts';
import { freeLinesOf, tableLinesOf } from './image-config.ts';
import { isYes, VariableError, type Variables, wordsOf } from './image-variables.ts';
import {
  IMAGES,
  type ImageKind,
  KEY_PREFIX,
  NUMBERED_PROVIDER,
  VARIABLES,
} from './variable-table.ts';
import { onOneLine, type ZooCfgLine } from './zoo-cfg.ts';

/** The configuration with which the server of a container starts. */
export type ActualConfig = {
  readonly image: ImageKind;
  /** Values by key as they are written, from zoo.cfg and from the flags of the JVM. */
  readonly keys: ReadonlyMap<string, string>;
  /** Path of zoo.cfg if it has existed before; null if it is made from the variables. */
  readonly existingFile: string | null;
  readonly hasStoredMembers: boolean;
};

const IMAGE_NAMES: Readonly<Record<ImageKind, string>> = {
  official: 'the official image',
  bitnami: 'Bitnami’s image',
  confluent: 'Confluent’s image',
};

/** Names of variables about authentication, TLS or audit, also with swapped letters. */
const PROTECTING_NAME = /AUT|ATUH|UATH|TLS|TSL|SSL|SASL|SECUR|AUDIT/;

/**
 * Compares the variables of a container with its configuration. Returns a line for each variable
 * that has no effect.
 *
 * @throws VariableError if such a variable asks for a protection or for an ensemble
 */
export function checkVariables(variables: Variables, actual: ActualConfig): readonly string[] {
  const { image, keys, existingFile } = actual;
  const errors = new Map<string, string>();
  const warnings = new Map<string, string>();
  const report = (found: Map<string, string>, name: string, key: string): void => {
    if (found.has(name)) return;
    const isOwn = VARIABLES.get(name)?.images.includes(image) ?? true;
    const [why, remedy] =
      existingFile !== null
        ? [`${existingFile} exists, and takes precedence`, `set ${key} in that file`]
        : isOwn
          ? [`another variable sets ${key}`, 'make them agree']
          : [
              `the other variables or the volumes are those of ${IMAGE_NAMES[image]}`,
              `set ${key} as in that image`,
            ];
    found.set(name, `${name} has no effect: ${why}; ${remedy}, or remove ${name}`);
  };
  // The lines that the variables would set in their own images.
  const asked = [...IMAGES.flatMap((it) => tableLinesOf(it, variables)), ...freeLinesOf(variables)];
  for (const line of asked) {
    const { key, value, variable } = line;
    if (variable === null || !variables.has(variable)) continue;
    if (keys.get(key) === onOneLine(value).trim()) continue;
    if (isLessProtected(line, actual)) report(errors, variable, key);
    else if (!isOverridden(line, actual)) report(warnings, variable, key);
  }
  for (const name of ['ZOO_SERVERS', 'ZOOKEEPER_SERVERS']) {
    const servers = wordsOf(variables.get(name), /[;,\s]+/).filter((it) => /:\d+:\d+/.test(it));
    if (servers.length <= 1 || isEnsemble(keys)) continue;
    if (name === 'ZOOKEEPER_SERVERS' && image === 'confluent' && existingFile === null) {
      errors.set(
        name,
        `${name} is not accepted: it is read as one server; separate the servers by semicolons, as in zk1:2888:3888;zk2:2888:3888`,
      );
    } else {
      report(errors, name, 'the server lines');
    }
  }
  const harmless: string[] = [];
  for (const [name, value] of variables) {
    const { images, effect } = VARIABLES.get(name) ?? {};
    if (images === undefined || effect === undefined) {
      const isFree = name.startsWith(KEY_PREFIX) || NUMBERED_PROVIDER.test(name);
      if (!/^ZOO(KEEPER)?_/.test(name) || isFree) continue;
      const found = isLostProtection(name, variables, actual) ? errors : warnings;
      found.set(name, unknownText(name));
    } else if (effect.kind === 'refused') {
      errors.set(name, `${name} is not supported: ${effect.why}; remove it`);
    } else if (effect.kind === 'harmless') {
      harmless.push(`${name} does not apply: ${effect.why}`);
    } else if (effect.kind === 'read') {
      const isOfImage = effect.topic === 'members' || effect.topic === 'users';
      if (isOfImage && !images.includes(image)) report(warnings, name, `the ${effect.topic}`);
    } else if (effect.kind === 'feature' || effect.isSwitch) {
      if (/^(yes|true|1|no|false|0)$/i.test(value)) continue;
      const found = /AUTH|TLS/.test(name) ? errors : warnings;
      const why = 'it is neither yes nor no';
      found.set(name, `${name}=${value} has no effect: ${why}; write one of them`);
    }
    if (JVM_FLAG_VARIABLES.includes(name) && value.includes('-javaagent:')) {
      harmless.push(`${name}: no Java agent runs; the metrics are at /metrics on the client port`);
    }
  }
  if (errors.size > 0) throw new VariableError([...errors.values()].join('\n'));
  return [...warnings.values(), ...harmless];
}

/** Whether a configuration has other members. */
export function isEnsemble(keys: ActualConfig['keys']): boolean {
  const servers = [...keys.keys()].filter((key) => /^server\.\d+$/.test(key));
  return servers.length > 1 || keys.has('dynamicConfigFile');
}

/** Whether the line is replaced on purpose, or repeats what a server line says. */
function isOverridden({ key, value, variable }: ZooCfgLine, actual: ActualConfig): boolean {
  const { image, keys, existingFile } = actual;
  if (key === 'clientPort' && !keys.has(key)) {
    return [...keys].some(([it, line]) => it.startsWith('server.') && line.endsWith(`;${value}`));
  }
  return existingFile === null && (VARIABLES.get(variable ?? '')?.images.includes(image) ?? true);
}

/** Whether a configuration without this line lacks a protection. */
function isLessProtected({ key, value }: ZooCfgLine, config: ActualConfig): boolean {
  const { keys } = config;
  const asked = value.trim().toLowerCase();
  const actual = keys.get(key)?.toLowerCase();
  if (key === 'secureClientPort') return actual === undefined;
  if (key === 'clientPortAddress') {
    // A server line can have the address, and reconfig moves it there.
    const isInLine = [...keys.values()].some((line) => line.includes(`;${value.trim()}:`));
    const isElsewhere = isInLine || keys.has('dynamicConfigFile');
    return actual === undefined && !isElsewhere && !/^(0\.0\.0\.0|::)$/.test(asked);
  }
  if (key.endsWith('.clientAuth')) return asked === 'need' && (actual ?? 'need') !== 'need';
  if (key.startsWith('authProvider.')) return ![...keys.values()].includes(value.trim());
  const known = findKey(key.replace(/^zookeeper\./, ''));
  if (known === undefined || !isProtection({ name: key, value })) return false;
  const settings = [...keys].map(([name, text]) => ({ name, text }));
  if (!isInUse(known, settings, config)) return false;
  if (known.type.kind !== 'boolean') return !keys.has(known.name);
  return (keys.get(known.name)?.toLowerCase() ?? '') !== asked;
}

/**
 * Whether a variable that no image reads was meant to set a protection that the configuration
 * lacks: it is a misspelled variable, or has the name of a key in upper case.
 */
function isLostProtection(name: string, variables: Variables, actual: ActualConfig): boolean {
  const value = variables.get(name) ?? '';
  const lacks = (key: string): boolean => isLessProtected({ key, value, variable: name }, actual);
  const key = keyNamedBy(name);
  if (key !== undefined) return lacks(key);
  const meant = nearestName(name, VARIABLES.keys());
  if (meant === undefined || variables.has(meant) || !PROTECTING_NAME.test(name)) return false;
  const { effect } = VARIABLES.get(meant)!;
  if (effect.kind === 'key') return lacks(effect.key);
  return effect.kind === 'feature' && PROTECTING_NAME.test(meant) && isYes(value);
}

/** Returns the key whose letters a variable has after its prefix; undefined if there is none. */
function keyNamedBy(variable: string): string | undefined {
  const letters = (text: string): string => text.replace(/[._-]/g, '').toUpperCase();
  const wanted = letters(variable.replace(/^ZOO(KEEPER)?_/, ''));
  return KEY_NAMES.find((key) => letters(key) === wanted);
}

function unknownText(name: string): string {
  const key = keyNamedBy(name);
  const ofKey = key === undefined ? undefined : KEY_PREFIX + key.replace(/[.-]/g, '_');
  const meant = nearestName(name, VARIABLES.keys()) ?? ofKey;
  const remedy =
    meant === undefined ? `${KEY_PREFIX}<key> sets any key of zoo.cfg` : `did you mean ${meant}?`;
  return `${name} has no effect: none of the images reads it; ${remedy}`;
}
