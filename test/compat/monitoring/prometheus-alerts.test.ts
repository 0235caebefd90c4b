/** Provokes each alert: the rules see the metrics of a server before and after the event. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { BACKUP_GAUGES } from '../../../backup/backup-reports.ts';
import { connect } from '../../../client/index.ts';
import { ServerMetrics } from '../../../server/metrics/server-metrics.ts';
import { showOkapiGauges } from '../../../server/ops/prometheus/okapi-gauges.ts';
import { PrometheusExposition } from '../../../server/ops/prometheus/prometheus.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { keepConnection } from '../../support/kept-connection.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { issue, keyStoreOf, listOf } from '../../support/pki.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { ServerOptions, TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';
import { hangingDisk } from '../../system/fault/hanging-disk.ts';
import { SmallDisk } from '../../system/fault/small-disk.ts';
import { RULES, scrape, skipWithoutPrometheus as skip } from './prometheus-program.ts';
import { fires, type Round, staysQuiet, testRules } from './rule-test.ts';

/** Alerts that a test of this file provokes. */
const PROVOKED = {
  ensemble: ['OkapiServerDown', 'OkapiNotServing', 'OkapiVoterMissing', 'OkapiElections'],
  server: ['OkapiPauses', 'OkapiNearSizeLimit', 'OkapiConnectionsRejected', 'OkapiFileDescriptors'],
  request: ['OkapiRequestTooLong'],
  marks: ['OkapiDiskFull', 'OkapiMemoryLow', 'OkapiWritesRefused'],
  clients: ['OkapiClientsRefused'],
  disk: ['OkapiLogWaits'],
  commits: ['OkapiWritesStalled'],
  tls: ['OkapiCertificateExpires', 'OkapiRevocationListExpires'],
  sessions: ['OkapiSessionsExpiring'],
  backup: ['OkapiBackupStale'],
  repair: ['OkapiRepairPending', 'OkapiDataRepaired'],
  time: [
    'OkapiDiskFillsSoon',
    'OkapiSlowDisk',
    'OkapiCheckpointOld',
    'OkapiZxidRollover',
    'OkapiDataDiffers',
    'OkapiKerberosTicketEnds',
    'OkapiDeclaredSizePending',
  ],
} as const;

async function start(t: TestContext, options: ServerOptions = {}): Promise<TestServer> {
  const server = await startOkapi(options);
  t.after(() => server.stop());
  return server;
}

/** Returns the value of a metric without labels. */
function metricOf(text: string, name: string): number {
  return Number(new RegExp(`^${name} (.*)$`, 'm').exec(text)?.[1]);
}

async function assertFires(
  alerts: readonly string[],
  before: string | null,
  after: string | null,
): Promise<void> {
  for (const alert of alerts) assert.equal(await fires(alert, { before, after }), '', alert);
}

test('every alert is provoked by a test', { skip }, async () => {
  const rules = await readFile(RULES, 'utf8');
  const alerts = [...rules.matchAll(/^ *- alert: (\w+)$/gm)].map(([, name]) => name);
  assert.deepEqual(alerts.sort(), Object.values(PROVOKED).flat().sort());
});

test('alerts report elections, a missing voter, and members without a leader', {
  skip,
}, async (t) => {
  const ensemble = await Ensemble.make({
    1: { kind: 'okapi' },
    2: { kind: 'okapi' },
    3: { kind: 'okapi' },
  });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const [down, notServing, missing, elections] = PROVOKED.ensemble;
  const witness = ensemble.member(1);
  const read = (): Promise<string> => scrape(witness.ports.client);
  const quiet = await read();
  // A server with a higher number becomes leader again when it returns.
  for (let round = 0; round < 3; round += 1) {
    const leader = await ensemble.leader();
    if (leader === witness) break;
    const count = metricOf(await read(), 'looking_count');
    await leader.end('SIGKILL');
    await until(
      async () => metricOf(await read(), 'looking_count') > count,
      () => 'the server does not look for a leader',
    );
    await ensemble.leader();
    await ensemble.start(leader.sid);
  }
  await assertFires([elections], quiet, await read());

  const leader = await ensemble.leader();
  const healthy = await scrape(leader.ports.client);
  const [first, second] = ensemble.running.filter((member) => member !== leader);
  await first!.end('SIGKILL');
  const readLeader = (): Promise<string> => scrape(leader.ports.client);
  await until(
    async () => metricOf(await readLeader(), 'synced_followers') === 1,
    () => 'the leader does not notice the loss',
  );
  await assertFires([missing], healthy, await readLeader());
  await second!.end('SIGKILL');
  await until(
    async () => /^okapi_role\{role="leader"\} 0$/m.test(await readLeader()),
    () => 'the leader does not notice the loss of the quorum',
  );
  await assertFires([notServing], healthy, await readLeader());
  await assertFires([down], healthy, null);
});

