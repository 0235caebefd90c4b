import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entriesOf, operandRange } from '../../../../cli/command/command.ts';
import { parseArguments } from '../../../../cli/command/io/yargs-parser.ts';
import { COMMAND_TABLE } from '../../../../cli/command-table.ts';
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

/** Texts that yargs converts or interprets by default. */
const VALUES = [
  ...['007', '1e3', '0x10', '1.0', 'true', 'false', 'help', 'completion', '__proto__', '$0'],
  ...['"a"', "'a b'", 'a.b', 'a=b', ' ', 'a\nb', '%s', 'é漢'],
];
const OPERANDS = [...VALUES, '', '-'];
const AFTER_DASHES = [...OPERANDS, '-1', '--', '--no-json', '--json', '--help', '-Dk=v'];

test('every command gets its operands and values as they were written', async () => {
  const random = new Random(1);
  for (const entry of entriesOf(COMMAND_TABLE)) {
    const { text } = await entry.load();
    const { min, max } = operandRange(text);
    for (let round = 0; round < 10; round++) {
      const count = Math.min(min + random.below(3), max);
      const before = Array.from({ length: random.below(count + 1) }, () => random.pick(OPERANDS));
      const after = Array.from({ length: count - before.length }, () => random.pick(AFTER_DASHES));
      const groups = before.map((word) => [word]);
      const options = new Map<string, string | true>();
      for (const option of text.options) {
        const isIndependent = !option.conflicts && !option.implies && !option.isValueOptional;
        if (!option.required && !(isIndependent && random.chance(40))) continue;
        const choices = option.choices ?? (option.isCount ? ['0', '007'] : VALUES);
        const values = option.value === null ? [] : [random.pick(choices)];
        options.set(option.name, values[0] ?? true);
        groups.splice(random.below(groups.length + 1), 0, [`--${option.name}`, ...values]);
      }
      const line = [...groups.flat(), ...(after.length > 0 ? ['--', ...after] : [])];
      assert.deepEqual(
        parseArguments(line, text),
        { operands: [...before, ...after], options },
        JSON.stringify([text.name, ...line]),
      );
    }
  }
});

test('true or false after a flag is an operand where one fits, except beside --name=value', async () => {
  for (const [line, operands, isJson] of [
    ['set /a --json false', ['/a', 'false'], true],
    ['create /a --json true', ['/a', 'true'], true],
    ['set /a b --json false', ['/a', 'b'], false],
    ['create /a --json=false', ['/a'], false],
    ['create /a --server=zk:1 --json false', ['/a'], false],
  ] as const) {
    const { args } = await parseOkapi(line.split(' '));
    assert.deepEqual([args.operands, args.flag('json')], [operands, isJson], line);
  }
});
