/** The unit of `okapi service install`, and the messages of a server to systemd. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { keepalivedDropIn, vipUnit } from '../../../cli/run/service/vip-unit.ts';
import { ServiceNotifier } from '../../../server/io/service-notifier.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, startOkapi } from '../../support/okapi-server.ts';
import { runProgram, skipUnless } from '../../support/program.ts';
import { okapiOutput } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const hasProgram = (name: string): boolean => spawnSync(name, ['--version']).error === undefined;
const skip = skipUnless(
  hasProgram('systemd-notify') && hasProgram('systemd-analyze') && hasProgram('python3'),
  'install systemd and python3, whose programs this test needs',
);

/** Receives the messages, as systemd does. Node.js has no such sockets. */
const RECEIVER = `
import socket, sys
receiver = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
receiver.bind(sys.argv[1])
print('listening', flush=True)
while True:
    print(receiver.recv(4096).decode(), flush=True)
`;

/** Starts a receiver, and names it to the processes of this test. */
async function receive(t: TestContext): Promise<ChildHandle> {
  const temp = await makeTempDir('notify');
  const socket = path.join(temp.path, 'notify');
  const receiver = new ChildHandle(
    spawn('python3', ['-c', RECEIVER, socket], { stdio: ['ignore', 'pipe', 'pipe'] }),
  );
  process.env['NOTIFY_SOCKET'] = socket;
  t.after(async () => {
    delete process.env['NOTIFY_SOCKET'];
    await receiver.end();
    await temp.remove();
  });
  await untilReceived(receiver, /listening/);
  return receiver;
}

function untilReceived(receiver: ChildHandle, message: RegExp): Promise<void> {
  return until(
    () => message.test(receiver.log),
    () => `${message} was not received: ${receiver.log}`,
  );
}

test('a server tells systemd that it loads, serves and stops', { skip }, async (t) => {
  const receiver = await receive(t);
  const server = await startOkapi();
  t.after(() => server.stop());
  await untilReceived(receiver, /^READY=1$/m);
  assert.match(
    receiver.log,
    /^STATUS=loading the data: [\s\S]*^EXTEND_TIMEOUT_USEC=\d+$[\s\S]*^READY=1$/m,
  );
  assert.match(receiver.log, /^STATUS=serving clients as standalone$/m);
  await server.kill('SIGTERM');
  await untilReceived(receiver, /^STOPPING=1$/m);
});

test('ServiceNotifier reports a member as ready when it finds no leader for long', {
  skip,
}, async (t) => {
  const receiver = await receive(t);
  const warn = t.mock.fn();
  const log = { debug() {}, info() {}, warn, error: assert.fail };
  const notifier = new ServiceNotifier({ log, patienceMs: 300 });
  notifier.report({ kind: 'looking' });
  await untilReceived(receiver, /^EXTEND_TIMEOUT_USEC=/m);
  await untilReceived(receiver, /^READY=1$/m);
  // A later warning is right: systemd-notify may still need the receiver, which ends now.
  assert.equal(warn.mock.callCount(), 0);
});

test('ServiceNotifier warns once when it cannot send', async () => {
  const warnings: string[] = [];
  const warn = (_: object, message: string): void => void warnings.push(message);
  const log = { debug() {}, info() {}, warn, error: assert.fail };
  const notifier = new ServiceNotifier({ log, program: '/nonexistent/systemd-notify' });
  notifier.report({ kind: 'looking' });
  notifier.report({ kind: 'serving', mode: 'leader' });
  await until(
    () => warnings.length > 0,
    () => 'nothing was logged',
  );
  notifier.report({ kind: 'stopping' });
  assert.deepEqual(warnings.length, 1);
  assert.match(warnings[0]!, /install systemd-notify, or set Type=exec/);
});

/** Lets systemd check units, by their names. */
async function verify(t: TestContext, units: Readonly<Record<string, string>>): Promise<void> {
  const temp = await makeTempDir('unit');
  t.after(() => temp.remove());
  const files = Object.keys(units).map((name) => path.join(temp.path, name));
  for (const file of files) await writeFile(file, units[path.basename(file)]!);
  const { exitCode, stderr } = await runProgram({
    command: 'systemd-analyze',
    args: ['verify', '--man=no', ...files],
    timeoutMs: 60_000,
  });
  assert.deepEqual([exitCode, stderr], [0, '']);
}

test('systemd accepts the unit of a server whose paths need quotes', { skip }, async (t) => {
  const temp = await makeTempDir('server');
  t.after(() => temp.remove());
  const folder = path.join(temp.path, 'my 100% "zoo" $HOME');
  await mkdir(path.join(folder, 'data'), { recursive: true });
  const file = path.join(folder, 'zoo.cfg');
  await writeFile(file, `dataDir=${folder}/data\nclientPort=${await freePort()}\n`);
  await verify(t, { 'okapi.service': await okapiOutput(['service', 'install', file, '--print']) });
});

test('systemd accepts the unit of okapi vip, and those that okapi vip witness prints', {
  skip,
}, async (t) => {
  await verify(t, { 'okapi-vip.service': await okapiOutput(['vip', 'install', '--print']) });
  const commands = await okapiOutput(['vip', 'witness', 'ka1', 'ka2', 'w1', '--for', 'ka1']);
  const files = [...commands.matchAll(/^cat > \S+\/(\S+) <<'END'\n([\s\S]*?)^END$/gm)].map(
    ([, name = '', text = '']) => [name, text] as const,
  );
  assert.deepEqual(
    files.map(([name]) => name),
    ['zoo.cfg', 'okapi.service', 'okapi-vip.service'],
  );
  // The user of the service is created by these commands.
  const units = files
    .slice(1)
    .map(([name, text]) => [name, text.replace('User=okapi', 'User=root')]);
  await verify(t, Object.fromEntries(units));
});

test('systemd accepts the linked unit of okapi vip, and the drop-in after a forking keepalived', {
  skip,
}, async (t) => {
  const installation = { name: 'okapi-vip', isLinked: true, digest: '0' };
  const packaged = '[Service]\nType=forking\nPIDFile=/run/keepalived.pid\nExecStart=/nonexistent\n';
  await verify(t, {
    'okapi-vip.service': vipUnit([process.execPath, OKAPI_MAIN, 'vip'], null, installation),
    'keepalived.service': packaged + keepalivedDropIn('okapi-vip'),
  });
});
