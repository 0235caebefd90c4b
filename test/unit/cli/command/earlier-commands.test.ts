import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runCommand } from '../../../../cli/command/run-command.ts';
import { LAST_RELEASE } from '../../../support/last-release.ts';
import { inRepository } from '../../../support/repository.ts';
import { contextOf, KeptOutput, parseOkapi } from '../../../support/tool-run.ts';
import { parseFacts } from '../../../support/vectors/public-interface.ts';

const FILE = inRepository(`test/support/vectors/okapi/${LAST_RELEASE.version}/interface.txt`);

/** The recorded words of each command; `optionWords` in public-interface.ts has their forms. */
const COMMANDS = [...parseFacts(readFileSync(FILE, 'utf8'))]
  .filter(([subject]) => subject.startsWith('command '))
  .map(([subject, words]) => ({ name: subject.split(' ').slice(1), words }));

/** These commands leave all that follows their operands to another program. */
const OPTIONS_FIRST = new Set(['shell', 'lock', 'elect']);

/** Returns the arguments that use a recorded form of an option, and the option that it needs. */
function argumentsOf(form: string, words: readonly string[]): string[] {
  const needed = /,with:([\w-]+)/.exec(form)?.[1];
  const own = form.replace(/,with.*/, '').replace(/<\w+>/, '1');
  return [own, ...(needed === undefined ? [] : firstFormOf(`--${needed}`, words))];
}

function firstFormOf(option: string, words: readonly string[]): string[] {
  return argumentsOf(words.find((it) => it.split(/[=,]/)[0] === option)!, words);
}

test('each command of the last release accepts its operands and each of its options', async () => {
  assert.ok(COMMANDS.length > 50);
  for (const { name, words } of COMMANDS) {
    const counts = words.flatMap((it) => /^operands:(\d)/.exec(it)?.[1] ?? []).map(Number);
    const required = words.flatMap((it) => /^requires:(-.*)/.exec(it)?.[1] ?? []);
    const forms = words.filter((it) => /^-(?!\w:)/.test(it) && !it.includes('…'));
    for (const form of [...forms, '--']) {
      const own = argumentsOf(form, words);
      const options = new Set([...required.flatMap((it) => firstFormOf(it, words)), ...own]);
      for (const count of new Set([counts[0]!, counts.at(-1)!])) {
        const given = Array.from({ length: count }, (_, index) => `operand${index}`);
        const line = OPTIONS_FIRST.has(name[0]!)
          ? [...name, ...options, ...given]
          : [...name, ...given, ...options];
        const { command, args } = await parseOkapi(line);
        assert.deepEqual([command.text.name, args.operands], [name.join(' '), given]);
        const [key = '', value] = own[0]!.replace(/^-+/, '').split('=');
        if (own[0] === '-D=1') assert.equal(args.systemProperties.size, 1, line.join(' '));
        else if (key !== '') {
          const option = command.text.options.find((it) => it.name === key)!;
          const parsed = option.isCount ? Number(value) : (option.parse?.(value!, '') ?? value);
          assert.deepEqual(args[key], parsed ?? (option.isValueOptional ? '' : true), form);
        }
      }
    }
  }
});

test('each command and group of the last release has its help', async () => {
  for (const topic of new Set(COMMANDS.flatMap(({ name }) => [name[0]!, name.join(' ')]))) {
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
