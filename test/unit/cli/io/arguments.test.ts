import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command, ConfigSource } from '../../../../cli/command.ts';
import { parseArguments } from '../../../../cli/io/arguments.ts';

function server(source: ConfigSource, properties: Record<string, string> = {}): Command {
  return { kind: 'server', source, systemProperties: new Map(Object.entries(properties)) };
}

function fromArguments(
  clientPort: number,
  dataDir: string,
  tickTimeMs: number | null = null,
  maxClientCnxns: number | null = null,
): Command {
  const given = { clientPort, dataDir, tickTimeMs, maxClientCnxns };
  return server({ kind: 'arguments', arguments: given });
}

test('parseArguments reads each command line', async () => {
  const cases: readonly [line: string, command: Command][] = [
    ['server', server({ kind: 'quickStart' })],
    ['server zoo.cfg', server({ kind: 'file', path: 'zoo.cfg' })],
    ['server -- zoo.cfg', server({ kind: 'file', path: 'zoo.cfg' })],
    ['server ./2181', server({ kind: 'file', path: './2181' })],
    ['server 2182 /var/lib/okapi', fromArguments(2182, '/var/lib/okapi')],
    ['server 2182 5', fromArguments(2182, '5')],
    ['server --log json', { ...server({ kind: 'quickStart' }), logFormat: 'json' } as Command],
    ['server 2182 data 2000', fromArguments(2182, 'data', 2000)],
    ['server 2182 data 2000 50', fromArguments(2182, 'data', 2000, 50)],
    ['version', { kind: 'version' }],
    ['container-start', { kind: 'container', action: 'start', configFile: null }],
    ['container-start --live', { kind: 'container', action: 'live', configFile: null }],
    ['--version', { kind: 'version' }],
    ['status --version', { kind: 'version' }],
    ['status 2182', { kind: 'status', host: 'localhost', port: 2182 }],
    ['status :2182', { kind: 'status', host: 'localhost', port: 2182 }],
    ['status zk2', { kind: 'status', host: 'zk2', port: 2181 }],
    ['status zk2:2182', { kind: 'status', host: 'zk2', port: 2182 }],
    ['status [::1]', { kind: 'status', host: '::1', port: 2181 }],
    ['status [::1]:2182', { kind: 'status', host: '::1', port: 2182 }],
  ];
  for (const [line, command] of cases) {
    assert.deepEqual(await parseArguments(line.split(' ')), command, line);
  }
});

test('parseArguments accepts -D anywhere, and the last value of a key', async () => {
  const file: ConfigSource = { kind: 'file', path: 'zoo.cfg' };
  const cases: readonly [args: readonly string[], properties: Record<string, string>][] = [
    [['server', '-Dzookeeper.snapCount=5', 'zoo.cfg'], { 'zookeeper.snapCount': '5' }],
    [['-Da=1', 'server', 'zoo.cfg', '-Db.c=2'], { a: '1', 'b.c': '2' }],
    [['server', 'zoo.cfg', '-Da=1', '-Da=2'], { a: '2' }],
    [['server', 'zoo.cfg', '-Da=b=c'], { a: 'b=c' }],
    [['server', 'zoo.cfg', '-Da= b\nc'], { a: ' b\nc' }],
    [['server', 'zoo.cfg', '-Da'], { a: '' }],
    [['server', '-D', 'a=1', 'zoo.cfg'], { a: '1' }],
  ];
  for (const [args, properties] of cases) {
    assert.deepEqual(await parseArguments(args), server(file, properties), args.join(' '));
  }
});

