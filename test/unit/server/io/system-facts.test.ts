import assert from 'node:assert/strict';
import { closeSync, openSync, readdirSync } from 'node:fs';
import { test } from 'node:test';
import { ProcessFacts } from '../../../../server/io/system-facts.ts';

test('the number of open files is that which the system lists', {
  skip: process.platform !== 'linux' && 'only Linux reports it',
}, () => {
  const facts = new ProcessFacts('test');
  const before = facts.openFileDescriptorCount();
  // The list has the directory itself.
  assert.equal(before, readdirSync('/proc/self/fd').length - 1);
  const file = openSync(import.meta.filename, 'r');
  assert.equal(facts.openFileDescriptorCount(), before + 1);
  closeSync(file);
});
