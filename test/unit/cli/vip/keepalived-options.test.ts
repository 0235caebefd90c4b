import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  expandKeepalivedOptions,
  findLostOptions,
  missingOptionLines,
} from '../../../../cli/vip/keepalived-options.ts';
import { parseOkapi } from '../../../support/tool-run.ts';

const CASES: readonly (readonly [given: string, expanded: string])[] = [
  ['-D -S 6', '-D -S 6'],
  ['-lnDS6', '-l -n -D -S 6'],
  ['-f/etc/ka.conf -i ka1', '-f /etc/ka.conf -i ka1'],
  ['--dont-fork --log-console --log-detail', '-n -l -D'],
  ['--log-facility=6 --use-file ka.conf', '-S 6 -f ka.conf'],
  ['-tf ka.conf --dont-f --all -xAtcp:a:705', '-t -f ka.conf -n --all -x -A tcp:a:705'],
  ['--ensemble zk1:2181 --help', '--ensemble zk1:2181 --help'],
];

for (const [given, expanded] of CASES) {
  test(`expandKeepalivedOptions reads ${given}`, () => {
    assert.equal(expandKeepalivedOptions(given.split(' ')).join(' '), expanded);
  });
}

test('okapi vip accepts the options of service files and containers', async () => {
  for (const options of ['-D -S 6', '-nlD -f ka.conf -d -P', '--dont-fork --log-console']) {
    const { command } = await parseOkapi(['vip', ...options.split(' ')]);
    assert.equal(command.text.name, 'vip');
  }
});

test('an option for something that the agent lacks is accepted, and named', async () => {
  for (const options of ['-XDx -r/a', '--snmp --all --vrrp_pid /a']) {
    const { args } = await parseOkapi(['vip', ...options.split(' ')]);
    assert.deepEqual(missingOptionLines(args), [
      'keepalived’s option --snmp (-x) has no effect: there is no SNMP agent; use @okapi metrics',
      'keepalived’s option --vrrp_pid (-r) has no effect: it runs as a single process; use the pid file of -p',
    ]);
  }
});

test('an option that cannot be ignored is refused with its cause', () => {
  for (const [option, message] of [
    ['-nsblue', /--namespace \(-s\) is not supported: .*ip netns exec/],
    ['--dont-release-vrrp', /under the lease/],
    ['--signum=DATA', /USR1 for DATA/],
    ['-g/var/log/ka', /no log file/],
    ['--config-test=out', /takes no file/],
    ['-t/tmp/out', /takes no file/],
  ] as const) {
    assert.throws(() => expandKeepalivedOptions([option]), { message });
  }
});

test('findLostOptions names what a customized unit gives only to keepalived', () => {
  const lost = (keepalived: string, agent: string): readonly string[] =>
    findLostOptions({ keepalived: keepalived.split(' '), agent: agent.split(' ') });
  assert.deepEqual(lost('-nD --use-file=/a -ika1 --vrrp', 'vip'), ['-f /a', '-i ka1', '-P']);
  assert.deepEqual(lost('-f /a -i ka1 -C', 'vip -f /b --config-id ka1 --check'), []);
  assert.deepEqual(lost('-f /etc/keepalived/keepalived.conf -s blue', 'vip'), ['-s blue']);
});