test('parseArguments returns the reason and the matching help when a command line is invalid', async () => {
  const general = 'okapi --help lists the commands.';
  const helpOf = (command: string) => `okapi ${command} --help describes the command.`;
  const cases: readonly [line: string, reason: string, help: string][] = [
    ['', 'No command given. okapi server starts a server.', general],
    ['start a b', 'too many arguments: b', helpOf('start')],
    ['xyzzy', 'unknown command: xyzzy', general],
    ['serer', 'unknown command: serer; did you mean okapi server?', general],
    ['--json', '--json needs a command', general],
    [
      'txnlog',
      'okapi txnlog needs a command; choose one of okapi txnlog dump, okapi txnlog verify, okapi txnlog chop',
      helpOf('txnlog'),
    ],
    [
      'txnlog cut',
      'unknown command: txnlog cut; choose one of okapi txnlog dump, okapi txnlog verify, okapi txnlog chop',
      helpOf('txnlog'),
    ],
    [
      'server 2181',
      'the data directory for port 2181 is missing: okapi server 2181 <dataDir>',
      general,
    ],
    [
      'server zoo.cfg data',
      'port zoo.cfg is not a number: okapi server <port> <dataDir> [tickTime [maxClientCnxns]]',
      general,
    ],
    [
      'server 1 data x',
      'tickTime x is not a number: okapi server <port> <dataDir> [tickTime [maxClientCnxns]]',
      general,
    ],
    ['server 1 data 2 3 4', 'too many arguments: 4; the fourth one is the last', general],
    ['server --port 2181', 'unknown option: --port', helpOf('server')],
    ['vip lint -D ka1.conf', 'unknown option: -D', helpOf('vip lint')],
    ['server -Xmx1g zoo.cfg', '-Xmx1g is an option of the JVM; remove it', general],
    [
      'status ::1',
      '::1 is not host:port; write an IPv6 address in brackets, as in [::1]:2181',
      general,
    ],
    [
      'status a:99999',
      'a:99999 is not host:port; write an IPv6 address in brackets, as in [::1]:2181',
      general,
    ],
    ['status a b', 'too many arguments: b; to ask several servers, write a,b', general],
    [
      'status a,,b',
      ' is not host:port; write an IPv6 address in brackets, as in [::1]:2181',
      general,
    ],
    ['status --watch 0', '--watch 0: expected seconds, as in --watch 5', helpOf('status')],
    [
      'backup zoo.cfg --keepdays 3',
      'unknown option: --keepdays; did you mean --keep-days?',
      helpOf('backup'),
    ],
    ['backup zoo.cfg --keep', '--keep needs a value: --keep <count>', helpOf('backup')],
    ['backup a b --keep 1 --keep 2', '--keep is given twice', helpOf('backup')],
    [
      'get',
      'okapi get <path>: <path> is missing: path of the znode, as in /app/config',
      helpOf('get'),
    ],
    ['get /a /b', 'too many arguments: /b', helpOf('get')],
  ];
  for (const [line, reason, help] of cases) {
    const args = line === '' ? [] : line.split(' ');
    const expected = { kind: 'invalid', message: `${reason}\n\n${help}` };
    assert.deepEqual(await parseArguments(args), expected, line);
  }
});

test('parseArguments reads the servers and options of okapi status', async () => {
  const a = { host: 'a', port: 2181 };
  const once = { systemProperties: new Map(), showsAll: false, isJson: false, watchMs: null };
  const cases: readonly [line: string, command: Partial<Command>][] = [
    [
      'status a,b:2182,[::1]',
      { servers: [a, { host: 'b', port: 2182 }, { host: '::1', port: 2181 }] },
    ],
    ['status a,b:1/chroot', { servers: [a, { host: 'b', port: 1 }] }],
    ['status --json', { servers: null, isJson: true }],
    ['status', { servers: null }],
    ['status a --all', { servers: [a], showsAll: true }],
    ['status --watch', { servers: null, watchMs: 2000 }],
    ['status --watch 0.5 a', { servers: [a], watchMs: 500 }],
    ['status --watch a', { servers: [a], watchMs: 2000 }],
    ['status --watch=5 a', { servers: [a], watchMs: 5000 }],
    ...[
      'zoo.cfg',
      './zk1',
      '/etc/zk1',
      'zoo.cfg.dynamic.100000000',
      'zoo_replicated1.cfg.dynamic',
    ].map((file): [string, Partial<Command>] => [
      `status ${file}`,
      { servers: file } as Partial<Command>,
    ]),
  ] as [string, Partial<Command>][];
  for (const [line, command] of cases) {
    const expected = { kind: 'members', ...once, ...command };
    assert.deepEqual(await parseArguments(line.split(' ')), expected, line);
  }
});

test('parseArguments separates operands and options of a command', async () => {
  const cases: readonly [args: readonly string[], words: readonly string[], json: boolean][] = [
    [['set', '/a', 'b'], ['/a', 'b'], false],
    [['set', '/a', '--json', 'b'], ['/a', 'b'], true],
    [['--json', 'set', '/a', 'b'], ['/a', 'b'], true],
    [['set', '/a', '--', '--json'], ['/a', '--json'], false],
    [['set', '/a', 'b', '--version', '-1'], ['/a', 'b'], false],
    [['set', '/a', '-'], ['/a', '-'], false],
    [['set', '/a', '007'], ['/a', '007'], false],
    [['set', '/a', '1e3', '--json'], ['/a', '1e3'], true],
  ];
  for (const [args, words, json] of cases) {
    const command = await parseArguments(args);
    assert.equal(command.kind, 'client', args.join(' '));
    if (command.kind !== 'client') continue;
    assert.deepEqual([command.args.word(0), command.args.word(1)], words);
    assert.equal(command.args.flag('json'), json, args.join(' '));
  }
});
