/** The authors that the members of an ensemble store. */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import type { Int64 } from 'jute-ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { AuthorReader } from '../../../../../storage/authors/authors.ts';
import { dataDirectories } from '../../../../../storage/files/data-directories.ts';
import type { SentOperation } from '../../../../support/frames.ts';
import { auth, create } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

const AUTHORS = { 'history.authors': true };

type Write = { readonly session: Int64; readonly zxid: Int64 };

async function write(client: ScriptClient, operation: SentOperation): Promise<Write> {
  const { sessionId: session } = client.credentials;
  const reply = await client.ask(operation);
  ok(reply !== null && reply.err === 0);
  return { session, zxid: reply.zxid };
}

/** Returns the user names that a member has stored for each write; null if it has none. */
async function namesOn(script: EnsembleScript, sid: number, writes: readonly Write[]) {
  await script.run(200);
  const { disk, config } = script.ensemble.member(sid);
  const reader = new AuthorReader(dataDirectories(config).snapDir, disk);
  const authors = await Promise.all(writes.map((it) => reader.authorOf(it.session, it.zxid)));
  return authors.map((author) => author?.users.map(({ name }) => name).join('+') ?? null);
}

test('no member names the wrong user of a session that moves and logs in again', async () => {
  const script = await EnsembleScript.start({ observerCount: 1, settings: AUTHORS });
  const [leader, follower, observer] = ['leader', 'follower', 'observer'].map((mode) =>
    script.inMode(mode),
  );
  let client = await script.session(follower!);
  const { credentials } = client;
  const writes = [await write(client, create('/anonymous'))];
  for (const [index, [sid, user]] of (
    [
      [null, 'a'],
      [observer, 'b'],
      [observer, 'c'],
      [follower, 'd'],
      [null, 'e'],
    ] as const
  ).entries()) {
    if (sid !== null) {
      client.disconnect();
      client = await script.session(sid!, credentials);
    }
    await client.ask(auth('digest', `${user}:secret`));
    writes.push(await write(client, create(`/n${index}`, { flags: 1 })));
  }
  writes.push(await write(client, { op: OpCode.closeSession }));
  deepEqual(await namesOn(script, leader!, writes), ['', 'a', 'b', 'c', 'd', 'd+e', 'd+e']);
  deepEqual(await namesOn(script, follower!, writes), ['', 'a', null, null, 'd', 'd+e', 'd+e']);
  deepEqual(await namesOn(script, observer!, writes), [null, null, 'b', 'c', null, null, null]);
});

test('an upgraded local session and its expiry have an author, and no secret is stored', async () => {
  const settings = {
    ...AUTHORS,
    localSessionsEnabled: 'true',
    localSessionsUpgradingEnabled: 'true',
  };
  const script = await EnsembleScript.start({ settings });
  const sid = script.inMode('follower');
  const client = await script.session(sid);
  await client.ask(auth('digest', 'bob:secret'));
  await client.ask(auth('digest', 'secret-without-a-user'));
  const writes = [
    await write(client, create('/a')),
    await write(client, create('/b', { flags: 1 })),
  ];
  client.disconnect();
  const member = script.ensemble.member(sid);
  const { database } = member.peer!.replica;
  await script.until(() => database.tree.find('/b') < 0);
  writes.push({ session: writes[0]!.session, zxid: database.lastProcessedZxid });
  for (const each of [sid, script.inMode('leader')]) {
    deepEqual(await namesOn(script, each, writes), ['bob+', 'bob+', 'bob+']);
  }
  const files = member.disk.paths.filter((path) => path.includes('/authors/'));
  equal(/secret|=/.test(files.map((path) => member.disk.contentOf(path)).join()), false);
});

test('history.authors=false stores nothing', async () => {
  const script = await EnsembleScript.start({ settings: { 'history.authors': 'false' } });
  const writes = [await write(await script.session(script.inMode('follower')), create('/a'))];
  for (const sid of script.sids) deepEqual(await namesOn(script, sid, writes), [null]);
});

test('clients with huge identities do not make a server begin a file for every few writes', async () => {
  const script = await EnsembleScript.start({ settings: AUTHORS });
  const sid = script.inMode('leader');
  const clients: ScriptClient[] = [];
  for (const letter of 'abcde') {
    const client = await script.session(sid);
    await client.ask(auth('digest', `${letter.repeat(900_000)}:secret`));
    clients.push(client);
  }
  const writes: Write[] = [];
  for (const client of [...clients, ...clients]) {
    writes.push(await write(client, create(`/n${writes.length}`)));
  }
  clients[0]!.disconnect();
  const moved = await script.session(sid, clients[0]!.credentials);
  await moved.ask(auth('digest', `${'f'.repeat(900_000)}:secret`));
  writes.push(await write(moved, create('/moved')));
  const names = await namesOn(script, sid, writes);
  equal(names.map((name) => name?.[0]).join(''), 'abcdeabcdef');
  const { paths } = script.ensemble.member(sid).disk;
  equal(paths.filter((path) => path.includes('/authors/')).length, 1);
});
