import { nearestName } from '../lib/nearest-name.ts';
import type { ConfigKey } from './keys/key.ts';
import { findKey, KEY_NAMES, type KeyName, unknownTrustKey } from './keys/keys.ts';
import { findSlip } from './value-slip.ts';

/** Keys that protect only the ports between members, which a standalone server does not open. */
const BETWEEN_MEMBERS = /^(quorum\.auth\.|sslQuorum|portUnification$)/;
/** Keys with which a server can be a member, whatever the number of its server lines. */
const OTHER_MEMBERS: readonly KeyName[] = ['dynamicConfigFile', 'reconfigEnabled', 'declaredSize'];

/** Whether a server can be less protected if this value of a key is lost. See `protects`. */
export function asksForProtection(key: ConfigKey, text: string): boolean {
  const { protects = false, type } = key;
  if (protects === false) return false;
  if (type.kind !== 'boolean') return text !== '' && text !== `${type.default ?? ''}`;
  if (protects === 'ifFalse') return type.default && text.toLowerCase() !== 'true';
  return !type.default && !meansFalse(text);
}

/** Whether a flag or a line with this name, with or without `zookeeper.`, asks for a protection. */
export function isProtection(flag: { readonly name: string; readonly value: string }): boolean {
  const key = findKey(flag.name.replace(/^zookeeper\./, ''));
  return key !== undefined && asksForProtection(key, flag.value);
}

/** Whether the writer of a value meant `false`, which is how Java reads every invalid boolean. */
export function meansFalse(text: string): boolean {
  return /^(false|no?|off|0|none|disabled?)$/i.test(findSlip(text)?.meant ?? text);
}

/** Returns the name of the key that was probably intended by an unknown name. */
export function intendedName(written: string): string | undefined {
  const name = written.replace(/^zookeeper\./i, '');
  const provider = /^auth[._-]?providers?[._-]?(.*)$/i.exec(name)?.[1];
  if (provider !== undefined) return `authProvider.${provider || 1}`;
  return nearestName(name, KEY_NAMES);
}

/** Returns the error for an `unknownTrustKey` with a value; null for any other setting. */
export function whyTrustUnknown(written: string, text: string): string | null {
  if (text === '' || unknownTrustKey(written) === undefined) return null;
  const meant = intendedName(written);
  const remedy = meant === undefined ? 'remove it' : `did you mean ${meant}? If not, remove it`;
  return `${written} is not a known key, and ignoring it could admit certificates that it excludes; ${remedy}`;
}

/**
 * Whether the feature to which a key belongs is switched on. See `onlyWith`.
 *
 * @param settings all settings of the server, with or without `zookeeper.` before their names
 * @param hasStoredMembers whether the data can make the server a member, whatever its settings
 * @param hasTlsLine whether a server line outside of these settings gives it a TLS port
 */
export function isInUse(
  { name, onlyWith }: ConfigKey,
  settings: Iterable<{ readonly name: string; readonly text: string }>,
  {
    hasStoredMembers,
    hasTlsLine = false,
  }: { readonly hasStoredMembers: boolean; readonly hasTlsLine?: boolean },
): boolean {
  const given = [...settings].flatMap(({ name: written, text }) => {
    const key = findKey(written.replace(/^zookeeper\./, ''));
    if (key === undefined) return [];
    return {
      name: key.name,
      text,
      isOn: key.type.kind === 'boolean' ? !meansFalse(text) : text !== '',
    };
  });
  if (hasTlsLine || given.some((it) => it.name === 'server.N' && /;.*;\s*\S/.test(it.text))) {
    given.push({ name: 'secureClientPort', text: '', isOn: true });
  }
  const hasOneOf = (names: readonly string[]): boolean =>
    given.some((it) => it.isOn && names.includes(it.name));
  const isStandalone =
    !hasStoredMembers &&
    given.filter((it) => it.name === 'server.N').length <= 1 &&
    given.every((it) => it.name !== 'standaloneEnabled' || /^true$/i.test(it.text)) &&
    !hasOneOf(OTHER_MEMBERS);
  if (isStandalone && BETWEEN_MEMBERS.test(name)) return false;
  return onlyWith === undefined || hasOneOf(onlyWith);
}
