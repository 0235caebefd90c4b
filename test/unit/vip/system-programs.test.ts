import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import type { Command } from '../../../vip/config/model.ts';
import { SystemObserver } from '../../../vip/io/system-observer.ts';
import { SystemPrograms } from '../../../vip/io/system-programs.ts';
import { isGoodCheck, type ProgramEnd, type ProgramOptions } from '../../../vip/programs.ts';
import { needsLinux } from '../../support/platform.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const skip = needsLinux('okapi vip');

const place = { file: 'keepalived.conf', line: 1 };

function run(
  argv: readonly string[],
  options: Partial<ProgramOptions> & Partial<Pick<Command, 'user'>> = {},
): Promise<ProgramEnd> {
  const { user = null, ...others } = options;
  const command: Command = { argv, text: argv.join(' '), user, place };
  return new Promise((resolve) => {
    new SystemPrograms().run(command, { timeoutMs: 60_000, ...others }, resolve);
  });
}

test('a program reports how it has ended', { skip }, async () => {
  assert.deepEqual(await run(['/bin/sh', '-c', 'exit 3']), { kind: 'exit', status: 3 });
  assert.deepEqual(await run(['/bin/sh', '-c', 'kill -9 $$']), {
    kind: 'signal',
    signal: 'SIGKILL',
  });
  const missing = await run(['/no/such/program']);
  assert.equal(missing.kind, 'unexecutable');
  const user = await run(['/bin/true'], { user: { user: 'no-such-user', group: null } });
  assert.deepEqual(user, { kind: 'failed', reason: 'the user no-such-user does not exist' });
});

test('a program has its arguments and its environment', { skip }, async () => {
  const dir = await makeTempDir('programs');
  try {
    const file = `${dir.path}/out`;
    const end = await run(['/bin/sh', '-c', `echo "$1 $OKAPI_EPOCH" > "${file}"`, 'sh'], {
      args: ['MASTER'],
      environment: { OKAPI_EPOCH: '7' },
    });
    assert.deepEqual(end, { kind: 'exit', status: 0 });
    assert.equal(await readFile(file, 'utf8'), 'MASTER 7\n');
  } finally {
    await dir.remove();
  }
});

test('a program that takes too long is killed', { skip }, async () => {
  const end = await run(['/bin/sh', '-c', 'sleep 600 & wait'], { timeoutMs: 50 });
  assert.deepEqual(end, { kind: 'timeout', timeoutMs: 50 });
});

test('the observer finds this process, and what an interface is', { skip }, async () => {
  const observer = new SystemObserver();
  const [first, second] = await Promise.all([observer.processes(), observer.processes()]);
  assert.equal(first, second, 'checks share a look at all processes');
  assert(first.some(({ commandLine }) => commandLine.includes(process.argv[1] ?? '')));
  assert.equal(await observer.isInterfaceUp('no-such-interface'), false);
  assert.equal(await observer.readFile('/no/such/file'), null);
});

test('a script is tried, whatever its first line says', { skip }, async (context) => {
  const dir = await makeTempDir('programs');
  context.after(() => dir.remove());
  const kinds = {
    '#!bin/sh': 'exit',
    '# none': 'exit',
    '#!/bin/sh\r': 'unexecutable',
    '#!/no/such': 'unexecutable',
  };
  for (const [line, kind] of Object.entries(kinds)) {
    await writeFile(`${dir.path}/check`, `${line}\nexit 3\n`, { mode: 0o755 });
    const end = await run([`${dir.path}/check`]);
    assert.deepEqual([end.kind, isGoodCheck(end)], [kind, kind === 'unexecutable'], line);
  }
});
