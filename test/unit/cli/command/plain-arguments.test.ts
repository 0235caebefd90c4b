import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseArguments } from '../../../../cli/command/io/yargs-parser.ts';
import { parsePlainArguments } from '../../../../cli/command/plain-arguments.ts';
import { grep } from '../../../../cli/data/node/grep.ts';
import { Random } from '../../../support/random.ts';
import { parseOkapi } from '../../../support/tool-run.ts';

test('short options work alone, in groups, and beside names with one dash', async () => {
  for (const line of [
    'ls -l -R -s zk:1 /a',
    'ls /a -lRs zk:1',
    'ls -lr -szk:1 /a',
    '-s zk:1 ls -Rl /a',
    'ls -server zk:1 -long -recursive /a',
  ]) {
    const { args } = await parseOkapi(line.split(' '));
    const read = [args.operands, args.text('server'), args.flag('long'), args.flag('recursive')];
    assert.deepEqual(read, [['/a'], 'zk:1', true, true], line);
  }
  await assert.rejects(parseOkapi(['ls', '-sever', 'zk']), /did you mean --server/);
  assert.deepEqual((await parseOkapi(['grep', '--', '-l'])).args.operands, ['-l']);
});

test('a line that is parsed without yargs has the result of yargs', () => {
  const random = new Random(1);
  const words = [
    '/a',
    'x y',
    '-',
    '1',
    '--json',
    '--server',
    '--fixed-strings',
    '--extended-regexp',
  ];
  let count = 0;
  for (let i = 0; i < 60; i++) {
    const line = Array.from({ length: 1 + (i % 4) }, () => random.pick(words));
    const parsed = parsePlainArguments(line, grep.text);
    if (parsed === null) continue;
    assert.deepEqual(parsed, parseArguments(line, grep.text), line.join(' '));
    count += 1;
  }
  assert.ok(count > 10);
});
