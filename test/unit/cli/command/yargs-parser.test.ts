import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toArguments } from '../../../../cli/command/arguments.ts';
import {
  type Declaration,
  defineCommand,
  entriesOf,
  JSON_OPTION,
  operandRange,
} from '../../../../cli/command/command.ts';
import { parseArguments } from '../../../../cli/command/io/yargs-parser.ts';
import { COMMAND_TABLE } from '../../../../cli/command-table.ts';
import { Random } from '../../../support/random.ts';
import { parseOkapi } from '../../../support/tool-run.ts';

test('short options work alone, in groups, and beside names with one dash', async () => {
  for (const line of [
    'ls -l -R -s zk:1 /a',
    'ls /a -lRs zk:1',
    'ls -lr -s=zk:1 /a',
    '-s zk:1 ls -Rl /a',
    'ls -server zk:1 -long -recursive /a',
    'ls -server=zk:1 -l -R /a',
  ]) {
    const { args } = await parseOkapi(line.split(' '));
    const read = [args.operands, args['server'], args['long'], args['recursive']];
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
    const command = await entry.load();
    const { text } = command;
    const { min, max } = operandRange(text);
    for (let round = 0; round < 10; round++) {
      const count = Math.min(min + random.below(3), max);
      const before = Array.from({ length: random.below(count + 1) }, () => random.pick(OPERANDS));
      const after = Array.from({ length: count - before.length }, () => random.pick(AFTER_DASHES));
      const groups = before.map((word) => [word]);
      const options: Record<string, unknown> = {};
      for (const option of text.options) {
        const isIndependent = !option.conflicts && !option.implies && !option.isValueOptional;
        if (!option.required && !(isIndependent && random.chance(40))) continue;
        const isNumber = option.isCount || option.parse !== undefined;
        const choices = option.choices ?? (isNumber ? ['0', '007'] : VALUES);
        const value = option.value && random.pick(choices);
        const parsed = option.isCount ? Number(value) : (option.parse?.(value!, '') ?? value);
        options[option.name] = parsed ?? true;
        const group = [`--${option.name}`, ...(value === undefined ? [] : [value])];
        groups.splice(random.below(groups.length + 1), 0, group);
      }
      const line = [...groups.flat(), ...(after.length > 0 ? ['--', ...after] : [])];
      const title = JSON.stringify([text.name, ...line]);
      const isAmbiguous = groups.some(
        (it, at) =>
          it.length === 1 && /^--/.test(it[0]!) && /^(true|false)$/.test(groups[at + 1]?.[0] ?? ''),
      );
      if (isAmbiguous) assert.throws(() => parseArguments(line, command), /takes no value/, title);
      else {
        const expected = toArguments(text, [...before, ...after], options);
        assert.deepEqual(parseArguments(line, command), expected, title);
      }
    }
  }
});

test('a word that could have two meanings is refused with a remedy', async () => {
  const cases: readonly [line: string, problem: RegExp][] = [
    ['create /a --parents true', /^--parents true: a flag takes no value; .* put -- before true/],
    ['create /a -s=zk:1 -p false', /^-p false: a flag takes no value/],
    ['create /a --parents False', /^--parents False: a flag takes no value/],
    ['ls /a -szk', /^unknown option: -szk; write -s zk for that value$/m],
    ['rm /a -f --force=false', /^the flag force takes no value; give it alone, or omit it/],
    ['rm -rf --recursive=false /a', /^the flag recursive takes no value/],
    ['rm -s --force=false /a /b', /^--server needs a value/],
    ['ls /a -server:2181', /^unknown option: -server:2181/],
    ['cp /a /b --dry-run=yes', /^the flag dry-run takes no value/],
    ['rm /a -r5', /^unknown option: -r5/],
    ['set /a -5', /^unknown option: -5; put -- before it/],
    ['ls -s -- /a', /^--server needs a value/],
    ['ls /a -sl', /^unknown option: -sl/],
    ['get /a --auht=digest:bob:secret', /^unknown option: --auht; did you mean --auth\?/],
    ['get /a --log-dir logs', /^--log-dir needs --from/],
    ['txnlog chop log.1', /^--after <zxid> is missing/],
    ['txnlog chop log.1 --after 0xg', /^--after 0xg: expected a zxid/],
  ];
  for (const [line, message] of cases)
    await assert.rejects(parseOkapi(line.split(' ')), { message }, line);
  const { args } = await parseOkapi('create /a --parents -- true'.split(' '));
  assert.deepEqual([args['data'], args['parents']], ['true', true]);
});

test('groups, attached values and flags with a value mean the same as their long forms', async () => {
  for (const [line, long] of [
    ['ls -lR /a -server zk', 'ls --long --recursive /a --server zk'],
    ['ls /a -szk1:2181', 'ls /a --server zk1:2181'],
    ['ls /a -lszk1:2181', 'ls /a --long --server zk1:2181'],
    ['ls -Rs zk /a', 'ls --recursive --server zk /a'],
    ['rm --force=false /a', 'rm /a'],
    ['rm /a --recursive=false --version 3', 'rm /a --version 3'],
    ['cp /a /b --overwrite=false --skip-existing', 'cp /a /b --skip-existing'],
    ['cp /a /b --overwrite --skip-existing=false', 'cp /a /b --overwrite'],
    ['rm --force=true /a', 'rm --force /a'],
    ['create /a -p=true false', 'create /a --parents -- false'],
    ['create /a -- --parents=false', 'create /a -- --parents=false'],
  ] as const) {
    const { args } = await parseOkapi(line.split(' '));
    assert.deepEqual(args, (await parseOkapi(long.split(' '))).args, line);
  }
});

test('no operand or option of a command hides another argument', async () => {
  for (const entry of entriesOf(COMMAND_TABLE)) {
    const { operands, options } = (await entry.load()).text;
    const names = [...operands, ...options].map(({ name }) => name);
    const all = [...names, ...options.flatMap(({ short = '' }) => [...short]), 'operands'];
    assert.equal(new Set(all).size, all.length, entry.name);
  }
});

test('the declaration gives the arguments their names and types', () => {
  const text = {
    name: 'example',
    description: '',
    operands: { path: { describe: '' }, more: { describe: '', required: false, isRepeated: true } },
    options: {
      depth: { value: 'levels', isCount: true, describe: '' },
      sort: { value: 'key', choices: ['bytes', 'znodes'], describe: '' },
      ...JSON_OPTION,
    },
    examples: [],
  } as const satisfies Declaration;
  const command = defineCommand(text, async (args, context) => {
    // @ts-expect-error: the option is misspelt.
    if (args.jsno) return 1;
    // @ts-expect-error: the value is none of the choices.
    if (args.sort === 'size') return 1;
    // @ts-expect-error: the command does not declare the options that this helper reads.
    await context.openTarget(args);
    // @ts-expect-error: the option can be absent.
    return args.depth + 1;
  });
  // @ts-expect-error: the other option is misspelt.
  defineCommand({ ...text, options: { all: { describe: '', conflicts: 'jsno' } } }, async () => 0);
  const args = parseArguments(['/a', '--depth', '007', '/b'], command);
  const read: [string, readonly string[], number | null, string | null, boolean] = [
    args.path,
    args.more,
    args.depth,
    args.sort,
    args.json,
  ];
  assert.deepEqual(read, ['/a', ['/b'], 7, null, false]);
});
