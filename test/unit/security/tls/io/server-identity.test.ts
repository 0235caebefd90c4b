import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkServerName } from '../../../../../security/tls/io/server-identity.ts';
import { issue } from '../../../../support/pki.ts';

test('a wildcard stands for one label, also before the bare name of a Service', () => {
  for (const [name, host, isAccepted] of [
    ['*.zk-members', 'zk-1.zk-members', true],
    ['*.zk-members.shop', 'zk-1.zk-members.shop', true],
    ['*.zk-members', 'zk-members', false],
    ['*.zk-members', 'a.zk-1.zk-members', false],
    ['*.zk-members', 'zk-1.others', false],
    ['*.0.0.1', '10.0.0.1', false],
    ['*', 'zk', false],
  ] as const) {
    const error = checkServerName(host, { raw: issue({ name: 'a', host: name }).der });
    const code = (error as NodeJS.ErrnoException | undefined)?.code;
    assert.equal(code, isAccepted ? undefined : 'ERR_TLS_CERT_ALTNAME_INVALID', `${name} ${host}`);
  }
});