test('routine work fires no alert', { skip }, async (t) => {
  const temp = await makeTempDir('routine');
  t.after(temp.remove);
  const token = `${temp.path}/token`;
  const env = { OKAPI_TOKEN: 'token-of-this-test' };
  await writeFile(token, env.OKAPI_TOKEN, { mode: 0o600 });
  const ensemble = await Ensemble.make(
    { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } },
    {
      config: {
        'http.tokenFile': token,
        'admin.snapshot.enabled': 'true',
        reconfigEnabled: 'true',
        skipACL: 'yes',
      },
    },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const members = [...ensemble.members.values()];
  const rounds: Round[] = [];
  const record = async (): Promise<void> => {
    const texts = members.map(async (it) => {
      const text = it.isRunning ? await scrape(it.ports.client) : null;
      // Other tests can keep this machine busy.
      return [it.sid, text?.replace(/^okapi_(event_loop_stall|fsync)_.*$/gm, '') ?? null];
    });
    rounds.push(Object.fromEntries(await Promise.all(texts)));
  };
  const run = async (...line: string[]): Promise<void> => {
    const { address } = await ensemble.leader();
    const { exitCode, stderr } = await runOkapi([...line, '-s', address], { env });
    assert.equal(exitCode, 0, stderr);
    await ensemble.leader();
    await record();
  };
  await record();
  for (let restarts = 0; restarts < 3; restarts++) {
    const leader = await ensemble.leader();
    for (const member of [...members.filter((it) => it !== leader), leader]) {
      await member.end('SIGTERM');
      await record();
      await ensemble.start(member.sid);
      await record();
    }
  }
  for (let count = 0; count < 5; count++) await run('handover');
  await run('drain');
  for (const { address } of members) await runOkapi(['drain', '--undo', '-s', address], { env });
  await run('backup', `${temp.path}/backup`);
  for (let count = 0; count < 3; count++) {
    const leader = await ensemble.leader();
    const client = await connect(members.find((it) => it !== leader)!.address);
    const { quorum, election } = leader.ports;
    const joining = `server.${leader.sid}=127.0.0.1:${quorum}:${election}:observer;${leader.address}`;
    // The reply can be lost with the leader.
    await client.reconfig({ joining }).catch((error) => assert.equal(error.name, 'CONNECTIONLOSS'));
    await until(async () => (await leader.figure('zk_server_state')) === 'observer');
    await client.close();
    await record();
    await run('member', 'promote', String(leader.sid));
  }
  for (const round of rounds) {
    for (const text of Object.values(round))
      if (text !== null) assert.equal(metricOf(text, 'okapi_leader_losses_total'), 0);
  }
  assert.equal(await staysQuiet(rounds), '');
});

/** Values at intervals of 15 s, as promtool reads them, by the name of the metric. */
const SERIES: readonly [alert: string, fires: boolean, when: string, Record<string, string>][] = [
  ['Elections', true, 'three leaders are lost', { okapi_leader_losses_total: '0x80 1 2 3x60' }],
  ['Elections', false, 'two leaders are lost', { okapi_leader_losses_total: '0x80 1 2x60' }],
  ['Elections', true, 'an older server sees five', { looking_count: '2x80 3 4 5 6 7x60' }],
  ['Elections', false, 'an older server restarts twice', { looking_count: '2x80 1 2 1 2x60' }],
  ['SessionsExpiring', true, 'many expire at once', { stale_sessions_expired: '3x80 33x60' }],
  ['SessionsExpiring', false, 'a few expire', { stale_sessions_expired: '3x80 8x60' }],
  ['SessionsExpiring', false, 'a server restarts', { stale_sessions_expired: '500x80 0x60' }],
  ...(
    [
      [false, 'each returns before the next stops', '4x80 3x16 4x60', '4x84 5x3 6x3 7x3 8x60'],
      [true, 'it stays away', '4x80 3x80', '4x160'],
      [true, 'it stays away while another flaps', '4x80 3x80', '4+1x160'],
    ] as const
  ).map(([fires, when, synced_followers, diff_count]): (typeof SERIES)[number] => [
    'VoterMissing',
    fires,
    when,
    { synced_followers, diff_count, snap_count: '0x160', quorum_size: '5x160' },
  ]),
];

