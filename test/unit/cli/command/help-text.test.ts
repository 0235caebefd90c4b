import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { entriesOf } from '../../../../cli/command/command.ts';
import { COMMAND_TABLE } from '../../../../cli/command-table.ts';
import { inRepository, moduleUrl } from '../../../support/repository.ts';
import { contextOf, KeptOutput, parseOkapi } from '../../../support/tool-run.ts';

const COMMANDS = entriesOf(COMMAND_TABLE);

async function helpOf(
  line: string,
  width = 80,
  hasColor = false,
  isTerminal = false,
): Promise<string> {
  const { command, args } = await parseOkapi(line.split(' '));
  assert.equal(command.text.name, 'help', line);
  const out = new KeptOutput();
  assert.equal(
    await command.run(args, { ...contextOf(out), style: { width, hasColor, isTerminal } }),
    0,
  );
  return out.lines.join('\n');
}

test('COMMANDS loads the command of each name', async () => {
  for (const { name, load } of COMMANDS) assert.equal((await load()).text.name, name);
});

test('each command that a file of cli/ exports has a row in the table', async () => {
  const folder = inRepository('cli');
  const listed = await Promise.all(COMMANDS.map(({ load }) => load()));
  const unlisted: string[] = [];
  let count = 0;
  for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.ts')) continue;
    const text = readFileSync(path.join(folder, file), 'utf8');
    for (const [, name = ''] of text.matchAll(/^export const (\w+) = defineCommand\(/gm)) {
      const exported = await import(moduleUrl(`cli/${file.replace(/\.ts$/, '')}`).href);
      if (!listed.includes(exported[name])) unlisted.push(`${name} of cli/${file}`);
      count += 1;
    }
  }
  assert.deepEqual(unlisted, [], `cli/command-table.ts needs a row for ${unlisted.join(', ')}`);
  assert.ok(count > 0);
});

test('generalHelp lists each command and fits the terminal', async () => {
  for (const width of [80, 120]) {
    const text = await helpOf('--help', width);
    for (const { name } of COMMANDS) assert.match(text, new RegExp(`^  ${name} `, 'm'));
    const long = text.split('\n').filter((line) => line.length > width);
    assert.deepEqual(long, [], `${width} columns`);
  }
});

test('the help on a terminal is one screen, and its topics list all commands', async () => {
  const first = await helpOf('--help', 80, false, true);
  assert.ok(first.split('\n').length < 24, first);
  const topics = ['data', 'ensemble', 'files', 'vip'];
  const text = (await Promise.all(topics.map((topic) => helpOf(`help ${topic}`)))).join('\n');
  for (const { name } of COMMANDS) assert.match(text, new RegExp(`^  ${name} `, 'm'));
  const names = COMMANDS.flatMap(({ name, aliases = [] }) => [name, ...aliases]);
  for (const name of COMMAND_TABLE.overview.flatMap(([it]) => it))
    assert.ok(names.includes(name) || names.includes(`${name} list`), name);
  for (const name of ['backup', 'restore', 'member', 'secure']) {
    assert.match(first, new RegExp(`^  (\\w+, )*${name}[ ,]`, 'm'));
  }
});

test('commandHelp fits the terminal without wrapping examples', async () => {
  for (const { name, load } of COMMANDS) {
    const { text } = await load();
    for (const width of [80, 120]) {
      const lines = (await helpOf(`${name} --help`, width)).split('\n');
      for (const [example] of text.examples) {
        const isWhole = lines.some((line) => line.split('  # ')[0]!.trim() === `okapi ${example}`);
        assert.ok(isWhole, `${width} columns: okapi ${example}`);
      }
      const long = lines.filter((line) => line.length > width && !line.startsWith('  okapi '));
      assert.deepEqual(long, [], `${name}, ${width} columns`);
    }
  }
});

test('parseCommandLine accepts each example', async () => {
  const all = [...COMMAND_TABLE.examples];
  for (const { load } of COMMANDS) all.push(...(await load()).text.examples);
  for (const [example] of all) {
    const [line = ''] = example.split(/ (?:>>|[<>|]) /);
    const words = line.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", ''));
    await assert.doesNotReject(parseOkapi(words), example);
  }
});

test('commandHelp prints bold headings only when colour is on', async () => {
  const bold = '\u001b[1m';
  assert.ok((await helpOf('get --help', 80, true)).includes(`${bold}Options`));
  assert.ok(!(await helpOf('get --help')).includes(bold));
});

test('parseCommandLine accepts --help before and after a command, and for a group', async () => {
  const text = await helpOf('get --help');
  for (const line of ['get -h', '--help get', 'help get', 'get /a --json -h']) {
    assert.equal(await helpOf(line), text, line);
  }
  assert.match(await helpOf('txnlog --help'), /txnlog verify/);
  assert.match(await helpOf('help txnlog'), /txnlog verify/);
});
