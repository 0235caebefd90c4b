import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { parseConfig } from '../../../../config/config.ts';
import { isTrustedAsClient } from '../../../../server/io/http/start-http.ts';
import { issue, listOf } from '../../../support/pki.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

test('a certificate that is revoked for clients is no identity on the AdminServer', async (t) => {
  const { path, remove } = await makeTempDir('client-revocation');
  t.after(remove);
  const root = issue({ name: 'root', isAuthority: true });
  const [good, bad] = ['good', 'bad'].map((name) => issue({ name, by: root }));
  await writeFile(`${path}/ca`, root.pem);
  await writeFile(`${path}/crl`, listOf(root, { revoked: [bad!] }));
  const text = `dataDir=/data
clientPort=2181
secureClientPort=2281
ssl.keyStore.location=/own
admin.needClientAuth=true
ssl.quorum.keyStore.location=/own
ssl.quorum.trustStore.location=${path}/ca
ssl.trustStore.location=${path}/ca
ssl.crl.location=${path}/crl`;
  const { config } = parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() });
  const lists = config.clientTls?.settings.revocation;
  assert.equal(await isTrustedAsClient(good!.der, config.http!.adminTls!, lists), true);
  assert.equal(await isTrustedAsClient(bad!.der, config.http!.adminTls!, lists), false);
});
