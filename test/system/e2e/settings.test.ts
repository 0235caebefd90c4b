/** By default, members show their settings only to an administrator. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';

test('without conf, doctor and member add get the settings with the local token', async (t) => {
  const kind = 'okapi';
  const config = { '4lw.commands.whitelist': 'srvr', reconfigEnabled: 'true', skipACL: 'yes' };
  const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind } }, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const { address, ports, server } = ensemble.member(1);
  assert.equal(JSON.parse(await fourLetterWord(ports.client, 'memb')).settings, null);

  const line = `127.0.0.1:${await freePort()}:${await freePort()};127.0.0.1:${await freePort()}`;
  const folder = makeFolder('settings');
  const options = ['--write', `${folder}/zoo.cfg`, '--data-dir', `${folder}/data`, '-s', address];
  await okapiOutput(['member', 'add', line, ...options]);
  assert.match(await readFile(`${folder}/zoo.cfg`, 'utf8'), /^skipACL=(yes|true)$/m);

  await writeFile(
    server.configFile,
    (await readFile(server.configFile, 'utf8')).replace(/skipACL=.*/, ''),
  );
  const { stdout } = await runOkapi(['doctor', server.configFile]);
  assert.match(stdout, /skipACL is .* here, but .* on server 2/);
});
