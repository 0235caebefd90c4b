import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Diagnostics } from '../../../../../vip/config/diagnostics.ts';
import { toStatement } from '../../../../../vip/config/statement.ts';
import { readCommand } from '../../../../../vip/config/values/read-command.ts';

function commandOf(line: string) {
  const statement = toStatement(line, { file: 'keepalived.conf', line: 1 });
  const diagnostics = new Diagnostics();
  const takesUser = line.startsWith('notify');
  const command = readCommand(statement, { user: null, takesUser, diagnostics });
  const user = command?.user ?? null;
  return {
    argv: command?.argv,
    ...(user === null ? {} : { user: [user.user, user.group] }),
    keepalived: diagnostics.sorted([])[0]?.keepalived ?? null,
  };
}

const SHELL = ['/bin/sh', '-c'];
const LITERAL = 'passes the signs to the program as arguments';
const ALONE = 'runs /x without them';
const AS_USER = 'takes them for a user, and runs nothing';

const CASES: readonly (readonly [line: string, expected: object])[] = [
  ['script "/x a b"', { argv: ['/x', 'a', 'b'], keepalived: null }],
  [`script "/x 'a b' c"`, { argv: ['/x', 'a b', 'c'], keepalived: null }],
  [`script '/x "a b" c'`, { argv: ['/x', 'a b', 'c'], keepalived: null }],
  ['script /x', { argv: ['/x'], keepalived: null }],
  ['script /x a "b c"', { argv: ['/x', 'a', 'b c'], keepalived: ALONE }],
  ['notify_master "/x a"', { argv: ['/x', 'a'], keepalived: null }],
  ['notify_master "/x a" joe', { argv: ['/x', 'a'], user: ['joe', null], keepalived: null }],
  ['notify_up /x joe :staff', { argv: ['/x'], user: ['joe', 'staff'], keepalived: null }],
  ['notify_master /x master', { argv: ['/x', 'master'], keepalived: AS_USER }],
  ['notify_master "/x" -v 1', { argv: ['/x', '-v', '1'], keepalived: AS_USER }],
  ['script "a | b"', { argv: [...SHELL, 'a | b'], keepalived: LITERAL }],
  ['script "a&&b"', { argv: [...SHELL, 'a&&b'], keepalived: LITERAL }],
  ['script "a 2>/dev/null"', { argv: [...SHELL, 'a 2>/dev/null'], keepalived: LITERAL }],
  ['script "a $HOME"', { argv: [...SHELL, 'a $HOME'], keepalived: LITERAL }],
  [`script "a 'x | $y'"`, { argv: ['a', 'x | $y'], keepalived: null }],
  ['script "curl x?a=1&b=2"', { argv: ['curl', 'x?a=1&b=2'], keepalived: null }],
  ['script "egrep a|b f$"', { argv: ['egrep', 'a|b', 'f$'], keepalived: null }],
  ['script "</run/ok"', { argv: [...SHELL, '</run/ok'], keepalived: null }],
  [
    'script "</dev/tcp/127.0.0.1/80"',
    { argv: ['/bin/bash', '-c', '</dev/tcp/127.0.0.1/80'], keepalived: null },
  ],
  ['script ""', { argv: undefined, keepalived: null }],
  ['script', { argv: undefined, keepalived: null }],
];

for (const [line, expected] of CASES) {
  test(`readCommand reads ${line}`, () => assert.deepEqual(commandOf(line), expected));
}
