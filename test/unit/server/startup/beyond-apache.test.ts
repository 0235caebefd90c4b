import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../../config/config.ts';
import { withSaslUsers } from '../../../../config/sasl/sasl-users.ts';
import { additionText, beyondApache } from '../../../../server/startup/beyond-apache.ts';
import { filesOf } from '../../config/sasl-files.ts';

const MEMBER = 'initLimit=5 syncLimit=2 server.1=a:1:2 server.2=b:1:2 quorum.auth.enableSasl=true';

async function noticeOf(sections: readonly string[], lines = ''): Promise<string> {
  const text = `dataDir=/data clientPort=2181 java.security.auth.login.config=/jaas.conf ${lines}`;
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required user_a="1";';
  const files = filesOf({ '/jaas.conf': sections.map((it) => `${it} { ${module} };`).join('') });
  const parsed = parseConfig(text.replaceAll(' ', '\n'), {
    file: 'zoo.cfg',
    systemProperties: new Map(),
  });
  return beyondApache((await withSaslUsers(parsed, files)).config)
    .filter(({ names }) => names.length === 0)
    .map(additionText)
    .join('\n');
}

test('the start names those who log in by DIGEST-MD5 in spite of fips-mode', async () => {
  assert.match(`${await noticeOf(['Server'])}`, /^logins of clients .* in \/jaas.conf\)$/);
  assert.match(`${await noticeOf(['QuorumServer'], MEMBER)}`, /^logins of servers /);
  assert.equal(await noticeOf(['QuorumServer']), '');
  assert.equal(await noticeOf(['Server'], 'fips-mode=false'), '');
});

test('the start names the certificates that only Okapi admits, until their keys are set', async () => {
  const stores = (prefix: string): string =>
    `${prefix}.keyStore.location=/key.pem ${prefix}.trustStore.location=/ca.pem`;
  const peers = `${MEMBER} fips-mode=true sslQuorum=true ${stores('ssl.quorum')}`;
  const of = async (lines: string): Promise<string> =>
    (await noticeOf(['QuorumServer'], lines)).replace(/^logins.*/, '');
  const keys = (await of(peers)).match(/ssl\.quorum\.\w+=\w+/g) ?? [];
  assert.equal(keys.length, 2);
  assert.equal(await of(`${peers} ${keys.join(' ')}`), '');
  assert.match(await of(`${peers} fips-mode=false`), /reverse DNS name/);
  const clients = `secureClientPort=2281 ${stores('ssl')} ssl.clientHostnameVerification=true`;
  assert.match(await of(clients), /^clients whose certificates .* 2281$/);
});
