import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvocationError } from '../../../../cli/command/exit.ts';
import { parseArguments } from '../../../../cli/command/io/yargs-parser.ts';
import { EMPTY_ROSTER, setUp } from '../../../../cli/secure/changes.ts';
import { secureAddress, serverLine } from '../../../../cli/secure/config-texts.ts';
import { secure } from '../../../../cli/secure/io/run-secure.ts';
import { parseServerLine } from '../../../../election/membership/server-line.ts';
import { Random } from '../../../support/random.ts';

function membersOf(line: string, options: Readonly<Record<string, string>> = {}) {
  const given = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  const args = parseArguments([...given, '--', ...line.split(' ')], secure);
  return setUp(EMPTY_ROSTER, args).roster.members;
}

test('hosts are read as people write them', () => {
  const table: Readonly<Record<string, readonly string[]>> = {
    'ZK1.example.com.,10.0.0.2:2182': [
      '1 zk1.example.com:2281 zk1.example.com:2888:3888',
      '2 10.0.0.2:2182 10.0.0.2:2888:3888',
    ],
    'FD00:0::1 [fd00::2]:5': [
      '1 [fd00::1]:2281 [fd00::1]:2888:3888',
      '2 [fd00::2]:5 [fd00::2]:2888:3888',
    ],
    'localhost 127.0.0.1': [
      '1 localhost:2281 localhost:2888:3888',
      '2 127.0.0.1:2282 127.0.0.1:2889:3889',
    ],
    'server.7=a:1:2:observer;3 bücher:4:5': [
      '7 a:3 a:1:2:observer',
      '8 xn--bcher-kva:2281 xn--bcher-kva:4:5',
    ],
  };
  for (const [line, expected] of Object.entries(table)) {
    const found = membersOf(line).map((it) => `${it.id} ${secureAddress(it)} ${serverLine(it)}`);
    assert.deepEqual(found, expected);
  }
});

test('a mistake on the command line is explained', () => {
  const table: readonly (readonly [string, RegExp, Record<string, string>?])[] = [
    ['../a', /no host name or address/],
    ['10.0.0.256', /no host name or address/],
    ['3', /no host name or address/],
    ['https://a', /not a host with or without ports/],
    ['0.0.0.0', /by which others reach/],
    ['a:70000', /not between 1 and 65535/],
    ['a:1 a:1', /port 1 is used twice on a/],
    ['a:2181', /port 2181 is used twice/, { 'plain-port': '2181' }],
    ['a localhost', /cannot reach a loopback address/],
    ['a server.1=b', /id 1 is taken/],
    [',', /needs a voter/],
    ['add-user a', /write okapi secure add-client/],
    ['add a', /write okapi secure add-member/],
    ['a', /cannot name a client/, { client: 'x+CN=admin' }],
    ['a', /cannot name a client/, { client: 'server-1' }],
    ['a', /differs only in case/, { client: 'Admin' }],
    ['a', /absolute path/, { path: 'etc' }],
    ['a', /expected 1 to/, { days: '0' }],
    ['a', /expected a name or an address/, { name: '*.*' }],
  ];
  for (const [line, expected, options] of table) {
    assert.throws(() => membersOf(line, options), expected);
  }
});

test('any operand gives a valid server line or an error for the user', () => {
  const random = new Random(1);
  const parts = ['a', 'é', '.', ':', '::', '[', ']', '1', '2888', ';', '-', '\n', '|', 'server.2='];
  let validCount = 0;
  for (let round = 0; round < 3000; round++) {
    const operand = Array.from({ length: 1 + (round % 7) }, () => random.pick(parts)).join('');
    try {
      const member = membersOf(operand)[0]!;
      const line = parseServerLine(member.id, serverLine(member));
      assert.equal(typeof line === 'string' ? line : line.addresses[0]?.host, member.host);
      validCount++;
    } catch (error) {
      assert(error instanceof InvocationError, `${JSON.stringify(operand)}: ${error}`);
    }
  }
  assert(validCount > 100);
});
