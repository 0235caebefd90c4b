import assert from 'node:assert/strict';
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { parseConfig } from '../../../../config/config.ts';
import { withSaslUsers } from '../../../../config/sasl/sasl-users.ts';
import { FollowedFile } from '../../../../lib/io/followed-file.ts';
import { CLIENT_SASL } from '../../../../protocol/client-sasl.ts';
import { DIGEST_MODULE } from '../../../../security/jaas-file.ts';
import { KERBEROS_MODULE } from '../../../../security/kerberos/login-options.ts';
import { DigestMd5Client } from '../../../../security/sasl/digest-md5/digest-md5-login.ts';
import { SaslExchanges } from '../../../../server/clients/auth/sasl-exchanges.ts';
import { followSaslCredentials } from '../../../../server/io/sasl-credentials.ts';
import { readTextFile } from '../../../../server/io/text-file.ts';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import {
  choiceToken,
  encodeKeytab,
  keytabEntry,
  makeLogin,
} from '../../../support/kerberos-tickets.ts';
import { NEEDS_LINKS } from '../../../support/platform.ts';
import { Random } from '../../../support/random.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

async function directoryOf(t: TestContext): Promise<string> {
  const directory = await makeTempDir('sasl');
  t.after(() => directory.remove());
  return directory.path;
}

/** Returns the exchanges of a server with `directory`/jaas.conf, and its log. */
async function serve(t: TestContext, directory: string) {
  writeFileSync(`${directory}/krb5.conf`, '[libdefaults]\ndefault_realm = OKAPI.TEST');
  const parsed = parseConfig(`dataDir=${directory}\nclientPort=2181`, {
    file: 'zoo.cfg',
    systemProperties: new Map([
      ['java.security.auth.login.config', `${directory}/jaas.conf`],
      ['java.security.krb5.conf', `${directory}/krb5.conf`],
    ]),
  });
  const { config } = await withSaslUsers(parsed, { readText: readTextFile, disk: new FileDisk() });
  const lines: string[] = [];
  const write = (fields: object, text: string) => lines.push(`${text} ${JSON.stringify(fields)}`);
  const log = { debug: write, info: write, warn: write, error: write };
  const credentials = await followSaslCredentials(config, { log, clientLog: log });
  t.after(() => credentials?.stop());
  const exchanges = new SaslExchanges({ config: config.sasl, credentials, newNonce: () => 'n' });
  return { exchanges, lines };
}

test('the users follow a JAAS file that is rewritten, renamed, or swapped by Kubernetes', {
  skip: NEEDS_LINKS,
}, async (t) => {
  const directory = await directoryOf(t);
  const file = `${directory}/jaas.conf`;
  const jaasOf = (user: string): string => `Server { ${DIGEST_MODULE} user_${user}="secret"; };`;
  const publish = (user: string): void => {
    mkdirSync(`${directory}/${user}`);
    writeFileSync(`${directory}/${user}/jaas.conf`, jaasOf(user));
    symlinkSync(user, `${directory}/..new`);
    renameSync(`${directory}/..new`, `${directory}/..data`);
  };
  publish('a');
  symlinkSync('..data/jaas.conf', file);
  const { exchanges, lines } = await serve(t, directory);
  const accepts = (user: string): boolean => {
    const client = new DigestMd5Client({ ...CLIENT_SASL, user, password: 'secret', cnonce: 'c' });
    const { token } = exchanges.reply(client, client.start());
    try {
      return exchanges.reply(client, client.respond(token!)).ids[0]?.id === user;
    } catch (error) {
      assert.match((error as Error).message, /there is no user/);
      return false;
    }
  };
  const accepted = (): string => ['a', 'b', 'cc', 'd'].filter(accepts).join();
  assert.equal(accepted(), 'a');
  publish('b');
  assert.equal(accepted(), 'b');
  for (const broken of ['', jaasOf('cc').slice(0, -3)]) {
    writeFileSync(file, broken);
    assert.equal(accepted(), 'b');
  }
  writeFileSync(file, jaasOf('cc'));
  assert.equal(accepted(), 'cc');
  rmSync(file);
  assert.equal(accepted(), 'cc');
  writeFileSync(`${file}.new`, jaasOf('d'));
  renameSync(`${file}.new`, file);
  assert.equal(accepted(), 'd');
  const expected = [/"added":\["b"\].*"removed":\["a"\]/, /no section Server/, /line 1: /];
  expected.push(/^reloaded/, /^cannot reload .*ENOENT/, /^reloaded/);
  assert.equal(lines.length, expected.length, lines.join('\n'));
  for (const [index, pattern] of expected.entries()) assert.match(lines[index]!, pattern);
  assert.doesNotMatch(lines.join(), /secret/);
});

test('the keys follow a keytab, unless it is incomplete or lacks the principal', async (t) => {
  const directory = await directoryOf(t);
  const file = `${directory}/zk.keytab`;
  const entries = [1, 2].map((kvno) => keytabEntry('zookeeper/zk1', { kvno }));
  writeFileSync(file, encodeKeytab(entries.slice(0, 1)));
  const options = `useKeyTab=true keyTab="${file}" principal="zookeeper/zk1"`;
  writeFileSync(`${directory}/jaas.conf`, `Server { ${KERBEROS_MODULE} ${options}; };`);
  const { exchanges, lines } = await serve(t, directory);
  const random = new Random(1);
  const accepted = (): readonly number[] =>
    entries.flatMap((entry) => {
      const login = makeLogin({ entry, nowMs: Date.now(), random });
      try {
        exchanges.reply(login, login.request);
      } catch (error) {
        assert.match((error as Error).message, /needs key version/);
        return [];
      }
      const ids = [{ scheme: 'sasl', id: 'alice@OKAPI.TEST' }];
      assert.deepEqual(exchanges.reply(login, choiceToken(login.context)), {
        token: null,
        ids,
      });
      return [entry.kvno];
    });
  assert.deepEqual(accepted(), [1]);
  for (const [content, versions, line] of [
    [encodeKeytab(entries).subarray(0, -5), [1], /^cannot reload .* ends within an entry/],
    [encodeKeytab(entries), [1, 2], /^reloaded the keytab .*"versions":\[2,1\]/],
    [encodeKeytab([keytabEntry('HTTP/zk1')]), [1, 2], /no AES key of zookeeper/],
    [encodeKeytab(entries.slice(1)), [2], /"versions":\[2\]/],
  ] as const) {
    writeFileSync(file, content);
    assert.deepEqual(accepted(), versions);
    assert.match(lines.at(-1)!, line);
  }
});

test('polling reports a change before the file is used', async (t) => {
  const path = `${await directoryOf(t)}/file`;
  // The polling alone does not keep the process running.
  const keepAlive = setInterval(() => {}, 1000);
  t.after(() => clearInterval(keepAlive));
  let stop = (): void => {};
  const read = await new Promise((onRead) => {
    const onProblem = (): void => writeFileSync(path, 'new');
    const options = { path, initial: 'old', maxBytes: 9, parse: String, onRead, onProblem };
    stop = new FollowedFile(options).poll(1);
  });
  // Before the directory is removed, since `onProblem` would write the file again.
  stop();
  assert.equal(read, 'new');
});
