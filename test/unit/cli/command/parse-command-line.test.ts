import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Arguments } from '../../../../cli/command/command.ts';
import { parseCommandLine } from '../../../../cli/command/io/parse-command-line.ts';
import { runCommand } from '../../../../cli/command/run-command.ts';
import { COMMAND_TABLE } from '../../../../cli/command-table.ts';
import { statusOptions } from '../../../../cli/ensemble/status/status-arguments.ts';
import type { statusText } from '../../../../cli/ensemble/status/status-text.ts';
import {
  containerAction,
  type containerStartText,
} from '../../../../cli/run/container/container-start.ts';
import type { ConfigSource } from '../../../../cli/run/server/server-arguments.ts';
import { serverOptions } from '../../../../cli/run/server/server-arguments.ts';
import type { serverText } from '../../../../cli/run/server/server-text.ts';
import { contextOf, KeptOutput, parseOkapi } from '../../../support/tool-run.ts';

/** Returns what a command makes of its line, or its name and arguments. */
async function meaningOf(line: readonly string[]): Promise<object> {
  const { command, args } = await parseOkapi(line);
  const { name } = command.text;
  if (name === 'server') return serverOptions(args as Arguments<typeof serverText>);
  if (name === 'status') return statusOptions(args as Arguments<typeof statusText>);
  if (name !== 'container-start') return { name };
  return { action: containerAction(args as Arguments<typeof containerStartText>) };
}

/** Runs a line in this process. */
async function run(line: string): Promise<[exitCode: number, printed: string]> {
  const { command, args } = await parseCommandLine(line.match(/\S+/g) ?? [], COMMAND_TABLE);
  const out = new KeptOutput();
  const exitCode = await runCommand(command, args, contextOf(out));
  return [exitCode, [...out.lines, ...out.errors].join('\n')];
}

function server(source: ConfigSource, properties: Record<string, string> = {}): object {
  return { source, systemProperties: new Map(Object.entries(properties)) };
}

const ONCE = { systemProperties: new Map(), showsAll: false, isJson: false, watchMs: null };

function fromArguments(
  clientPort: number,
  dataDir: string,
  tickTimeMs: number | null = null,
  maxClientCnxns: number | null = null,
): object {
  const given = { clientPort, dataDir, tickTimeMs, maxClientCnxns };
  return server({ kind: 'arguments', arguments: given });
}

test('parseCommandLine reads each command line', async () => {
  const cases: readonly [line: string, meaning: object][] = [
    ['server', server({ kind: 'quickStart' })],
    ['server zoo.cfg', server({ kind: 'file', path: 'zoo.cfg' })],
    ['server -- zoo.cfg', server({ kind: 'file', path: 'zoo.cfg' })],
    ['server ./2181', server({ kind: 'file', path: './2181' })],
    ['server 2182 /var/lib/okapi', fromArguments(2182, '/var/lib/okapi')],
    ['server 2182 5', fromArguments(2182, '5')],
    ['server --log json', { ...server({ kind: 'quickStart' }), logFormat: 'json' }],
    ['server 2182 data 2000', fromArguments(2182, 'data', 2000)],
    ['server 2182 data 2000 50', fromArguments(2182, 'data', 2000, 50)],
    ['version', { name: 'version' }],
    ['container-start', { action: 'start' }],
    ['container-start --live', { action: 'live' }],
    ['--version', { name: 'version' }],
    ['status --version', { name: 'version' }],
    ['status 2182', { ...ONCE, servers: [{ host: 'localhost', port: 2182 }] }],
    ['status :2182', { ...ONCE, servers: [{ host: 'localhost', port: 2182 }] }],
    ['status zk2', { ...ONCE, servers: [{ host: 'zk2', port: 2181 }] }],
    ['status zk2:2182', { ...ONCE, servers: [{ host: 'zk2', port: 2182 }] }],
    ['status [::1]', { ...ONCE, servers: [{ host: '::1', port: 2181 }] }],
    ['status [::1]:2182', { ...ONCE, servers: [{ host: '::1', port: 2182 }] }],
  ];
  for (const [line, meaning] of cases) {
    assert.deepEqual(await meaningOf(line.split(' ')), meaning, line);
  }
});

