/** Real servers whose disks stop answering, as a detached volume or a lost NFS server does. */
import { doesNotMatch, equal, match, notEqual } from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import type { ApiEnsemble } from '../../../server/ops/http/api/ensemble-types.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { hangingDisk } from './hanging-disk.ts';
import { OkapiRun } from './okapi-run.ts';

const skip = process.platform === 'linux' ? false : 'needs LD_PRELOAD';
const PENDING = /a disk operation has been pending for \d+ s/;

async function get(port: number, route: string): Promise<string> {
  const options = { signal: AbortSignal.timeout(30_000) };
  return (await fetch(`http://127.0.0.1:${port}${route}`, options)).text();
}

function untilReadiness(port: number, text: RegExp): Promise<void> {
  return until(async () => text.test(await get(port, '/readyz')), `/readyz has ${text}`);
}

async function untilStatus(servers: string, code: number, text: RegExp): Promise<string> {
  let last = '';
  await until(
    async () => {
      const { stdout, exitCode } = await runOkapi(['status', servers]);
      last = stdout;
      return exitCode === code && text.test(stdout);
    },
    () => `expected exit code ${code} and ${text}: ${last}`,
  );
  return last;
}

for (const volume of ['dataDir', 'dataLogDir'] as const) {
  test(`an idle server reports its ${volume}, although libuv has no free thread`, {
    skip,
  }, async (t) => {
    const disk = await hangingDisk(t);
    if (disk === null) return;
    const temp = await makeTempDir('stalled');
    const dirs = { dataDir: `${temp.path}/data`, dataLogDir: `${temp.path}/logs` };
    const [port, output] = [await freePort(), path.join(temp.path, 'output')];
    const run = await OkapiRun.start(t, {
      dataDir: dirs.dataDir,
      port,
      config: { ...dirs, tickTime: '500', '4lw.commands.whitelist': '*' },
      env: { ...disk.env, UV_THREADPOOL_SIZE: '1' },
      wrapper: ['sh', '-c', 'exec "$@" > "$0"', output],
    });
    t.after(() => temp.remove());
    await run.whenServing();
    const isLogged = async (text: string): Promise<boolean> =>
      (await readFile(output, 'utf8')).includes(text);

    await disk.hang(dirs[volume]);
    await untilReadiness(port, PENDING);
    await until(() => isLogged('the disk is stalled'));
    equal(await get(port, '/livez'), 'ok\n');
    match(await get(port, '/metrics'), /^okapi_disk_wait_seconds [1-9]/m);
    match(await get(port, '/vitals'), PENDING);
    match(await fourLetterWord(port, 'mntr'), /^zk_txn_log_held_time_ms\t[1-9]/m);
    match(await fourLetterWord(port, 'dirs'), /^datadir_size/);
    for (const options of [[], ['--json']]) {
      const status = await runOkapi(['status', `127.0.0.1:${port}`, ...options]);
      match(status.stdout, PENDING);
      equal(status.exitCode, 1);
    }
    const config = path.join(temp.path, 'zoo.cfg');
    await writeFile(config, `dataDir=${dirs.dataDir}\nclientPort=${port}\n`);
    const asZkServer = await runOkapi(['status', config, '--own']);
    match(asZkServer.stdout, /^Mode: standalone\n.* is stalled: /);
    equal(asZkServer.exitCode, 0);

    await disk.recover();
    await untilReadiness(port, /^ok/);
    await until(() => isLogged('the disk responds again'));
    await untilStatus(`127.0.0.1:${port}`, 0, /^Mode/);
  });
}

