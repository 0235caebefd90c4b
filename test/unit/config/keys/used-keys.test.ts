/** A `used` key reaches a field of `Config`, and the server reads that field. */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { parseConfig } from '../../../../config/config.ts';
import { Findings } from '../../../../config/config-error.ts';
import { used } from '../../../../config/keys/key.ts';
import { KEYS, type KeyName, type KnownKey } from '../../../../config/keys/keys.ts';
import { text } from '../../../../config/keys/value-types.ts';
import { Settings } from '../../../../config/settings.ts';
import { sharedSettingsOf } from '../../../../config/shared-settings.ts';
import { REPOSITORY } from '../../../support/repository.ts';
import { scanSource } from '../../../support/source-scanner.ts';

/** Enables every feature, because the details of a disabled feature are not read. */
const ALL_FEATURES = `
dataDir=/data
clientPort=2181
secureClientPort=2281
initLimit=10
syncLimit=5
server.1=a:2888:3888
server.2=b:2888:3888
server.3=c:2888:3888
admin.serverPort=8080
metricsProvider.httpPort=7000
audit.enable=true
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
java.security.auth.login.config=/jaas.conf
quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl=true
sslQuorum=true
ssl.trustStore.location=/ca.pem
`;

const STORES = [
  'ssl.keyStore',
  'ssl.quorum.keyStore',
  'ssl.quorum.trustStore',
  ...['ssl', 'ssl.quorum'].flatMap((it) => [`${it}.client.keyStore`, `${it}.server.trustStore`]),
];

/** Ways to name the other stores of TLS. */
const VARIANTS: readonly string[] = [
  STORES.map((store) => `${store}.location=/store.pem`).join('\n'),
  'javax.net.ssl.keyStore=/key.jks\njavax.net.ssl.trustStore=/ca.jks',
];

test('the configuration is built from every key that is marked as used', (t) => {
  const readers = (['get', 'has', 'family', 'value'] as const).map((name) =>
    t.mock.method(Settings.prototype, name),
  );
  for (const variant of VARIANTS) {
    parseConfig(ALL_FEATURES + variant, { file: 'zoo.cfg', systemProperties: new Map() });
  }
  const read = new Set<string>(
    readers.flatMap(({ mock }) => mock.calls.map((call) => call.arguments[0])),
  );
  const unread = KEYS.filter(({ name, status }) => status.kind === 'used' && !read.has(name));
  // Its only effect is that another value than 3 prevents the start.
  assert.deepEqual(
    unread.map(({ name }) => name),
    ['electionAlg'],
  );
});

test('the server reads every field of the configuration', async () => {
  const codeOf = async (file: string): Promise<string> =>
    scanSource(await readFile(path.join(REPOSITORY, file), 'utf8')).code;
  const readers: string[] = [];
  for (const folder of ['server', 'config', 'health', 'election', 'security', 'lib']) {
    for (const file of await readdir(path.join(REPOSITORY, folder), { recursive: true })) {
      const isBuilder = /^config\/(config-type\.ts|keys\/|.*\/build-)/.test(`${folder}/${file}`);
      if (file.endsWith('.ts') && !isBuilder) readers.push(`${folder}/${file}`);
    }
  }
  const names = new Set((await Promise.all(readers.map(codeOf))).join(' ').match(/\w+/g));
  const fields = [
    ...KEYS.flatMap(({ field }) => field?.split('.') ?? []),
    ...((await codeOf('config/config-type.ts')).match(/(?<=readonly )\w+(?=\??:)/g) ?? []),
  ];
  assert(fields.includes('tickTimeMs') && fields.includes('dataDir'));
  assert.deepEqual(
    fields.filter((field) => !names.has(field)),
    [],
  );
});

test('a misspelt key, field or column does not compile', () => {
  const options = { file: 'zoo.cfg', systemProperties: new Map() };
  const { config } = parseConfig('dataDir=/data\nclientPort=2181', options);
  const settings = new Settings({ ...options, properties: [] }, new Findings());
  assert.equal(settings.value('tickTime') satisfies number, config.tickTimeMs);
  assert.equal(settings.value('ssl.quorum.clientAuth') satisfies 'need' | 'want' | 'none', 'need');
  // @ts-expect-error: there is no such key.
  assert.throws(() => settings.value('tickTme'));
  // @ts-expect-error: there is no such key.
  assert.equal(settings.has('ssl.quorum.keystore.location'), false);
  // @ts-expect-error: members compare no such key.
  assert.equal(sharedSettingsOf(config).skipAcl, undefined);
  // @ts-expect-error: no key has this field.
  assert.equal(config.tickTime, undefined);
  // @ts-expect-error: the field is in another part of the configuration.
  assert.equal(config.oraclePath, undefined);
  // @ts-expect-error: a limit can be disabled.
  assert.equal(config.maxBatchCount satisfies number, 1000);
  // @ts-expect-error: there is no such column.
  used('skipACL', text(), { meaning: '', secrets: true });
  // @ts-expect-error: `onlyWith` names no key.
  used('ssl.crl', text(), { meaning: '', onlyWith: ['sslQuorom'] }) satisfies KnownKey;
});

test('the value of each key with a field survives being written to a zoo.cfg', () => {
  const readOf = (name: KeyName, value: string): unknown => {
    const sources = { file: null, properties: [], systemProperties: new Map([[name, value]]) };
    return new Settings(sources, new Findings()).value(name);
  };
  for (const { name, write } of KEYS.filter(({ field }) => field !== undefined)) {
    for (const given of ['', '-1', '0', '6000', 'true', 'no', 'readOnly', 'SHA', 'a,b']) {
      const value = readOf(name, given);
      assert.deepEqual(readOf(name, write(value)), value, `${name}=${given}`);
    }
  }
});