for (const [alert, isFiring, when, metrics] of SERIES) {
  test(`Okapi${alert} ${isFiring ? 'fires' : 'is silent'} if ${when}`, { skip }, async () => {
    const input_series = Object.entries(metrics).map(([name, values]) => ({
      series: `${name}{job="okapi",instance="zk1"}`,
      values,
    }));
    const check = {
      expr: `count(count_over_time(ALERTS{alertname="Okapi${alert}",alertstate="firing"}[1h]))`,
      eval_time: '40m',
      exp_samples: isFiring ? [{ labels: '{}', value: 1 }] : [],
    };
    assert.equal(
      await testRules([{ interval: '15s', input_series, promql_expr_test: [check] }]),
      '',
    );
  });
}

test('a steady rate of expiries is no burst', { skip }, async () => {
  const series = { series: 'stale_sessions_expired{job="okapi"}', values: '0+20x120 2900+20x9' };
  const checks = [[], [{ labels: '{}', value: 1 }]].map((exp_samples, at) => ({
    expr: `count(ALERTS{alertname="${PROVOKED.sessions[0]}"})`,
    eval_time: at === 0 ? '120m' : '123m',
    exp_samples,
  }));
  assert.equal(
    await testRules([{ interval: '1m', input_series: [series], promql_expr_test: checks }]),
    '',
  );
});

test('alerts report pauses, sizes near the limit, rejected connections and descriptors', {
  skip,
}, async (t) => {
  const server = await start(t, { config: { maxClientCnxns: '1' } });
  const read = await keepConnection(t, server.port);
  const before = await read('/metrics');
  const servers = `127.0.0.1:${server.port}`;
  const client = await connect({ servers });
  await client.create('/large', Buffer.alloc(900_000));
  await assert.rejects(connect({ servers, connectTimeoutMs: 1000 }));
  await client.close();
  process.kill(server.pid, 'SIGSTOP');
  await delay(1500);
  process.kill(server.pid, 'SIGCONT');
  // A tighter limit than any number of files that the server may have open just now.
  assert.equal(spawnSync('prlimit', [`--pid=${server.pid}`, '--nofile=5:']).status, 0, 'prlimit');
  await assertFires(PROVOKED.server, before, await read('/metrics'));
});

test('an alert reports the first request above jute.maxbuffer, also before the first scrape', {
  skip,
}, async (t) => {
  const [quiet, server] = await Promise.all([start(t), start(t)]);
  const client = await connect({ servers: `127.0.0.1:${server.port}`, maxFrameBytes: 2_000_000 });
  t.after(() => client.close());
  await assert.rejects(client.create('/catalog', Buffer.alloc(1_500_000)));
  const after = await scrape(server.port);
  assert.equal(metricOf(after, 'long_request_count'), 1);
  await assertFires(PROVOKED.request, await scrape(quiet.port), after);
  await assertFires(PROVOKED.request, null, after);
});

test('alerts report a certificate and a revocation list that expire', { skip }, async (t) => {
  const temp = await makeTempDir('alerts');
  t.after(temp.remove);
  const authority = issue({ name: 'authority', isAuthority: true });
  const scrapeWith = async (days: number): Promise<string> => {
    const files = {
      keyStore: keyStoreOf(issue({ name: 'zk1', by: authority, days: [-1, days] })),
      trustStore: authority.pem,
      crl: listOf(authority, { days: [-1, days] }),
    };
    const config: Record<string, string> = { 'client.portUnification': 'true' };
    for (const [name, content] of Object.entries(files)) {
      await writeFile(`${temp.path}/${name}${days}`, content);
      config[`ssl.${name}.location`] = `${temp.path}/${name}${days}`;
    }
    return await scrape((await start(t, { config })).port);
  };
  await assertFires(PROVOKED.tls, await scrapeWith(90), await scrapeWith(5));
});

