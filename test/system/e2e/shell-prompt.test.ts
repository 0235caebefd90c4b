/** `okapi shell` in a pseudo-terminal of 80 columns. */
import assert from 'node:assert/strict';
import {
  type ChildProcessWithoutNullStreams,
  execFile,
  spawn,
  spawnSync,
} from 'node:child_process';
import { once } from 'node:events';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify, stripVTControlCharacters } from 'node:util';
import { lendClient } from '../../../cli/data/shell/okapi-commands.ts';
import { digestId } from '../../../client/digest-id.ts';
import { connect } from '../../../client/io/connect.ts';
import { skipUnless } from '../../support/program.ts';
import { inRepository } from '../../support/repository.ts';
import { OKAPI } from '../../support/targets.ts';
import { makeFolder } from '../../support/temp-dir.ts';

const MAIN = inRepository('dist/cli/main.js');
const IN_TERMINAL = inRepository('test/system/e2e/in-terminal.py');
const skip = OKAPI.skip || skipUnless(spawnSync('python3', ['-V']).status === 0, 'no python3');

const PROMPT = /\n127\S* [^\n]*> $/;
const [UP, CTRL_C, CTRL_D] = ['\u001b[A', '\u0003', '\u0004'];

/** Writes the line that is typed. Like a real editor, it survives Ctrl-C. */
const EDITOR = `sh -c 'trap "" INT; echo editing; read -r line; echo "$line" >"$0"'`;

class Screen {
  readonly child: ChildProcessWithoutNullStreams;
  /** All output, with escape sequences. */
  raw = '';

  constructor(t: TestContext, args: readonly string[], history: string) {
    const env = { ...process.env, OKAPI_HISTORY: history, TERM: 'xterm', VISUAL: EDITOR };
    this.child = spawn('python3', [IN_TERMINAL, process.execPath, MAIN, 'shell', ...args], { env });
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => (this.raw += text));
    this.child.stdin.on('error', () => {});
    t.after(() => void this.child.stdin.end());
  }

  /** Presses keys, and resolves with the new text when it matches. */
  async press(keys: string, expected: RegExp = PROMPT): Promise<string> {
    const from = this.raw.length;
    const text = (): string => stripVTControlCharacters(this.raw.slice(from)).replaceAll('\r', '');
    const signal = AbortSignal.timeout(30_000);
    this.child.stdin.write(keys);
    while (!expected.test(text())) {
      await once(this.child.stdout, 'data', { signal }).catch(() =>
        assert.fail(`${JSON.stringify(keys)}: no ${expected} in:\n${text()}`),
      );
    }
    return text();
  }

  /** Enters a line, and resolves with the lines before the next prompt. */
  async enter(line: string): Promise<string> {
    return (await this.press(`${line}\r`)).split('\n').slice(1, -1).join('\n');
  }

  /** Types the start of a line, and then Tab, which within a paste would be text. */
  async complete(start: string, expected: RegExp): Promise<void> {
    await this.press(start, new RegExp(`${start.slice(-2)}$`));
    await this.press('\t', expected);
  }
}

