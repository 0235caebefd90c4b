import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runCommand } from '../../../../cli/command/run-command.ts';
import { inRepository } from '../../../support/repository.ts';
import { contextOf, KeptOutput, parseOkapi } from '../../../support/tool-run.ts';

const FILE = inRepository('test/vectors/commands-0.1.0.txt');

/** Rows of `name | operands | options`. */
const EARLIER = readFileSync(FILE, 'utf8')
  .split('\n')
  .filter((line) => /^\w/.test(line))
  .map((line) => {
    const [name, operands, options] = line.split('|').map((cell) => cell.match(/\S+/g) ?? []);
    return { name: name!, operands: operands!, options: options! };
  });

/** What earlier versions required, too, although only after parsing. */
const NEEDED: ReadonlyMap<string, string> = new Map([
  ['txnlog chop', '--after=1'],
  ['--against-pid=1', '--against=1'],
]);

test('each command of earlier versions accepts its operands and each of its options', async () => {
  assert.ok(EARLIER.length > 50);
  for (const { name, operands, options } of EARLIER) {
    const fewest = operands.filter((it) => it.startsWith('<'));
    const most = operands.flatMap((it) => (it.includes('...') ? [it, it] : [it]));
    for (const option of [...options, '--']) {
      for (const given of [fewest, most]) {
        const needed = NEEDED.get(name.join(' ')) ?? NEEDED.get(option) ?? option;
        const line = [...name, ...given, ...new Set([needed, option])];
        const { command, args } = await parseOkapi(line);
        assert.deepEqual([command.text.name, args.operands], [name.join(' '), given]);
        const [key = '', value] = option.replace(/^-+/, '').split('=');
        if (option === '-D=1') assert.equal(args.systemProperties.size, 1, line.join(' '));
        else if (key !== '') assert.equal(args.text(key) ?? args.flag(key), value ?? true, option);
      }
    }
  }
});

test('each command and group of earlier versions has its help', async () => {
  for (const topic of new Set(EARLIER.flatMap(({ name }) => [name[0]!, name.join(' ')]))) {
    for (const line of [`help ${topic}`, `${topic} --help`, `${topic} -h`]) {
      const { command, args } = await parseOkapi(line.split(' '));
      const out = new KeptOutput();
      assert.equal(
        await runCommand(command, args, {
          ...contextOf(out),
          style: { width: 80, hasColor: false },
        }),
        0,
        line,
      );
      assert.ok(out.lines[0]!.startsWith(`Usage  okapi ${topic}`), line);
    }
  }
});