test('parseCommandLine accepts -D anywhere, and the last value of a key', async () => {
  const file: ConfigSource = { kind: 'file', path: 'zoo.cfg' };
  const cases: readonly [args: readonly string[], properties: Record<string, string>][] = [
    [['server', '-Dzookeeper.snapCount=5', 'zoo.cfg'], { 'zookeeper.snapCount': '5' }],
    [['-Da=1', 'server', 'zoo.cfg', '-Db.c=2'], { a: '1', 'b.c': '2' }],
    [['server', 'zoo.cfg', '-Da=1', '-Da=2'], { a: '2' }],
    [['server', 'zoo.cfg', '-Da=b=c'], { a: 'b=c' }],
    [['server', 'zoo.cfg', '-Da= b\nc'], { a: ' b\nc' }],
    [['server', 'zoo.cfg', '-Da'], { a: '' }],
    [['server', '-D', 'a=1', 'zoo.cfg'], { a: '1' }],
    [['server', '--', '-Da=1', 'zoo.cfg'], { a: '1' }],
  ];
  for (const [args, properties] of cases) {
    assert.deepEqual(await meaningOf(args), server(file, properties), args.join(' '));
  }
});

test('parseCommandLine returns the reason and the matching help when a command line is invalid', async () => {
  const general = 'okapi --help lists the commands.';
  const helpOf = (command: string) => `okapi ${command} --help describes the command.`;
  const cases: readonly [line: string, reason: string, help: string | null][] = [
    ['', 'No command given. okapi server starts a server.', general],
    ['start a b', 'too many arguments: b', helpOf('start')],
    ['xyzzy', 'unknown command: xyzzy', general],
    ['serer', 'unknown command: serer; did you mean okapi server?', general],
    ['getAcl /a', 'unknown command: getAcl; did you mean okapi acl?', general],
    ['deleteall /a', 'unknown command: deleteall; did you mean okapi rm -r?', general],
    ['--json', '--json needs a command', general],
    [
      'txnlog',
      'okapi txnlog needs a command; choose one of okapi txnlog dump, okapi txnlog verify, okapi txnlog chop',
      helpOf('txnlog'),
    ],
    [
      'txnlog xyzzy',
      'unknown command: txnlog xyzzy; choose one of okapi txnlog dump, okapi txnlog verify, okapi txnlog chop',
      helpOf('txnlog'),
    ],
    [
      'server 2181',
      'the data directory for port 2181 is missing: okapi server 2181 <dataDir>',
      null,
    ],
    [
      'server zoo.cfg data',
      'port zoo.cfg is not a number: okapi server <port> <dataDir> [tickTime [maxClientCnxns]]',
      null,
    ],
    [
      'server 1 data x',
      'tickTime x is not a number: okapi server <port> <dataDir> [tickTime [maxClientCnxns]]',
      null,
    ],
    ['server 1 data 2 3 4', 'too many arguments: 4; the fourth one is the last', null],
    ['server --listen 2181', 'unknown option: --listen', helpOf('server')],
    ['vip lint -D ka1.conf', 'unknown option: -D', helpOf('vip lint')],
    ['server -Xmx1g zoo.cfg', '-Xmx1g is an option of the JVM; remove it', helpOf('server')],
    [
      'status ::1',
      '::1 is not host:port; write an IPv6 address in brackets, as in [::1]:2181',
      null,
    ],
    [
      'status a:99999',
      'a:99999 is not host:port; write an IPv6 address in brackets, as in [::1]:2181',
      null,
    ],
    ['status a b', 'too many arguments: b; to ask several servers, write a,b', null],
    ['status a,,b', ' is not host:port; write an IPv6 address in brackets, as in [::1]:2181', null],
    ['status --watch 0', '--watch 0: expected seconds, as in --watch 5', null],
    [
      'backup zoo.cfg --keepdays 3',
      'unknown option: --keepdays; did you mean --keep-days?',
      helpOf('backup'),
    ],
    ['backup zoo.cfg --keep', '--keep needs a value: --keep <count>', helpOf('backup')],
    ['backup a b --keep 1 --keep 2', '--keep is given twice', helpOf('backup')],
    ['get', 'okapi get <path>: <path> is missing: znode path, such as /app/config', helpOf('get')],
    [
      'txnlog dumb',
      'unknown command: txnlog dumb; did you mean okapi txnlog dump?',
      helpOf('txnlog'),
    ],
    [
      'set /a b --version -1',
      '--version -1: expected a whole number, as in --version 10',
      helpOf('set'),
    ],
    [
      'server --log xml',
      'a value is not accepted:\n  --log "xml"; write one of "json", "text"',
      helpOf('server'),
    ],
    [
      'delete /a --recursive --version 1',
      '--recursive and --version exclude each other; omit one of them',
      helpOf('delete'),
    ],
    [
      'set /a --',
      'okapi set <path> <data>: <data> is missing: the new data; - reads standard input',
      helpOf('set'),
    ],
    ['get --sever /a', 'unknown option: --sever; did you mean --server?', helpOf('get')],
    ['stop --get-yargs-completions', 'unknown option: --get-yargs-completions', helpOf('stop')],
    [
      'create -s /a x',
      '-s /a: -s names the servers, unlike in zkCli; --sequential appends a number',
      helpOf('create'),
    ],
    [
      'get -s /a',
      '-s /a: -s names the servers, unlike in zkCli; okapi stat prints the Stat',
      helpOf('get'),
    ],
    [
      'lock -s /a true',
      '-s /a: -s names the servers, unlike in flock; --shared shares the lock',
      helpOf('lock'),
    ],
    ['get /a /b', 'too many arguments: /b', helpOf('get')],
  ];
  for (const [line, reason, help] of cases) {
    const expected =
      help === null ? `okapi ${line.split(' ')[0]}: ${reason}` : `${reason}\n\n${help}`;
    assert.deepEqual(await run(line), [2, expected], line);
  }
});

