import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchesProcess } from '../../../../vip/checks/checks.ts';

type Match = Parameters<typeof matchesProcess>[0]['match'];

/** Wanted program and arguments, how they are compared, kernel's name, command line. */
const CASES: readonly (readonly [string, Match, string, string, boolean])[] = [
  ['haproxy', 'name', 'haproxy', '/usr/sbin/haproxy -Ws', true],
  ['/usr/sbin/haproxy', 'name', 'haproxy', '/usr/sbin/haproxy -Ws', true],
  ['/usr/sbin/haproxy', 'name', 'haproxy', '/opt/other/haproxy', false],
  ['/usr/sbin/nginx', 'name', 'nginx', 'nginx: master process', true],
  ['a-very-long-program', 'name', 'a-very-long-pro', 'title', true],
  ['proxy', 'name', 'haproxy', '/usr/sbin/haproxy', false],
  ['app --id 1', 'exact', 'app', 'app --id 1', true],
  ['app --id 1', 'exact', 'app', 'app --id 1 --debug', false],
  ['app --id 1', 'initial', 'app', 'app --id 1 --debug', true],
  ['app --id 1', 'initial', 'app', 'app --id 12', false],
  ['app --id 1', 'partial', 'app', 'app --id 12', true],
  ['app --id 1', 'partial', 'app', 'app --name 12', false],
];

for (const [wanted, match, name, line, expected] of CASES) {
  test(`${wanted} (${match}) ${expected ? 'matches' : 'does not match'} ${line}`, () => {
    const [process = '', ...args] = wanted.split(' ');
    const facts = { name, commandLine: line.split(' ') };
    assert.equal(matchesProcess({ process, args, match }, facts), expected);
  });
}
