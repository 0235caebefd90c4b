import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { test } from 'node:test';
import { credentialFiles } from '../../../../security/kerberos/io/credential-files.ts';
import { EMPTY_KRB5_CONF } from '../../../../security/kerberos/krb5-conf.ts';
import type { LoginOptions } from '../../../../security/kerberos/login-options.ts';
import { encodeKeytab, keytabEntry, principalOf } from '../../../support/kerberos-tickets.ts';
import { inRepository } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const VECTORS = inRepository('test/support/vectors/kerberos/ticket-caches.json');
const CACHE = Buffer.from(JSON.parse(readFileSync(VECTORS, 'utf8')).version4, 'base64');
const OPTIONS: LoginOptions = {
  principal: null,
  usesKeytab: true,
  keytab: null,
  usesTicketCache: true,
  ticketCache: null,
};

async function folderOf(t: TestContext): Promise<string> {
  const temp = await makeTempDir('credentials');
  t.after(() => temp.remove());
  return temp.path;
}

test('a keytab is used only if it is clear whose keys to take', async (t) => {
  const folder = await folderOf(t);
  const keytab = `${folder}/keytab`;
  const read = (changes: Partial<LoginOptions> = {}) =>
    credentialFiles({ ...OPTIONS, keytab, ...changes }, EMPTY_KRB5_CONF).readKeys!();
  await assert.rejects(read({ keytab: folder }), { code: 'CONFIGURATION', message: /not a file/ });
  writeFileSync(keytab, encodeKeytab([]));
  await assert.rejects(read(), { code: 'CONFIGURATION', message: /it has no keys/ });
  writeFileSync(keytab, encodeKeytab([keytabEntry('alice'), keytabEntry('bob')]));
  await assert.rejects(read(), /keys of alice@.+bob@.+; name one as the principal/);
  assert.deepEqual(await read({ principal: 'bob' }), [keytabEntry('bob')]);
});

test('a cache of the type DIR is the named file, the primary one, or tkt', async (t) => {
  const folder = await folderOf(t);
  const read = (ticketCache: string) =>
    credentialFiles({ ...OPTIONS, ticketCache }, EMPTY_KRB5_CONF).readCache!();
  writeFileSync(`${folder}/tkt`, CACHE);
  assert.deepEqual((await read(`DIR:${folder}`)).client, principalOf('alice'));
  writeFileSync(`${folder}/primary`, 'other\n');
  await assert.rejects(read(`DIR:${folder}`), /it does not exist; run kinit/);
  assert.deepEqual((await read(`DIR::${folder}/tkt`)).client, principalOf('alice'));
});

test('krb5.conf names the default cache, with parameters', async (t) => {
  const named = process.env['KRB5CCNAME'];
  delete process.env['KRB5CCNAME'];
  t.after(() => {
    if (named !== undefined) process.env['KRB5CCNAME'] = named;
  });
  const folder = await folderOf(t);
  writeFileSync(`${folder}/cache_${process.getuid?.()}`, CACHE);
  const defaultCacheName = `FILE:%{TEMP}/${path.basename(folder)}/cache_%{uid}`;
  const { readCache } = credentialFiles(OPTIONS, { ...EMPTY_KRB5_CONF, defaultCacheName });
  assert.deepEqual((await readCache!()).client, principalOf('alice'));
});
