import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import {
  appendFileSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Command } from '../../../../cli/command/command.ts';
import { parseArguments } from '../../../../cli/command/io/yargs-parser.ts';
import * as changes from '../../../../cli/secure/changes.ts';
import * as commands from '../../../../cli/secure/io/run-secure.ts';
import { readAuthority, updateFolder } from '../../../../cli/secure/io/secure-folder.ts';
import { blockedFiles } from '../../../../cli/secure/secure-report.ts';
import { withDynamicFile } from '../../../../config/dynamic-config.ts';
import { IS_WINDOWS } from '../../../support/platform.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const COMMANDS = new Map<unknown, Command>([
  [changes.setUp, commands.secure],
  [changes.addMember, commands.secureAddMember],
  [changes.addClient, commands.secureAddClient],
  [changes.renew, commands.secureRenew],
  [changes.revoke, commands.secureRevoke],
]);

const NOW_MS = Date.UTC(2040, 0, 1);

/** Returns a folder with the members zk1 and fd00::2, and the client app. */
async function folderOf(t: TestContext) {
  const temp = await makeTempDir('secure-folder');
  t.after(() => temp.remove());
  const at = (file: string): string => path.join(temp.path, file);
  const run = async <Args>(
    command: (roster: changes.Roster, args: Args, nowMs: number) => changes.Change,
    words: string,
    options: Readonly<Record<string, string>> = {},
  ) => {
    const given = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
    const line = [...(words ? words.split(' ') : []), ...given];
    const args = parseArguments(line, COMMANDS.get(command)!) as Args;
    const before = await readAuthority(temp.path);
    const change = command(before ?? changes.EMPTY_ROSTER, args, NOW_MS);
    return await updateFolder(temp.path, { before, change, nowMs: NOW_MS });
  };
  const read = (file: string): string => readFileSync(at(file), 'utf8');
  const all = (): Map<string, string> => {
    const names = readdirSync(temp.path, { recursive: true, encoding: 'utf8' });
    return new Map(names.filter((it) => statSync(at(it)).isFile()).map((it) => [it, read(it)]));
  };
  const setUp = (options = {}) => run(changes.setUp, 'zk1 fd00::2', options);
  await setUp({ client: 'app', name: '*.zk.svc' });
  return { at, run, read, all, setUp };
}

test('members and clients have separate issuers, whose keys are in one private file', async (t) => {
  const { at, read, all } = await folderOf(t);
  const certificate = (file: string) => new X509Certificate(read(file));
  const forPeers = certificate('server-1/ca.pem').publicKey;
  const member = certificate('server-2/server.pem');
  assert(member.verify(forPeers));
  assert(!certificate('admin/client.pem').verify(forPeers));
  assert(certificate('admin/client.pem').verify(certificate('server-1/clients-ca.pem').publicKey));
  assert(member.checkIP('fd00::2') && member.checkHost('a.zk.svc') && !member.checkHost('zk1'));
  assert.doesNotMatch(read('server-1/zoo.cfg'), /^clientPort|^server.*;/m);
  for (const [file, text] of all()) {
    if (!IS_WINDOWS) assert.equal(statSync(at(file)).mode & 0o777, 0o600, file);
    if (file === 'authority.json' || !text.includes('PRIVATE KEY')) continue;
    const own = new X509Certificate(text);
    assert(own.checkPrivateKey(createPrivateKey(text)) && !own.ca, file);
    assert.equal(text.split('BEGIN PRIVATE KEY').length, 2, file);
  }
});

test('a repeated run changes nothing, and makes only what is missing', async (t) => {
  const { at, run, all, setUp } = await folderOf(t);
  await run(changes.addMember, 'zk3');
  const first = all();
  await setUp();
  await run(changes.addMember, 'zk3');
  await run(changes.addClient, 'app');
  await assert.rejects(run(changes.setUp, 'zk1 zk9'), /belongs to other hosts/);
  assert.deepEqual(all(), first);
  rmSync(at('server-2'), { recursive: true });
  const { files } = await setUp();
  assert(files.every(({ file, action }) => file.startsWith('server-2/') && action === 'made'));
  assert.deepEqual([...all().keys()].sort(), [...first.keys()].sort());
});

test('a run that ends after the authority is written is completed by the next one', async (t) => {
  const { at, run, read, all, setUp } = await folderOf(t);
  const old = all();
  await run(changes.revoke, 'admin');
  for (const [file, text] of old) if (file !== 'authority.json') writeFileSync(at(file), text);
  assert.deepEqual(blockedFiles((await setUp()).files), []);
  for (const file of ['admin/client.pem', 'admin/token', 'server-1/revoked.pem']) {
    assert.notEqual(read(file), old.get(file), file);
  }
});

test('files of others are never replaced', async (t) => {
  const { at, run, read, all, setUp } = await folderOf(t);
  appendFileSync(at('server-1/zoo.cfg'), 'mine=1\n');
  writeFileSync(at('server-1/server.pem'), 'mine');
  await setUp({ 'plain-port': '2181' });
  assert.match(read('server-1/zoo.cfg'), /mine=1/);
  assert.match(read('server-2/zoo.cfg'), /^clientPort=2181$/m);
  assert.deepEqual(blockedFiles((await run(changes.renew, '')).files), ['server-1/server.pem']);
  assert.equal(read('server-1/server.pem'), 'mine');
  writeFileSync(at('authority.json'), '{"format":2}');
  await assert.rejects(setUp(), /use a later Okapi/);
  writeFileSync(at('authority.json'), '{"format":1');
  await assert.rejects(setUp(), /is damaged/);
  rmSync(at('authority.json'));
  const before = all();
  await assert.rejects(setUp(), /exists without authority.json/);
  assert.deepEqual(all(), before);
});

test('a revocation covers earlier certificates, and the id is not used again', async (t) => {
  const { run, read } = await folderOf(t);
  const serial = (): Buffer =>
    Buffer.from(new X509Certificate(read('server-2/server.pem')).serialNumber, 'hex');
  const [first, token] = [serial(), read('admin/token')];
  await run(changes.renew, 'server-2');
  await run(changes.revoke, 'app');
  assert.equal(read('admin/token'), token);
  await run(changes.revoke, 'server-2');
  assert.notEqual(read('admin/token'), token);
  const list = Buffer.from(/CRL-----(.*?)-----/s.exec(read('server-1/revoked.pem'))![1]!, 'base64');
  assert(!first.equals(serial()) && list.includes(first) && list.includes(serial()));
  assert.equal((await run(changes.addMember, 'zk3')).authority.members.at(-1)?.id, 3);
  await assert.rejects(run(changes.revoke, 'server-1 server-3'), /no member would remain/);
  await assert.rejects(run(changes.renew, 'app'), /app has no certificate/);
});

test('a zoo.cfg that its server has rewritten is named only for settings that differ', async (t) => {
  const { at, run, read, setUp } = await folderOf(t);
  const file = 'server-1/zoo.cfg';
  const rewritten = withDynamicFile(read(file), '/zoo.cfg.dynamic.1', undefined);
  writeFileSync(at(file), rewritten);
  assert(!(await run(changes.addMember, 'zk3')).files.some((it) => it.file === file));
  const { files } = await setUp({ 'plain-port': '2181' });
  assert.deepEqual(
    files.find((it) => it.file === file),
    { file, action: 'retained', keys: ['clientPort'] },
  );
  assert.equal(read(file), rewritten);
});
