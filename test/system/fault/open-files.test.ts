import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect as connectSocket, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { keepConnection } from '../../support/kept-connection.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { FLAT_OUT, SteadyWriter } from '../../support/steady-clients.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { MemoryCgroup } from './memory-cgroup.ts';
import { OkapiRun } from './okapi-run.ts';

const hasPrlimit = spawnSync('prlimit', ['--version']).status === 0;
const skip = hasPrlimit ? skipWithoutOkapi() : 'prlimit (util-linux) is not installed';

async function start(
  t: TestContext,
  options: { readonly config: Readonly<Record<string, string>>; readonly openFiles?: number },
): Promise<{ readonly run: OkapiRun; readonly port: number }> {
  const temp = await makeTempDir('open-files');
  t.after(() => temp.remove());
  const port = await freePort();
  const run = await OkapiRun.start(t, { dataDir: temp.path, port, ...options });
  await run.whenServing();
  return { run, port };
}

/** Sets the maximum number of open files of a process. */
function limitFiles(pid: number, count: number): void {
  equal(spawnSync('prlimit', ['--pid', String(pid), `--nofile=${count}:`]).status, 0);
}

test('okapi server delays writes while it cannot open a new log file', {
  skip,
}, async (t) => {
  const { run, port } = await start(t, { config: { snapCount: '20' } });
  const open = async (): Promise<OkapiClient> => {
    const opened = await connect({ servers: `127.0.0.1:${port}`, sessionTimeoutMs: 60_000 });
    t.after(() => opened.close());
    return opened;
  };
  const client = await open();
  const reader = await open();
  await client.create('/first');
  limitFiles(run.pid, 5);
  const writer = await SteadyWriter.begin(client, '/nodes', FLAT_OUT);
  await until(
    () => run.output.includes('cannot open a new file of the transaction log'),
    'the log waits',
  );
  const before = writer.writtenCount;
  for (let i = 0; i < 20; i++) equal((await reader.getData('/first')).stat.version, 0);
  equal(writer.writtenCount, before, 'nothing is acknowledged that is not written');
  limitFiles(run.pid, 1024);
  await writer.untilWritten(100);
  await writer.stop();
  const { exitCode, output } = await run.end('SIGTERM');
  equal(exitCode, 0, output);
});

test('okapi server reserves open files for itself when clients would use them all', {
  skip,
}, async (t) => {
  const limit = 160;
  const config = { snapCount: '20', maxClientCnxns: '0' };
  const { run, port } = await start(t, { config, openFiles: limit });
  const first = await connect({ servers: `127.0.0.1:${port}` });
  t.after(() => first.close());
  const sockets: Socket[] = [];
  t.after(() => {
    for (const socket of sockets) socket.destroy();
  });
  let closedCount = 0;
  for (let i = 0; i < 2 * limit; i++) {
    const socket = connectSocket(port, '127.0.0.1');
    socket.on('error', () => {});
    socket.on('close', () => {
      closedCount++;
    });
    sockets.push(socket);
    await once(socket, 'connect').catch(() => {});
  }
  await until(() => closedCount >= limit, 'the others are rejected');
  for (let i = 0; i < 100; i++) await first.create(`/n-${i}`);
  equal((await first.getChildren('/')).length, 101);
  for (const socket of sockets) socket.destroy();
  await until(
    async () => (await fourLetterWord(port, 'ruok').catch(() => '')).includes('imok'),
    'there is room again',
  );
  const { exitCode, output } = await run.end('SIGTERM');
  equal(exitCode, 0, output);
  match(output, /the limit on open files permits no more/);
});

test('okapi server answers its first scrape without a free descriptor, and shows the limit', {
  skip,
}, async (t) => {
  const { run, port } = await start(t, { config: {} });
  const read = await keepConnection(t, port);
  limitFiles(run.pid, 5);
  const scarce = await read('/metrics');
  match(scarce, /^process_max_fds 5$/m);
  ok(Number(/^process_open_fds (\d+)$/m.exec(scarce)?.[1]) >= 5);
  const unknown = [
    /^jvm_memory_bytes_used\{area="nonheap"\}/m,
    /^process_resident_memory_bytes/m,
    /^nodejs_heap_size_used_bytes/m,
  ];
  for (const metric of unknown) doesNotMatch(scarce, metric);
  limitFiles(run.pid, 1024);
  const usual = await read('/metrics');
  match(usual, /^process_max_fds 1024$/m);
  for (const metric of unknown) match(usual, metric);
});

test('without a free descriptor, okapi server reports no empty directory, and recovers', {
  skip,
}, async (t) => {
  const { run, port } = await start(t, { config: { '4lw.commands.whitelist': '*' } });
  // The token is in a file, which the server could not read.
  const client = await connect({ servers: `127.0.0.1:${port}` });
  t.after(() => client.close());
  const read = await keepConnection(t, port, { 'okapi-ticket': (await client.httpTicket())! });
  limitFiles(run.pid, 5);
  await rejects(read('/commands/dirs'), /internal error/);
  await rejects(read('/commands/last_snapshot'), /internal error/);
  equal(JSON.parse(await read('/vitals')).usedBytes, null);
  await rejects(read('/api/v1/search?path=/&name=x'), /UNAVAILABLE/);
  limitFiles(run.pid, 1024);
  ok(JSON.parse(await read('/commands/dirs')).datadir_size > 0);
  ok(JSON.parse(await read('/vitals')).usedBytes > 0);
  await read('/api/v1/search?path=/&name=x');
});

test('a memory limit that cannot be read for lack of descriptors does not count as none', {
  skip: skip || MemoryCgroup.skip,
}, (t) => {
  const module = new URL('../../../server/io/process-memory.js', import.meta.url);
  const script = `
    import { closeSync, openSync } from 'node:fs';
    import { ProcessMemory } from '${module}';
    const memory = new ProcessMemory();
    const read = () => memory.levels().then(
      (levels) => levels.some(({ limitBytes }) => limitBytes === 200 << 20),
      ({ code }) => code,
    );
    const files = [];
    try {
      for (;;) files.push(openSync('/dev/null'));
    } catch {}
    const results = [];
    while (files.length > 0) {
      results.push(await read());
      closeSync(files.pop());
    }
    console.log(JSON.stringify([...new Set(results)]));`;
  const args = ['--nofile=64:64', process.execPath, '--input-type=module', '-e', script];
  const command = MemoryCgroup.make(t, 'open-files', 200).wrap('prlimit', args);
  const { stdout, stderr } = spawnSync(...command, { encoding: 'utf8' });
  equal(stderr, '');
  deepEqual(JSON.parse(stdout), ['EMFILE', true]);
});
