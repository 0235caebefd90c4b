import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entriesOf } from '../../../../cli/command/command.ts';
import { refusalOn } from '../../../../cli/command/system-need.ts';
import { COMMAND_TABLE } from '../../../../cli/command-table.ts';
import { parseOkapi } from '../../../support/tool-run.ts';

const ENTRIES = entriesOf(COMMAND_TABLE);

function refusedOn(platform: string): ReadonlySet<string> {
  const args = { operands: [], systemProperties: new Map() };
  const refused = ENTRIES.filter(({ needs }) => needs && refusalOn(platform, needs, args));
  return new Set(refused.map(({ name }) => name));
}

test('macOS refuses the commands for Linux, and Windows also those for POSIX', () => {
  const linux = [
    'service install',
    'service uninstall',
    'service check',
    'vip',
    'vip install',
    'vip clean',
  ];
  const posix = ['start', 'stop', 'restart', 'lock', 'container-start'];
  assert.deepEqual(refusedOn('linux'), new Set());
  assert.deepEqual(refusedOn('darwin'), new Set(linux));
  assert.deepEqual(refusedOn('win32'), new Set([...linux, ...posix]));
});

test('flags that only check or print are available on every system', async () => {
  for (const line of ['vip -t', 'vip install --print', 'service install --print']) {
    const { command, args } = await parseOkapi(line.split(' '));
    const { needs } = ENTRIES.find(({ name }) => name === command.text.name)!;
    assert.equal(refusalOn('win32', needs!, args), null, line);
  }
});
