import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig } from '../../../../server/config/config.ts';
import { withSaslUsers } from '../../../../server/config/sasl/sasl-users.ts';
import { fipsNotice } from '../../../../server/startup/fips-notice.ts';
import { filesOf } from '../config/sasl-files.ts';

const MEMBER = 'initLimit=5 syncLimit=2 server.1=a:1:2 server.2=b:1:2 quorum.auth.enableSasl=true';

async function noticeOf(sections: readonly string[], lines = ''): Promise<string | null> {
  const text = `dataDir=/data clientPort=2181 java.security.auth.login.config=/jaas.conf ${lines}`;
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required user_a="1";';
  const files = filesOf({ '/jaas.conf': sections.map((it) => `${it} { ${module} };`).join('') });
  const parsed = parseConfig(text.replaceAll(' ', '\n'), {
    file: 'zoo.cfg',
    systemProperties: new Map(),
  });
  return fipsNotice((await withSaslUsers(parsed, files)).config);
}

test('the start names those who log in by DIGEST-MD5 in spite of fips-mode', async () => {
  assert.match(`${await noticeOf(['Server'])}`, /^clients can log in .* from \/jaas.conf$/);
  assert.match(`${await noticeOf(['QuorumServer'], MEMBER)}`, /^servers can log in /);
  assert.equal(await noticeOf(['QuorumServer']), null);
  assert.equal(await noticeOf(['Server'], 'fips-mode=false'), null);
});