test('alerts report low disk space and low memory', { skip }, async (t) => {
  const healthy = await start(t);
  const low = await start(t, {
    config: { diskLowWaterInKb: String(2 ** 40), memoryLowWaterInKb: String(2 ** 40) },
  });
  const read = async (server: TestServer): Promise<string> => {
    let text = '';
    await until(
      async () => {
        text = await scrape(server.port);
        return /^okapi_disk_usable/m.test(text) && /^okapi_memory_usable/m.test(text);
      },
      () => 'disk and memory are not known',
    );
    return text;
  };
  await assertFires(PROVOKED.marks, await read(healthy), await read(low));
});

test('an alert reports that no server accepts clients', { skip }, async (t) => {
  const server = await start(t, { config: { maxCnxns: '1' } });
  const before = await scrape(server.port);
  const client = await connect({ servers: `127.0.0.1:${server.port}` });
  t.after(() => client.close());
  await assertFires(PROVOKED.clients, before, await scrape(server.port));
  const input_series = [
    'okapi_refusing{job="okapi",instance="a",refuses="clients",cause="drained"}',
    'okapi_role{job="okapi",instance="a",role="leader"}',
    'okapi_role{job="okapi",instance="b",role="follower"}',
  ].map((series) => ({ series, values: '1+0x10' }));
  const quiet = { expr: 'count(ALERTS)', eval_time: '9m', exp_samples: [] };
  assert.equal(await testRules([{ interval: '1m', input_series, promql_expr_test: [quiet] }]), '');
});

test('an alert reports a log that waits for disk space', { skip }, async (t) => {
  const disk = await SmallDisk.mount(t, 'tmpfs', 8);
  if (disk === null) return;
  const server = await start(t, {
    dataDir: `${disk.path}/data`,
    config: { diskLowWaterInKb: '0', preAllocSize: '64' },
  });
  const before = await scrape(server.port);
  const client = await connect({ servers: `127.0.0.1:${server.port}` });
  t.after(() => client.close());
  await disk.leave(0);
  const writes = Array.from({ length: 40 }, (_, i) =>
    client.create(`/${i}`, Buffer.alloc(20_000)).catch(() => null),
  );
  let after = before;
  await until(
    async () => {
      after = await scrape(server.port);
      return metricOf(after, 'txn_log_held_time_ms') > 0;
    },
    () => 'the log does not wait',
  );
  await assertFires(PROVOKED.disk, before, after);
  await disk.clear();
  await Promise.all(writes);
});

