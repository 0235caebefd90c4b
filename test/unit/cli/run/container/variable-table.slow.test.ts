import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { heapMib } from '../../../../../cli/run/container/heap-size.ts';
import { freeLinesOf, tableLinesOf } from '../../../../../cli/run/container/image-config.ts';
import {
  IMAGES,
  type ImageKind,
  type ImageVariable,
  VARIABLES,
} from '../../../../../cli/run/container/variable-table.ts';
import { findKey, KEY_NAMES } from '../../../../../config/keys/keys.ts';
import { inRepository } from '../../../../support/repository.ts';
import { planOf, type Texts } from './planned-container.ts';

const NAMES = inRepository('test/support/vectors/image-variables.json');

/** A container of each image. */
const CONTAINERS: Readonly<Record<ImageKind, readonly [Texts, files: readonly string[]]>> = {
  official: [{ ZOO_SERVERS: 'server.1=a:2888:3888' }, []],
  bitnami: [{ ALLOW_ANONYMOUS_LOGIN: 'yes' }, ['bitnami/']],
  confluent: [{ ZOOKEEPER_SERVERS: 'a:2888:3888' }, ['var/lib/zookeeper/']],
};

const USERS: Texts = {
  ...{ ZOO_ENABLE_AUTH: 'yes', ZOO_SERVER_USERS: 'a', ZOO_SERVER_PASSWORDS: 'b' },
  ...{ ZOO_ENABLE_QUORUM_AUTH: 'yes', ZOO_QUORUM_SERVER_USERS: 'a' },
  ...{ ZOO_QUORUM_SERVER_PASSWORDS: 'b', ZOO_QUORUM_LEARNER_USER: 'a' },
  ZOO_QUORUM_LEARNER_PASSWORD: 'b',
};

/** Returns a value that is no default. */
function sampleOf({ name, effect }: ImageVariable): string {
  if (effect.kind === 'feature' || (effect.kind === 'key' && effect.isSwitch)) return 'yes';
  if (effect.kind === 'key') {
    const { type } = findKey(effect.key)!;
    if (type.kind === 'boolean') return `${!type.default}`;
    if (type.kind === 'yesNo') return type.default ? 'no' : 'yes';
    if (type.kind === 'choice') return type.values.find((it) => it !== type.default)!;
  }
  const topic = effect.kind === 'read' ? effect.topic : '';
  if (topic === 'members' && name.endsWith('SERVERS')) return 'a:1:2;b:1:2';
  const samples: Texts = {
    directory: '%/other',
    lines: 'snapCount=7',
    flags: '-Djute.maxbuffer=7777',
    'log level': 'ERROR',
  };
  return samples[topic] ?? '77';
}

/** Returns what a start does, and what it says. */
async function outcomeOf(variables: Texts, files: readonly string[]) {
  const heap = heapMib(new Map(Object.entries(variables)), 2 ** 32);
  return planOf(variables, files).then(
    ({ warnings, systemProperties, ...plan }) => ({
      does: JSON.stringify([plan, [...systemProperties], heap]),
      says: warnings.join('\n'),
      lines: plan.lines,
      isRefused: false,
    }),
    ({ message }: Error) => ({ does: '', says: message, lines: [] as string[], isRefused: true }),
  );
}

test('the table has every variable that the scripts and pages of the images name', async () => {
  const names: Record<ImageKind, string[]> & { confluentKeys: Texts } = JSON.parse(
    await readFile(NAMES, 'utf8'),
  );
  const missing = IMAGES.flatMap((image) => names[image].filter((name) => !VARIABLES.has(name)));
  assert.deepEqual(missing, []);
  for (const [name, key] of Object.entries(names.confluentKeys)) {
    const { effect } = VARIABLES.get(name) ?? assert.fail(name);
    if (effect.kind === 'key') assert.equal(effect.key, key, name);
    else if (effect.kind !== 'refused') assert.notEqual(findKey(key)?.status.kind, 'used', name);
  }
});

for (const image of IMAGES) {
  const [base, files] = CONTAINERS[image];

  test(`each variable takes effect or is named in a container of the image ${image}`, async () => {
    for (const row of VARIABLES.values()) {
      const { name, images, effect } = row;
      const isOwn = images.includes(image);
      const topic = effect.kind === 'read' ? effect.topic : null;
      // The server reads these itself; the tests of the JVM's flags have them.
      if (topic === 'flags' && image !== 'confluent') continue;
      if (['JAVA_OPTS', 'ZOO_DATADIR_AUTOCREATE_DISABLE'].includes(name)) continue;
      // They only confirm the default.
      if (isOwn && name.startsWith('ALLOW_')) continue;
      const needs = effect.kind === 'key' && effect.needs ? { [effect.needs]: 'yes' } : {};
      const others = { ...base, ...(isOwn && topic === 'users' ? USERS : {}), ...needs };
      const value = sampleOf(row);
      const before = await outcomeOf(others, files);
      const after = await outcomeOf({ ...others, [name]: value }, files);
      const isNamed = new RegExp(`\\b${name}\\b`).test(after.says);
      const what = `${name}=${value}: ${after.says}`;
      const line = effect.kind === 'key' ? `${effect.key}=${effect.isSwitch ? 'true' : value}` : '';
      if (effect.kind === 'refused') assert.ok(after.isRefused && isNamed, what);
      else if (effect.kind === 'harmless') assert.ok(after.does === before.does && isNamed, what);
      else if (effect.kind === 'key' && isOwn) {
        const lines = tableLinesOf(image, new Map(Object.entries({ ...others, [name]: value })));
        assert.ok(
          lines.some((it) => `${it.key}=${it.value}` === line),
          what,
        );
        // Some keys need others, such as the files of TLS.
        assert.ok(after.lines.includes(line) || (after.isRefused && /^ZOO/.test(after.says)), what);
      } else {
        const agrees = before.lines.includes(line);
        // The feature that the variable belongs to is refused.
        const isMoot = before.isRefused && 'needs' in effect;
        assert.ok(isNamed || after.does !== before.does || agrees || isMoot, what);
      }
    }
  });
}