test('parseCommandLine reads the servers and options of okapi status', async () => {
  const a = { host: 'a', port: 2181 };
  const cases: readonly [line: string, meaning: object][] = [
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
    ].map((file): [string, object] => [`status ${file}`, { servers: file }]),
  ];
  for (const [line, meaning] of cases) {
    const expected = { ...ONCE, ...meaning };
    assert.deepEqual(await meaningOf(line.split(' ')), expected, line);
  }
});

test('parseCommandLine separates operands and options of a command', async () => {
  const cases: readonly [args: readonly string[], words: readonly string[], json: boolean][] = [
    [['set', '/a', 'b'], ['/a', 'b'], false],
    [['set', '/a', '--json', 'b'], ['/a', 'b'], true],
    [['--json', 'set', '/a', 'b'], ['/a', 'b'], true],
    [['set', '/a', '--', '--json'], ['/a', '--json'], false],
    [['set', '/a', 'b', '--version', '1'], ['/a', 'b'], false],
    [['set', '/a', '--', '-Dx=1'], ['/a', '-Dx=1'], false],
    [['set', '/a', '--', '-Xmx'], ['/a', '-Xmx'], false],
    [['set', '/a', '--json', '--', '-5'], ['/a', '-5'], true],
    [['set', '/a', '', '--json'], ['/a', ''], true],
    [['set', '/a', 'help', '--json'], ['/a', 'help'], true],
    [['set', '/a', '-'], ['/a', '-'], false],
    [['set', '/a', '007'], ['/a', '007'], false],
    [['set', '/a', '1e3', '--json'], ['/a', '1e3'], true],
  ];
  for (const [args, words, json] of cases) {
    const command = await parseOkapi(args);
    assert.deepEqual([command.args['path'], command.args['data']], words);
    assert.equal(command.args['json'], json, args.join(' '));
  }
});

test('an argument that could not be decoded is refused with its place', async () => {
  const [exitCode, printed] = await run('set /a caf\ufffd');
  assert.equal(exitCode, 2);
  assert.match(printed, /argument 3 is not valid UTF-8/);
});
