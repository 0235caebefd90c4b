import assert from 'node:assert/strict';
import { test } from 'node:test';
import { POSIX_SHELL, POWERSHELL } from '../../../../cli/output/shell-syntax.ts';

test('a path with quotes and a dollar sign is one literal word in each shell', () => {
  assert.equal(POSIX_SHELL.set('A', "/o'b/$x"), "export A='/o'\\''b/$x'");
  assert.equal(POWERSHELL.set('A', "C:\\o'b’s\\$x"), "$env:A = 'C:\\o''b’’s\\$x'");
});