test('a stalled leader hands over if it can, and the commands do not count on it', {
  skip,
}, async (t) => {
  const disk = await hangingDisk(t);
  if (disk === null) return;
  const plan = { kind: 'okapi' } as const;
  const ensemble = await Ensemble.make(
    { 1: plan, 2: plan, 3: plan },
    { config: { syncLimit: '8' }, env: disk.env },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const servers = ensemble.connectString;
  const leader = await ensemble.leader();
  const [stopped, other] = ensemble.running.filter((it) => it !== leader);
  const { address, ports } = other!;
  const inConsole = async (): Promise<ApiEnsemble> =>
    JSON.parse(await get(ports.client, '/api/v1/ensemble'));

  // A server without any log would search the directories beside its own at the start.
  await (await connect({ servers: stopped!.address })).close();
  await stopped!.end('SIGTERM');
  await disk.hang(leader.dataDir);
  await untilReadiness(leader.ports.client, PENDING);
  await untilStatus(servers, 4, /The ensemble cannot commit writes/);
  await until(async () => (await inConsole()).verdict.summary === 'stalled');

  await ensemble.start(stopped!.sid);
  await leader.untilLogged(/giving up the leadership/);
  await until(async () => ![null, leader.sid].includes((await inConsole()).leaderId));
  match(await untilStatus(servers, 3, /tolerates no more failures/), PENDING);
  await untilStatus(leader.address, 1, /does not serve clients: it is stalled/);
  match((await runOkapi(['status', leader.address, '--json'])).stdout, PENDING);
  const client = await connect({ servers: address });
  await client.create('/after', null);
  await client.close();
  await until(
    async () => (await inConsole()).members.find((it) => it.isStalled)?.id === leader.sid,
  );
  await disk.recover();
  await until(async () => (await runOkapi(['status', servers])).exitCode === 0);

  // Without writes, its leader has no reason to drop this follower.
  await disk.hang(leader.dataDir);
  await untilReadiness(leader.ports.client, PENDING);
  for (const named of [servers, address]) {
    const restart = await runOkapi(['restart', '--rolling', named, '--with', 'false']);
    match(restart.stderr, PENDING);
    doesNotMatch(restart.stdout, /restarting/);
    notEqual(restart.exitCode, 0);
  }
});

test('members whose separate dataDir hangs are reported, stay ready, and commit', {
  skip,
}, async (t) => {
  const disk = await hangingDisk(t);
  if (disk === null) return;
  const plan = { kind: 'okapi' } as const;
  const ensemble = await Ensemble.make(
    { 1: plan, 2: plan, 3: plan },
    { config: { syncLimit: '8' }, env: disk.env },
  );
  t.after(() => ensemble.remove());
  const logs = await makeTempDir('logs');
  t.after(() => logs.remove());
  await Promise.all(
    [1, 2, 3].map((sid) =>
      ensemble.start(sid, { config: { dataLogDir: `${logs.path}/${sid}/log` } }),
    ),
  );
  // A follower cannot join without storing the epoch.
  const { address, dataDir, ports } = (await ensemble.whenWhole()).leader;

  await disk.hang(path.dirname(dataDir));
  const verdict = /has a leader, but cannot elect another one.*3 of 3/;
  match(await untilStatus(ensemble.connectString, 3, verdict), PENDING);
  const client = await connect({ servers: address });
  await client.create('/during', null);
  await client.close();
  for (const it of ensemble.running) await untilReadiness(it.ports.client, /^ok/);
  await until(async () => /"disk stalled"/.test(await get(ports.client, '/api/v1/ensemble')));
  await disk.recover();
  await untilStatus(ensemble.connectString, 0, /tolerates 1 more failure/);
});

test('a server that starts on a hung disk says so', { skip }, async (t) => {
  const disk = await hangingDisk(t);
  if (disk === null) return;
  const temp = await makeTempDir('stalled');
  const [port, dataDir] = [await freePort(), `${temp.path}/data`];
  const place = { dataDir, port, config: { tickTime: '500' }, env: disk.env };
  const first = await OkapiRun.start(t, place);
  await first.whenServing();
  await (await connect({ servers: `127.0.0.1:${port}` })).close();
  await first.end('SIGKILL');

  await disk.hang(`${dataDir}/version-2/log.`);
  const run = await OkapiRun.start(t, place);
  t.after(() => temp.remove());
  match(await untilStatus(`127.0.0.1:${port}`, 1, PENDING), /is loading its data/);
  match(await get(port, '/readyz'), PENDING);
  match(await get(port, '/metrics'), /^txn_log_held_time_ms [1-9]/m);
  await disk.recover();
  await run.whenServing();
});
