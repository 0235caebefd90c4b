/** Damage that a start meets before it loads the database. */
import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { parseStoredMembers } from '../../../config/stored-members.ts';
import { DeclaredServers } from '../../support/declared-servers.ts';

test('a declared member rejoins with damaged members, and with a damaged plan', async (t) => {
  const servers = await DeclaredServers.make(t);
  await servers.declare(3);
  servers.start(1, 2, 3);
  await servers.untilVoters(1, 2, 3);
  const dir = `${servers.directory}/2/version-2`;
  const restartWithDamaged = async (name: string): Promise<string> => {
    await servers.end('SIGTERM', 2);
    await writeFile(`${dir}/${name}`, '{"\0\0');
    servers.start(2);
    await servers.untilVoters(1, 2, 3);
    return servers.child(2).log;
  };
  assert.match(await restartWithDamaged('members'), /members: cannot read .* the other servers/);
  assert.match(await restartWithDamaged('replaced-by'), /replaced-by: cannot complete an interr/);
  assert(!(await readdir(dir)).includes('replaced-by'));
  assert.equal(typeof parseStoredMembers(await readFile(`${dir}/members`, 'utf8')), 'object');
});
