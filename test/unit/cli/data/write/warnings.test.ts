import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAcl } from '../../../../../cli/data/node/acl-operand.ts';
import { lockOutQuestion } from '../../../../../cli/data/write/warnings.ts';
import { digestId } from '../../../../../client/digest-id.ts';

test('only an ACL that may lock the session out causes a question', async () => {
  const ask = (acl: string, authScheme = 'ip') => {
    const whoAmI = async () => [{ authScheme, user: '10.1.2.3' }];
    const login = { auth: 'digest:bob:pw', addedAuth: ['digest:ann:pw'] };
    return lockOutQuestion({ whoAmI, whenConnected: async () => {} }, login, parseAcl(acl));
  };
  const [bob, ann] = ['bob', 'ann'].map((it) => `digest:${digestId(it, 'pw')}`);
  for (const acl of ['auth', 'world:anyone:ra', 'ip:10.0.0.0/8:ra', `${bob}:r,${ann}:a`]) {
    assert.equal(await ask(acl), null, acl);
  }
  assert.equal(await ask('sasl:eve:r', 'super'), null);
  assert.match((await ask('auth::cdrw'))!, /let you change the ACL again\./);
  assert.match((await ask('world:anyone:a,ip:10.9.0.0/16:r'))!, /let you read the data\./);
  assert.match((await ask(`digest:${digestId('bob', 'other')}:cdrwa`))!, /data or change/);
});
