/** `okapi top`, `okapi clients` and `okapi blame` with one server. `e2e/` has three members. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { CreateMode } from '../../../../../client/index.ts';
import { startCli } from '../../../../support/in-process-cli.ts';
import { makeFolder } from '../../../../support/temp-dir.ts';
import { sessionOf } from './activity-fixtures.ts';

test('by default, the commands show what srvr and a session tell, and how to see more', async (t) => {
  const { okapi, client, port } = await startCli(t, { '4lw.commands.whitelist': 'srvr' });
  await port.hideToken();
  await client.create('/leader', null, { mode: CreateMode.EPHEMERAL });
  const pause = async (ms: number) => port.server.advance(ms);
  for (const [line, shown] of [
    ['top', / standalone +1 /],
    ['clients', / has 1 client$/m],
    ['blame /leader', new RegExp(`^owns +${sessionOf(client)} `, 'm')],
  ] as const) {
    const { exitCode, out, err } = await okapi(line, { pause });
    assert.equal(exitCode, 0, err);
    assert.match(out, shown);
    assert.match(`${out}\n${err}`, /^not shown: [^;]*; pass --token-file [^;]* member’s machine$/m);
  }
});

test('blame finds a plain ephemeral lock below a chroot', async (t) => {
  const token = `${makeFolder('blame')}/token`;
  writeFileSync(token, 'token-of-this-test\n', { mode: 0o600 });
  const { okapi, client, port } = await startCli(t, { 'http.tokenFile': token });
  await client.addAuth('digest', 'bob:secret');
  await client.create('/app');
  await client.create('/app/leader', null, { mode: CreateMode.EPHEMERAL });
  const { out, err } = await okapi([
    ...`blame /leader --json -s ${port.address}/app --token-file`.split(' '),
    token,
  ]);
  assert.equal(err, '');
  const { holders, lastWrite } = JSON.parse(out);
  assert.deepEqual(holders[0].client.users, ['digest:bob']);
  assert.equal(lastWrite.client.session, sessionOf(client));
});
