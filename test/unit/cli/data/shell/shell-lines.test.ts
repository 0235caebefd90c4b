import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completeLine } from '../../../../../cli/data/shell/complete-line.ts';
import { javaDateFormat } from '../../../../../cli/data/shell/io/run-shell.ts';
import { splitPromptLine } from '../../../../../cli/data/shell/prompt-words.ts';
import { maySave } from '../../../../../cli/data/shell/saved-lines.ts';
import { checkPromptLine } from '../../../../../cli/data/shell/shell.ts';
import { isZkCliLine } from '../../../../../cli/data/shell/shell-commands.ts';
import { parseOptions, splitScriptLine } from '../../../../../cli/data/shell/zkcli/syntax.ts';
import { ZKCLI_USAGES } from '../../../../../cli/data/shell/zkcli/zkcli.ts';
import { ZkCliError } from '../../../../../cli/data/shell/zkcli/zkcli-error.ts';
import { shellWord } from '../../../../../lib/text/shell-word.ts';

/** Returns 500 lists of words from characters that the parsers care about; always the same. */
function oddWords(): string[][] {
  let seed = 29;
  const below = (limit: number): number => {
    seed = (seed * 48_271) % 2_147_483_647;
    return seed % limit;
  };
  const letters = [...` \t'"\\--=svü😀/$!\u202e\x9b`];
  const word = (): string =>
    Array.from({ length: below(6) }, () => letters[below(letters.length)]).join('');
  return Array.from({ length: 500 }, () => Array.from({ length: below(5) }, word));
}

test('quoted words are read back at the prompt, and no line makes a parser throw', () => {
  for (const words of oddWords()) {
    for (const quote of [shellWord, (it: string) => `"${it.replace(/["\\]/g, '\\$&')}"`]) {
      const read = splitPromptLine(words.map(quote).join(' ')).map(({ text }) => text);
      assert.deepEqual(read, words);
    }
    splitPromptLine(words.join(' '));
    try {
      parseOptions(splitScriptLine(words.join(' ')), { flags: ['s'], values: ['v'] });
    } catch (error) {
      assert(error instanceof ZkCliError, String(error));
    }
  }
});

test("a line is zkCli's if zkCli has the command and all its options", () => {
  for (const line of ['ls', 'ls -s -R a', 'create -es a', 'set -v', 'history', 'whoami']) {
    assert(isZkCliLine(line.split(' ')), line);
  }
  for (const line of ['ls -l', 'ls -Rl', 'get a --json', 'create -p a', 'history a', 'tree']) {
    assert(!isZkCliLine(line.split(' ')), line);
  }
});

test('a line that may have a password is not saved', () => {
  const isCommand = (name: string): boolean => /^(addauth|get|set)$/.test(name);
  assert(maySave('get /app/authors', isCommand));
  for (const line of [
    'addauth x y',
    'get /a --auth=x:y',
    'set /db {"Password":"x"}',
    'set /db postgres://bob:x@db/a',
    ' get /a',
    'hunter2',
  ]) {
    assert(!maySave(line, isCommand), line);
  }
});

test('commands, options and paths are completed, with quotes where needed', async () => {
  const tree: Record<string, string[]> = {
    '/': ['app', 'apt', 'b c', '-x', 'e\u001b'],
    '/b c': ['d'],
  };
  const children = async (path: string): Promise<string[]> => tree[path] ?? [];
  const cases: readonly (readonly [string, string[], string])[] = [
    ['pw', ['pwd '], 'pw'],
    ['set -', ['-b', '-s', '-v'], '-'],
    ['ls /a', ['app', 'apt'], 'a'],
    ['ls /b', ["'/b c'/"], '/b'],
    ["cd '/b c'/", ["'/b c/d' "], "'/b c'/"],
    ['ls "b ', ["'b c'/"], '"b '],
    ['ls /e', [], 'e'],
    ['version /', [], '/'],
  ];
  for (const [line, ...expected] of cases) {
    const ports = { entries: [], workingDirectory: '/', children };
    assert.deepEqual(await completeLine(line, ports), expected, line);
  }
});

test('dates are those that Java prints', () => {
  for (const [zone, expected] of [
    ['UTC', 'Thu Jul 02 00:00:00 UTC 2026'],
    ['Europe/Berlin', 'Thu Jul 02 02:00:00 CEST 2026'],
    ['America/Los_Angeles', 'Wed Jul 01 17:00:00 PDT 2026'],
    ['Asia/Shanghai', 'Thu Jul 02 08:00:00 CST 2026'],
    ['Asia/Singapore', 'Thu Jul 02 08:00:00 SGT 2026'],
  ]) {
    assert.equal(javaDateFormat(zone)(1_782_950_400_000), expected);
  }
});

test('the prompt refuses a line of which zkCli would drop a part', () => {
  const check = (line: string) => checkPromptLine(splitPromptLine(line).map(({ text }) => text));
  for (const name of ZKCLI_USAGES.keys())
    assert.throws(() => check(`${name} a b c d`), /more words/);
  for (const [line, message] of [
    ['set /a {"pool": 50}', /in quotes/],
    ['create /a {"pool": 50}', /not an ACL.*in quotes/],
    ['deleteall /my app', /in quotes/],
    ['ls /my app', /in quotes/],
    ['addauth digest bob:two words', /in quotes/],
    ['delete /a 3', /after -v/],
    ['setAcl /a world:anyone:r,sasl:bob', /entry 2/],
    ['setAcl /a world:anyone:r,auth', /acl --set/],
    ['setAcl /a x509:CN=a,O=b:r', /acl --set/],
    ['create /a b digest:bob:pw:r', /matches no login/],
  ] as const) {
    assert.throws(() => check(line), message, line);
  }
  for (const line of [
    `set -v 1 /a '{"a": 5}' -s`,
    'get /a true',
    'setquota -n 1 /a',
    'setAcl -R /a auth::a,ip:::1:r',
  ])
    check(line);
});
