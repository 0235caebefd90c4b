// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are shell scripts
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { certainValueOf, ShellVariables } from '../../../../config/flags/shell-variables.ts';
import { needsPosix } from '../../../support/platform.ts';
import { Random } from '../../../support/random.ts';

const INHERITED: Readonly<Record<string, string>> = { HOME: '/home/zk', EMPTY: '' };

/** Returns the value of X; null if it is not certain, and undefined if it is not assigned. */
function valueOfX(script: string): string | null | undefined {
  const shell = new ShellVariables((name) => INHERITED[name]);
  shell.read(script, 'java.env');
  const variable = shell.assigned.get('X');
  return variable && certainValueOf(variable);
}

test('a value is certain unless it depends on a condition, a command or an unknown variable', () => {
  const cases: readonly [script: string, value: string | null | undefined][] = [
    ['X=a # comment', 'a'],
    ['export Y=b X="a $HOME"\r\n', 'a /home/zk'],
    ["X='$HOME'/a\\ b", '$HOME/a b'],
    ['X=~/a', '/home/zk/a'],
    ['X=${X:-"/run"}/${EMPTY-no}zk', '/run/zk'],
    [': "${X:=a}"', 'a'],
    ['X=a; X+=b; X="$X c"', 'ab c'],
    ['X=a; unset X', ''],
    ['if [ -z "$Y" ]; then\n  Y=1\nfi\nulimit -n 9 2>&1\nX=a', 'a'],
    ['case $Y in\n  a) Y=1 ;;\nesac\nf() { Y=2; }\nX=a', 'a'],
    ['X=a command', undefined],
    ['echo "X=a" # X=b', undefined],
    ['X=$(hostname -s)', null],
    ['X=`id`', null],
    ['X=$ZOOBINDIR/..', null],
    ['X=${HOME%/*}', null],
    ['X="not closed', null],
    ['X=a\nif true; then X=b; fi', null],
    ['[ -d /run ] &&\n  X=a', null],
    ['function f { X=a; }', null],
    ['(X=a)', null],
    ['[ -d /run ] || return\nX=a', null],
    ['cat <<END\nX=a\nEND', null],
    [`X=a\n${'X=$X$X\n'.repeat(100)}`, null],
    [`X=${'${Y:-'.repeat(10_000)}${'}'.repeat(10_000)}`, null],
  ];
  for (const [script, value] of cases) assert.equal(valueOfX(script), value, script.slice(0, 80));
});

test('a certain value is the one that a shell computes', { skip: needsPosix('bash') }, () => {
  const parts = [
    'a',
    '/',
    '\\ ',
    "'b $Y'",
    '"c \\" $Y\'"',
    '$Y',
    '${X}',
    '${EMPTY:-d}',
    '"\\e"',
    '#',
  ];
  const lines = ['X=%', 'export X=%', 'Y=%', 'X=% Y=%', 'false && X=%', 'if false; then Y=%; fi'];
  const random = new Random(1);
  const pick = (from: readonly string[]): string => from[random.below(from.length)]!;
  const word = (): string => `${pick(parts)}${pick(parts)}`;
  const scripts = Array.from({ length: 300 }, () =>
    ['Y=y', ...Array.from({ length: 4 }, () => pick(lines).replaceAll('%', word))].join('\n'),
  ).filter((script) => typeof valueOfX(script) === 'string');
  assert.ok(scripts.length > 50);
  const input = scripts.map((script) => `unset X\n${script}\nprintf '%s\\n' "$X"\n`).join('');
  const env = { ...INHERITED, PATH: process.env['PATH'] };
  const values = execFileSync('bash', { input, env, encoding: 'utf8' }).split('\n');
  for (const [at, script] of scripts.entries()) assert.equal(valueOfX(script), values[at], script);
});

test('any text can be read', () => {
  const pieces = [...'"\'`\\$(){}<>&|;#=\n\r \u2028', 'X=', 'if ', 'fi', '${X:-', '${X:=', ': '];
  for (let seed = 0; seed < 2000; seed++) {
    const random = new Random(seed);
    const script = Array.from({ length: 20 }, () => pieces[random.below(pieces.length)]).join('');
    assert.doesNotThrow(() => valueOfX(script), `seed ${seed}`);
  }
});
