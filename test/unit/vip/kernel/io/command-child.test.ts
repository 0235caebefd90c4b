import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { CommandChild } from '../../../../../vip/kernel/io/command-child.ts';
import { needsLinux } from '../../../../support/platform.ts';

const skip = needsLinux('okapi vip');

/** A shell stands for `nft -i`: it also executes the lines of its standard input. */
function openShell(t: TestContext) {
  const child = new CommandChild({ command: 'sh', marker: 'echo end', markerReply: /^end\n/m });
  t.after(() => child.close());
  return {
    child,
    run: (line: string) => new Promise<string | null>((resolve) => child.run(line, resolve)),
  };
}

test('CommandChild returns what each line prints, with errors, in order', { skip }, async (t) => {
  const { run } = openShell(t);
  const replies = await Promise.all([run('echo a; echo b'), run(':'), run('echo c >&2')]);
  assert.deepEqual(replies, ['a\nb\n', '', 'c\n']);
});

test('CommandChild starts the program again after its end', { skip }, async (t) => {
  const { child, run } = openShell(t);
  assert.deepEqual(await Promise.all([run('exit'), run('echo a')]), [null, null]);
  assert.equal(await run('echo b'), 'b\n');
  child.close();
  assert.equal(await run('echo c'), null);
});

test('CommandChild replaces a program that has read many lines', { skip }, async (t) => {
  const { run } = openShell(t);
  const first = await run('echo $$');
  await Promise.all(Array.from({ length: 5000 }, () => run(':')));
  const second = await run('echo $$');
  assert.notEqual(second, first);
  assert.equal(await run('echo $$'), second);
});