test('alerts report a stalled disk, and the writes that wait for it', { skip }, async (t) => {
  const disk = await hangingDisk(t);
  if (disk === null) return;
  const ensemble = await Ensemble.make(
    { 1: { kind: 'okapi' }, 2: { kind: 'okapi' } },
    { config: { syncLimit: '16' }, env: disk.env },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const { address, dataDir, ports } = await ensemble.leader();
  const before = await scrape(ports.client);
  const client = await connect({ servers: address, sessionTimeoutMs: 120_000 });
  await disk.hang(dataDir);
  const write = client.create('/a', null);
  let after = before;
  await until(async () => {
    after = await scrape(ports.client);
    return metricOf(after, 'okapi_commit_wait_seconds') > 10;
  });
  await disk.recover();
  await write;
  await client.close();
  await assertFires([...PROVOKED.disk, ...PROVOKED.commits], before, after);
});

/** A server that exists only as metrics, with a clock that the test sets. */
class SlowEvents {
  readonly repair = { damage: null as object | null, recent: [] as object[] };
  readonly metrics: ServerMetrics = new ServerMetrics();
  nowMs = 0;
  freeBytes: number = 100 * 2 ** 30;
  zxidLo = 1;
  readonly #exposition: PrometheusExposition;

  constructor() {
    const nowMs = (): number => this.nowMs;
    showOkapiGauges(this.metrics, {
      version: '1',
      nowMs,
      wallMs: () => 0,
      mode: () => 'follower',
      disk: () => ({ availableBytes: this.freeBytes, lowWaterBytes: 2 ** 27 }),
      memory: () => null,
      progress: { diskWaitMs: 0, commitWaitMs: 0 },
      connections: () => [],
      lastZxid: () => ({ hi: 1, lo: this.zxidLo }),
      startedFrom: { hi: 1, lo: 1 },
      maxBufferBytes: 0xfffff,
      childListBytes: () => 0,
      ticketRemainingMs: () => 130 * 60_000 - this.nowMs,
      repair: this.repair,
      declared: () => ({ size: 3, waitsFor: this.nowMs > 0 ? 'no reply from server 3' : null }),
    });
    this.#exposition = new PrometheusExposition({ metrics: this.metrics, nowMs });
  }

  read(): Promise<string> {
    return this.#exposition.render();
  }
}

test('alerts report what takes hours, or cannot happen', { skip }, async () => {
  const server = new SlowEvents();
  const before = await server.read();
  // Ten GiB an hour, a disk that needs 300 ms, no checkpoint, and no new ticket.
  for (let minute = 0; minute < 120; minute += 1) {
    server.nowMs += 60_000;
    server.freeBytes -= (10 * 2 ** 30) / 60;
    server.metrics.okapi_fsync_seconds.add(0.3);
    await server.read();
  }
  server.zxidLo = 0xffff_0000 | 0;
  server.metrics.digest_mismatches_count.add(1);
  await assertFires(PROVOKED.time, before, await server.read());
});

test('alerts report a repair that lasts, and one that is done', { skip }, async () => {
  const [pending, repaired] = PROVOKED.repair;
  const server = new SlowEvents();
  const before = await server.read();
  server.repair.damage = {};
  await assertFires([pending], before, await server.read());
  server.repair.damage = null;
  server.repair.recent.push({});
  await assertFires([repaired], before, await server.read());
  const short = { series: 'okapi_repair_pending{job="okapi"}', values: '0 1+0x3 0+0x10' };
  const check = { expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: '15m' };
  const tests = [{ input_series: [short], promql_expr_test: [{ ...check, exp_samples: [] }] }];
  assert.equal(await testRules(tests), '');
});

/** What a member exports in each minute of an hour: time and permitted age, as promtool reads. */
type BackupSeries = readonly [times: string, maxAges: string, destination?: string];

const CURRENT: BackupSeries = ['0+60x60', '30+0x60'];
const ENDED: BackupSeries = ['0+60x10 600+0x49', '30+0x60'];
const LOST: BackupSeries = ['0+60x10 stale', '30+0x10 stale'];
const BACKUPS: Readonly<Record<string, readonly ['fires' | 'is silent', ...BackupSeries[]]>> = {
  'there is no backup': ['is silent'],
  'the job runs': ['is silent', CURRENT],
  'each scrape is a minute old': ['is silent', ['-60+60x60', '30+0x60']],
  'the job has ended': ['fires', ENDED],
  'the next run is not due': ['is silent', ['0+0x60', '86400+0x60']],
  'the job has moved': ['is silent', ENDED, LOST, ['_x11 660+60x49', '_x11 30+0x49']],
  'the only member that knew is gone': ['fires', LOST],
  'only another destination is current': ['fires', ENDED, [CURRENT[0], CURRENT[1], '/other']],
  'an earlier report has permitted more': ['fires', ENDED, ['0+0x60', '86400+0x60']],
  'a backup by hand has followed the job': ['fires', ENDED, ['_x11 610+0x49', '_x60']],
  'there was only a backup by hand': ['is silent', ['0+0x60', '_x60']],
  'the destination is retired': ['is silent', LOST, ['_x11 660+0x49', '_x11 0+0x49']],
};

for (const [situation, [expected, ...members]] of Object.entries(BACKUPS)) {
  test(`the alert for backups ${expected} if ${situation}`, { skip }, async () => {
    const input = members.flatMap((member, id) =>
      BACKUP_GAUGES.map(({ name }, at) => ({
        series: `${name}{job="okapi",instance="zk${id}",destination="${member[2] ?? '/backup'}"}`,
        values: member[at],
      })),
    );
    const firing = `ALERTS{alertname="${PROVOKED.backup[0]}",alertstate="firing"}`;
    const samples = expected === 'fires' ? [{ labels: '{destination="/backup"}', value: 1 }] : [];
    const checks = ['10m', '15m', '60m'].map((time) => ({
      expr: `count by (destination) (${firing})`,
      eval_time: time,
      exp_samples: time === '10m' ? [] : samples,
    }));
    const group = { interval: '1m', input_series: input, promql_expr_test: checks };
    assert.equal(await testRules([group]), '');
  });
}
