import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { visibleLine } from '../../../../cli/output/visible-text.ts';
import { pastedWord } from '../../../../lib/text/shell-word.ts';
import { needsPosix } from '../../../support/platform.ts';

test('bash reads a printed word as its text, in any locale', { skip: needsPosix('bash') }, () => {
  const codes = [...Array(0x100).keys(), 0x61c, 0x200e, 0x2028, 0x202e, 0x2066, 0x1f993].slice(1);
  const texts = codes.flatMap((code) => {
    const character = String.fromCodePoint(code);
    return [`/a${character}1`, `'!\\${character}\u202e$x`];
  });
  const line = `printf '%s\\0' ${visibleLine(texts.map(pastedWord).join(' '))}`;
  for (const LC_ALL of ['C', 'C.UTF-8']) {
    const env = { PATH: process.env['PATH'], LC_ALL };
    const read = execFileSync('bash', ['--norc', '-c', line], { env, encoding: 'utf8' });
    assert.deepEqual(read.split('\0').slice(0, -1), texts);
  }
});
