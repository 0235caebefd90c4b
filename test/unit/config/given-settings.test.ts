import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../config/config.ts';

test('the settings of a server are kept as written, except secrets', () => {
  const text = `# password=x
dataDir=/data
clientPort=2181
ssl.keyStore.password=hunter2
ssl.quorum.trustStore.pasword=hunter2
my.passwd=hunter2
DigestAuthenticationProvider.superDigest=super:hunter2
ssl.keyStore.passwordPath=/etc/zk/password`;
  const { config } = parseConfig(text, {
    file: 'zoo.cfg',
    systemProperties: new Map([
      ['zookeeper.SASLAuthenticationProvider.superPassword', 'hunter2'],
      ['skipACL', 'no'],
    ]),
  });
  assert.doesNotMatch(JSON.stringify(config.given), /hunter2/);
  assert.deepEqual(
    config.given.map(({ name, value }) => `${name}=${value}`),
    [
      'dataDir=/data',
      'clientPort=2181',
      'ssl.keyStore.password=***',
      'ssl.quorum.trustStore.pasword=***',
      'my.passwd=***',
      'DigestAuthenticationProvider.superDigest=***',
      'ssl.keyStore.passwordPath=/etc/zk/password',
      'zookeeper.SASLAuthenticationProvider.superPassword=***',
      'skipACL=no',
    ],
  );
});