test('a protection or an ensemble that would be ignored prevents the start', async () => {
  const asked: Texts = {
    ZOO_ENABLE_AUTH: 'yes',
    ZOO_TLS_CLIENT_ENABLE: 'true',
    ZOOKEEPER_SECURE_CLIENT_PORT: '2182',
    ZOOKEEPER_CLIENT_PORT_ADDRESS: '127.0.0.1',
    ZOOKEEPER_AUTH_PROVIDER_SASL: 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    ZOOKEEPER_SERVERS: 'a:2888:3888;b:2888:3888',
  };
  const mounted = ['conf/zoo.cfg: dataDir=%/data\nclientPort=2181'];
  const besideFile: Texts = {
    ...asked,
    ZOO_SERVERS: 'server.1=a:2888:3888;2181 server.2=b:2888:3888;2181',
    ZOO_CFG_sessionRequireClientSASLAuth: 'true',
    ZOO_CFG_EXTRA: 'enforce.auth.enabled=true',
  };
  for (const [name, value] of Object.entries(besideFile)) {
    const message = new RegExp(`^${name} has no effect: `);
    await assert.rejects(planOf({ [name]: value }, mounted), { message });
    if (!(name in asked)) continue;
    await assert.rejects(planOf({ ...CONTAINERS.official[0], [name]: value }), { message });
  }
  await assert.rejects(planOf({ ALLOW_ANONYMOUS_LOGIN: 'yes', ZOO_ENABLE_AUTH: '"yes"' }), {
    message: /^ZOO_ENABLE_AUTH="yes" has no effect: it is neither yes nor no/,
  });
});

test('an ignored protection between members stops every server that can be a member', async () => {
  const alone = 'conf/zoo.cfg: dataDir=%/data\nclientPort=2181\nserver.1=a:1:2';
  const lines = ['server.2=b:1:2', 'standaloneEnabled=false', 'dynamicConfigFile=x'];
  const members = [...lines.map((it) => [`${alone}\n${it}`]), [alone, 'data/version-2/members']];
  for (const name of [
    'ZOO_ENABLE_QUORUM_AUTH',
    'ZOO_TLS_QUORUM_ENABLE',
    'ZOOKEEPER_SSL_QUORUM',
    'ZOOKEEPER_QUORUM_AUTH_ENABLE_SASL',
  ]) {
    const message = new RegExp(`^${name} has no effect: `);
    assert.match((await planOf({ [name]: 'true' }, [alone])).warnings.join(), message);
    for (const files of members)
      await assert.rejects(planOf({ [name]: 'true' }, files), { message });
  }
});

test('a variable that agrees with the configuration is not named, and a misspelled one is', async () => {
  const agreeing = { ZOO_MY_ID: '1', ZOOKEEPER_CLIENT_PORT: '2181', ZOOKEEPER_TICK_TIME: '2000' };
  assert.deepEqual((await planOf(agreeing)).warnings, []);
  assert.deepEqual((await planOf({ ZOO_TICKTIME: '9' })).warnings, [
    'ZOO_TICKTIME has no effect: none of the images reads it; did you mean ZOO_TICK_TIME?',
  ]);
  const { warnings } = await planOf({ ZOOKEEPER_REQUIRE_CLIENT_AUTH_SCHEME: 'sasl' });
  assert.match(warnings.join(), /AUTH_SCHEME has no effect: none of the images reads it/);
});

test('ZOO_CFG_<key> sets every key, with a name that a shell accepts', () => {
  for (const key of KEY_NAMES) {
    for (const name of [key.replace(/\W/g, '_'), key]) {
      assert.equal(freeLinesOf(new Map([[`ZOO_CFG_${name}`, '1']]))[0]?.key, key);
    }
  }
});

test('a protection in a variable that no image reads prevents the start', async () => {
  const cases = [
    { ZOO_ENABLE_ATUH: 'yes' },
    { ZOO_TLS_QUORUM_ENABLED: 'true' },
    { ZOOKEEPER_SESSION_REQUIRE_CLIENT_SASL_AUTH: 'true' },
    { ZOO_AUDIT_ENABLE: 'true' },
    { ZOO_CFG_AUDIT_ENABLE: 'true' },
  ];
  for (const variables of cases) await assert.rejects(planOf(variables), /did you mean/);
  await planOf({ ZOO_ENABLE_ADMIN: 'yes', ZOO_TLS_QUORUM_ENABLED: 'no', ZOO_AUDIT_ENABLE: 'no' });
});