test('the prompt has a directory, completion, both kinds of commands, and a history', {
  skip,
}, async (t) => {
  const server = `127.0.0.1:${(await OKAPI.start(t)).port}`;
  const client = await connect(server);
  t.after(() => client.close());
  await client.create('/app');
  await client.create("/app/it's here", 'a\u001b[31m\u001b]0;title\u0007b');
  const history = path.join(makeFolder('shell'), 'history');
  const screen = new Screen(t, ['-s', server], history);
  await screen.press('');

  await screen.complete('cd ap', /p\/$/);
  await screen.press('\r', / \/app> $/);
  assert.equal(await screen.enter('pwd'), '/app');
  assert.equal(await screen.enter('cd nothing'), 'Node does not exist: /app/nothing');
  assert.equal(await screen.enter('ls'), "[it's here]");
  assert.equal(await screen.enter('create -e -s job- {"a":1}'), 'Created /app/job-0000000001');
  assert.equal(await screen.enter('cat ../app/job-0000000001'), '{"a":1}');
  assert.match(await screen.enter('get job-0000000001 --json'), /^\{"path":"\/app\/job-0+1"/);
  assert.match(await screen.enter('ls -s /'), /^\[app, zookeeper\]\ncZxid/);
  assert.match(await screen.enter('ls -l'), /job-0+1\b/);
  assert.match(await screen.enter('blame .'), /^\/app: 1 ephemeral child/);
  assert.match(await screen.enter('gett x'), /did you mean get\?/);
  assert.match(await screen.enter('set "open'), /a quote is not closed/);
  for (const line of (await screen.enter('help')).split('\n')) assert(line.length <= 80, line);

  await screen.complete('get it', /get 'it'\\''s here' $/);
  assert.equal(await screen.enter(''), 'a\\u001b[31m\\u001b]0;title\\u0007b');
  assert(!screen.raw.includes('\u001b[31m') && !screen.raw.includes('\u0007'));
  await screen.complete('getAll', /ChildrenNumber $/);
  await screen.press(CTRL_C, /\^C\n.*> $/);

  // An event is printed above the line that is being typed.
  await screen.enter('get -w /app');
  await screen.press('pw', /pw$/);
  const event = screen.press('', /type:NodeDataChanged path:\/app .*\n.*> pw$/);
  await client.setData('/app', 'new');
  await event;
  assert.equal(await screen.enter('d'), '/app');

  // Okapi's commands have the identities of the session.
  await screen.press('addauth digest ann\r', /Password of ann: $/);
  await screen.press('hush-1\r');
  await screen.enter('addauth digest bob:hush-2');
  await screen.enter('create /own mine auth::cdrwa');
  assert.equal(await screen.enter('okapi get /own'), 'mine');
  assert.equal(await screen.enter('okapi create /own/open {}'), '/own/open');
  assert.match(await screen.enter('set /own/open {"a": 1}'), /was not run/);
  for (const line of [
    'deleteall /own',
    'set /own/open {',
    'setAcl /own sasl:x:r',
    'acl /own --set sasl:x:r',
  ]) {
    await screen.press(`${line}\r`, /\[yes\/no\] $/);
    assert.match(await screen.enter('no'), /nothing was changed/);
  }
  assert.match(await screen.enter('okapi set /own/open {'), /old value is valid JSON/);
  assert.equal(await screen.enter(`setAcl /own digest:${digestId('ann', 'hush-1')}:ra`), '');
  await screen.press('create /one\rcreate /two\r', /Created \/one\nCreated \/two\n.*> $/);

  screen.child.stdin.write(CTRL_D);
  assert.deepEqual(await once(screen.child, 'close'), [0, null]);
  assert.deepEqual(await client.getChildren('/app'), ["it's here"]);
  assert.doesNotMatch(screen.raw, /hush-1/);
  assert.doesNotMatch(await readFile(history, 'utf8'), /hush|gett/);
  assert.equal((await stat(history)).mode & 0o777, 0o600);
  const next = new Screen(t, ['-s', server], history);
  await next.press('');
  await next.press(UP, /create \/two$/);
});

test('the session comes back after its expiry', {
  skip,
}, async (t) => {
  const server = `127.0.0.1:${(await OKAPI.start(t)).port}`;
  const client = await connect(server);
  t.after(() => client.close());
  const screen = new Screen(t, ['-s', server, '-timeout', '4000'], '');
  await screen.press('');
  await screen.enter('addauth digest ann:hush');
  await screen.enter('create -e /alive');

  const deleted = new Promise((watch) => void client.exists('/alive', { watch }));
  screen.child.kill('SIGUSR1');
  await deleted;
  const expired = screen.press('', /The session has expired.*\n.*> $/);
  screen.child.kill('SIGUSR2');
  await expired;
  assert.match(await screen.enter('whoami'), /new session.*digest: ann/s);
});

test('Ctrl-C ends a command and not the shell; questions and editors get the terminal', {
  skip,
}, async (t) => {
  const server = `127.0.0.1:${(await OKAPI.start(t)).port}`;
  const client = await connect(server);
  t.after(() => client.close());
  for (const each of ['/app', '/app/a', '/app/a/b']) await client.create(each, 'old\n');
  const screen = new Screen(t, ['-s', server], '');
  await screen.press('');
  await screen.press('cd app\r');

  await screen.press('watch a\r', /watching \/app\/a/);
  await screen.press(CTRL_C);
  await client.setData('/app/a', 'unseen\n');
  assert.equal(await screen.enter('sync a'), 'Sync is OK');

  await screen.press('edit a\r', /editing\n/);
  await screen.press(CTRL_C, /\^C/);
  await screen.press('new\r', /has version 2\n.*> $/);
  assert.equal(await screen.enter('get a'), 'new\n');

  for (let i = 0; i < 5; i++) await client.setData('/app/a/b', `${i}`);
  assert.match(await screen.enter('history a/b'), /The last of 5 such changes/);

  await screen.press('rm -r a\r', /\[yes\/no\] $/);
  await screen.press(CTRL_C);
  assert.equal(await screen.enter('ls a'), '[b]');
  await screen.press('rm -r a\r', /\[yes\/no\] $/);
  await screen.press('yes\r');
  assert.equal(await screen.enter('ls'), '[]');
  assert.match(await screen.enter('history a'), /deleted/);
  await screen.enter('undo a --yes');
  assert.equal(await screen.enter('ls a'), '[b]');

  await screen.press('top\r', /requests|req\/s/i);
  await screen.press('q', /> $/);
  assert.equal(await screen.enter('pwd'), '/app');
});

test('acl --set asks before a lock-out at the prompt, and only warns a script with a terminal', {
  skip,
}, async (t) => {
  const server = `127.0.0.1:${(await OKAPI.start(t)).port}`;
  const client = await connect(server);
  t.after(() => client.close());
  await client.create('/a');
  const line = ['acl', '/a', '--set', 'world:anyone:r'];
  const screen = new Screen(t, ['-server', server], '');
  await screen.press('');
  await screen.press(`${line.join(' ')}\r`, /lock yourself out.*\[yes\/no\] $/s);
  await screen.press('no\r');
  assert.equal((await client.getACL('/a')).stat.aversion, 0);

  const args = [IN_TERMINAL, process.execPath, MAIN, ...line, '-s', server];
  const { stdout } = await promisify(execFile)('python3', args, { timeout: 30_000 });
  assert.match(stdout, /warning: this ACL may lock you out/);
  assert.equal((await client.getACL('/a')).stat.aversion, 1);
});

test('an interrupted command sends nothing more, and leaves no watch in the session', {
  skip,
}, async (t) => {
  const owner = await connect(`127.0.0.1:${(await OKAPI.start(t)).port}`);
  t.after(() => owner.close());
  const { client, revoke, end } = lendClient(owner);
  await client.addWatch('/', () => {});
  await client.close();
  const pending = client.getData('/');
  revoke(new Error('interrupted'));
  await assert.rejects(pending, /interrupted/);
  await assert.rejects(client.transaction().create('/late').commit(), /interrupted/);
  end();
  assert.equal(await owner.exists('/late'), null);
  await assert.rejects(owner.removeWatches('/'), { name: 'NOWATCHER' });
});
