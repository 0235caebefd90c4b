import { expecting, isRecord, optional, optionsOf } from '../../client/argument-checks.ts';
import { findKey, KEY_NAMES } from '../../config/keys/keys.ts';
import { nearestName } from '../../lib/nearest-name.ts';
import { MAX_MEMBERS } from '../run/temporary/temporary-layout.ts';
import type { StartServerOptions } from './test-server.ts';

const DEFAULTS: Readonly<Record<string, string>> = {
  // Sessions can be as short as two ticks, and expire up to a tick late.
  tickTime: '100',
  maxSessionTimeout: '600000',
  // The data has to survive the end of a process, but not that of the machine.
  forceSync: 'no',
  preAllocSize: '0',
  diskLowWaterInKb: '0',
};

/** Time that members wait for each other, whatever the tick: a test's machine can be slow. */
const LIMITS_MS = { initLimit: 20_000, syncLimit: 10_000 } as const;

/** With another value, files would remain, or the members could not be reached. */
const RESERVED =
  /^(data(Log)?Dir|dynamicConfigFile|clientPort(Address)?|server\..*|.*\.superDigest)$/;

const OPTIONS = optionsOf(
  {
    members: optional(
      expecting(
        `a whole number from 1 to ${MAX_MEMBERS}`,
        (value) => Number.isInteger(value) && Number(value) >= 1 && Number(value) <= MAX_MEMBERS,
      ),
    ),
    config: optional(
      expecting('an object of settings, or an array of lines', (value) =>
        Array.isArray(value) ? value.every((line) => typeof line === 'string') : isRecord(value),
      ),
    ),
  },
  new Map([
    ...['servers', 'size', 'nodes', 'count'].map((name) => [name, 'members'] as const),
    ...['settings', 'configuration', ...KEY_NAMES].map((name) => [name, 'config'] as const),
  ]),
);

/**
 * Checks the options of `startServer`, and returns the values of `zoo.cfg` by key.
 *
 * @throws TypeError
 */
export function testSettings(options: StartServerOptions): ReadonlyMap<string, string> {
  OPTIONS(options, 'startServer: options');
  const settings = new Map(Object.entries(DEFAULTS));
  for (const [key, value] of entriesOf(options.config ?? {})) {
    const name = `startServer: options.config: ${JSON.stringify(key)}`;
    const known = /^[\w.-]+$/.test(key) ? findKey(key) : undefined;
    if (known === undefined) {
      const meant = nearestName(key, KEY_NAMES);
      const remedy = meant === undefined ? 'see docs/reference/configuration.md' : `use ${meant}`;
      throw new TypeError(`${name} is not a key of zoo.cfg; ${remedy}`);
    }
    if (RESERVED.test(key) || RESERVED.test(known.name)) {
      throw new TypeError(`${name} is set by startServer; remove it`);
    }
    if (!['string', 'number', 'boolean'].includes(typeof value) || /[\r\n]/.test(String(value))) {
      throw new TypeError(`${name} must be one line of text, a number, true or false`);
    }
    settings.set(key, String(value));
  }
  const tickMs = Math.max(1, Number(settings.get('tickTime')) || 1);
  for (const [key, limitMs] of Object.entries(LIMITS_MS)) {
    if (!settings.has(key)) settings.set(key, String(Math.max(5, Math.ceil(limitMs / tickMs))));
  }
  return settings;
}

function entriesOf(config: object): readonly (readonly [string, unknown])[] {
  if (!Array.isArray(config)) return Object.entries(config);
  return (config as readonly string[])
    .map((line) => line.trim())
    .filter((line) => !/^(#.*)?$/.test(line))
    .map((line) => {
      const [key = '', ...value] = line.split('=');
      return [key.trim(), value.length === 0 ? undefined : value.join('=').trim()];
    });
}
