import { findKey } from './keys/keys.ts';
import { type Property, parseProperties } from './properties.ts';
import { intendedName } from './protection.ts';

/** A setting as it was written, for people who look at a running server. */
export type GivenSetting = {
  readonly name: string;
  /** Value as written; `HIDDEN` if it is a secret. */
  readonly value: string;
  /** Whether it is from the configuration file, and not from `-D`. */
  readonly isInFile: boolean;
};

/** Replaces the value of a secret. */
export const HIDDEN = '***';

/** Names of secrets that are no key of this server, or misspelled. */
const SECRET_NAME = /pass?w(or)?d$|passphrase$|secret|token$|superdigest|credential|private/i;

/** Returns all settings in their order, without the values of secrets. */
export function givenSettings(sources: {
  readonly properties: readonly Property[];
  readonly live?: { readonly properties: readonly Property[] };
  readonly systemProperties: ReadonlyMap<string, string>;
}): readonly GivenSetting[] {
  const lines = [...sources.properties, ...(sources.live?.properties ?? [])];
  return [
    ...lines.map(({ key, raw }) => given(key, raw, true)),
    ...[...sources.systemProperties].map(([name, value]) => given(name, value, false)),
  ];
}

function given(name: string, value: string, isInFile: boolean): GivenSetting {
  return { name, value: isSecretName(name) && value !== '' ? HIDDEN : value, isInFile };
}

/** Whether the value of a line or a property with this name must not be shown. */
export function isSecretName(name: string): boolean {
  const key = findKey(name.replace(/^zookeeper\./, '')) ?? findKey(intendedName(name) ?? '');
  return key?.secret === true || SECRET_NAME.test(name);
}

/** Whether the text of a zoo.cfg has a secret, so that only its owner should read the file. */
export function hasSecret(text: string): boolean {
  return parseProperties(text).properties.some(({ key }) => isSecretName(key));
}
