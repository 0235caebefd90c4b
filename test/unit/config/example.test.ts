import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseConfig } from '../../../config/config.ts';
import { findKey } from '../../../config/keys/keys.ts';
import { parseProperties } from '../../../config/properties.ts';
import { inRepository } from '../../support/repository.ts';

const EXAMPLE = readFileSync(inRepository('zoo.cfg.example'), 'utf8');
const NO_PROPERTIES = { file: 'zoo.cfg.example', systemProperties: new Map<string, string>() };

/** Keys that are shown with an example, because they have no fixed default. */
const WITHOUT_DEFAULT = [
  'dataLogDir',
  'clientPortAddress',
  'DigestAuthenticationProvider.superDigest',
  'enforce.auth.schemes',
  'maxChildrenReplyBytes',
  'learnerQueueLimitInKb',
];

/** Further keys that a member of an ensemble needs. */
const OF_MEMBERS = ['server.1', 'server.2', 'server.3', 'initLimit', 'syncLimit'];

/** Returns the example with every `#key=value` uncommented, except `keys`. */
function uncommented(except: readonly string[]): string {
  return EXAMPLE.replace(/^#(\S+?)=(.*)$/gm, (line, key: string, value: string) =>
    except.includes(key) ? line : `${key}=${value}`,
  );
}

test('zoo.cfg.example has no warnings', () => {
  const { config, warnings } = parseConfig(EXAMPLE, NO_PROPERTIES);
  assert.deepEqual(warnings, []);
  assert.deepEqual([config.clientPort, config.dataDir], [2181, './data']);
});

test('zoo.cfg.example shows the default of each key', () => {
  const shown = parseConfig(uncommented([...WITHOUT_DEFAULT, ...OF_MEMBERS]), NO_PROPERTIES);
  const { config } = parseConfig(EXAMPLE, NO_PROPERTIES);
  assert.deepEqual(
    { ...shown.config, given: [], hasWordWhitelist: false },
    { ...config, given: [] },
  );
});

test('zoo.cfg.example shows the defaults of a member of an ensemble', () => {
  const lines = uncommented([])
    .split('\n')
    .filter((line) => OF_MEMBERS.includes(line.split('=', 1)[0]!));
  const member = parseConfig([EXAMPLE, ...lines].join('\n'), NO_PROPERTIES).config;
  assert.equal(member.ensemble?.quorum.voters.size, 3);
  const { config } = parseConfig(uncommented(WITHOUT_DEFAULT), NO_PROPERTIES);
  assert.deepEqual({ ...config, given: [], hasWordWhitelist: false }, { ...member, given: [] });
});

test('zoo.cfg.example contains only keys with an effect in this release', () => {
  const { properties } = parseProperties(uncommented([]));
  assert.ok(properties.length > 40);
  for (const { key } of properties) assert.equal(findKey(key)?.status.kind, 'used', key);
});
