import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GivenSetting } from '../../../../../../config/given-settings.ts';
import { BufferStats } from '../../../../../../server/metrics/buffer-stats.ts';
import {
  ADMIN_COMMANDS,
  commandList,
} from '../../../../../../server/ops/http/commands/admin-commands.ts';
import type { HttpReply, HttpRequest } from '../../../../../../server/ops/http/http-message.ts';
import type { ServerStatus } from '../../../../../../server/server-status.ts';
import { A, CONNECTION_A, connection, id, serving } from '../../admin/serving-status.ts';
import { request } from '../http-request.ts';
import { NOT_SERVING_STATUS, SimCommandHost } from '../sim-command-host.ts';
import { simRouter, TOKEN } from '../sim-router.ts';

const A_TEXT = '72057704175632384';
const B_TEXT = '72057704175632385';

async function run(
  target: string,
  host: SimCommandHost = new SimCommandHost(),
  options: Partial<HttpRequest> = {},
): Promise<HttpReply> {
  const headers = { authorization: `Bearer ${TOKEN}` };
  const router = simRouter({ lines: ['http.tokenFile=/token'], backend: { commands: host } });
  return router.answer(request(`/commands/${target}`, { headers, ...options }), 'admin');
}

/** Runs a command and returns its fields, without `command` and `error`. */
async function fieldsOf(target: string, status?: ServerStatus): Promise<unknown> {
  const { body } = await run(target, new SimCommandHost(status));
  const { command: _command, error: _error, ...fields } = JSON.parse(String(body));
  return fields;
}

test('every command and alias of Apache ZooKeeper exists, and those for maintenance', () => {
  const names = [...ADMIN_COMMANDS.keys()].sort().join(' ');
  assert.equal(
    names,
    'conf config configuration connection_stat_reset connections cons crst dirs drain dump end_session env envi ' +
      'environment get_trace_mask gtmk handover hash icfg initial_configuration is_read_only isro ' +
      'last_snapshot lead leader lsnp mntr monitor observer_connection_stat_reset observers obsr ' +
      'orst rebalance rest restore rotate_token ruok server_stats set_trace_mask shed shed_connections snap snapshot srst srvr stat stat_reset ' +
      'stats stmk sysp ' +
      'system_properties undrain voting_view watch_summary watches watches_by_path wchc wchp wchs zabstate',
  );
});

test('the list of commands has a link for each command, sorted by name', () => {
  const { body, status } = commandList('/zk');
  assert.equal(status, 200);
  assert.match(
    String(body),
    /^<a href="\/zk\/configuration">configuration<\/a>\n<br\/>\n<a href="\/zk\/conn/,
  );
});

test('a reply has the fields, then command and error, in the format of Apache ZooKeeper', async () => {
  const { status, headers, body } = await run('wchc');
  assert.deepEqual([status, headers['content-type']], [200, 'application/json']);
  assert.equal(
    body,
    `{
  "session_id_to_watched_paths" : {
    "${B_TEXT}" : [ "/app/none" ],
    "${A_TEXT}" : [ "/app", "/app/one" ]
  },
  "command" : "watches",
  "error" : null
}`,
  );
});

test('ids of sessions are exact, although JavaScript would round them', async () => {
  const { body } = await run('watches_by_path');
  assert.match(String(body), new RegExp(`"/app/none" : \\[ ${B_TEXT} \\]`));
});

test('connections shows what is known of a connection without a session', async () => {
  const status = serving({ connections: [CONNECTION_A, connection(44_310, [1, 0])] });
  const { connections } = (await fieldsOf('connections', status)) as {
    connections: readonly Record<string, unknown>[];
  };
  const [withSession, without] = connections;
  assert.deepEqual(Object.keys(without!), Object.keys(withSession!));
  assert.equal(withSession!['remote_socket_address'], '127.0.0.1:44294');
  assert.deepEqual([without!['session_id'], without!['last_operation']], [0, 'NA']);
});

test('dump lists the sessions by time of expiry, and none when the server is a learner', async () => {
  const buckets = [
    { monotonicMs: 4000, expiresAtMs: 0, members: [A] },
    { monotonicMs: 2000, expiresAtMs: 0, members: [] },
  ];
  const { body } = await run('dump', new SimCommandHost(serving({ sessionExpiry: buckets })));
  assert.match(String(body), new RegExp(`"2000" : \\[ \\],\\n    "4000" : \\[ ${A_TEXT} \\]`));
  const learner = await run('dump', new SimCommandHost(serving({ sessionExpiry: null })));
  assert.match(String(learner.body), /"expiry_time_to_session_ids" : \{ \}/);
});

test('commands about the state of a server show its fields', async () => {
  const lastSnapshot = { zxid: id('1000000a3'), writtenAtMs: 1_797_830_964_999 };
  const cases: readonly [command: string, status: ServerStatus, fields: unknown][] = [
    ['ruok', serving(), {}],
    ['dirs', serving(), { datadir_size: 67_109_358, logdir_size: 67_109_358 }],
    ['is_read_only', serving({ mode: 'read-only' }), { read_only: true }],
    ['watch_summary', serving(), { num_connections: 2, num_paths: 3, num_total_watches: 3 }],
    ['last_snapshot', serving({ lastSnapshot }), { zxid: '1000000a3', timestamp: 1_797_830_964 }],
    ['last_snapshot', serving(), { zxid: 'ffffffffffffffff', timestamp: -1 }],
    ['observers', serving(), { synced_observers: 0, observers: [] }],
    ['voting_view', serving(), { current_config: {} }],
    ['zabstate', serving(), { voting: false, zabstate: '' }],
    ['zabstate', NOT_SERVING_STATUS, { voting: false, zabstate: '' }],
    ['get_trace_mask', NOT_SERVING_STATUS, { tracemask: 306 }],
    ['environment', NOT_SERVING_STATUS, { 'host.name': 'zk1' }],
  ];
  for (const [command, status, fields] of cases) {
    assert.deepEqual(await fieldsOf(command, status), fields, command);
  }
});

const SERVERS = [1, 2, 3].map((sid) => ({
  id: sid,
  addresses: [{ host: sid === 2 ? 'fd00::2' : `zk${sid}`, port: 2888, electionPort: 3888 }],
  role: sid === 3 ? ('observer' as const) : ('participant' as const),
  client: sid === 2 ? { host: null, port: 2182 } : null,
}));
const OBSERVER = {
  remoteAddress: '10.0.0.3:40000',
  serverId: 3,
  establishedAtMs: 5,
  queuedCount: 1,
  queuedBytes: 88,
  receivedCount: 7,
  sentCount: 9,
  requestCount: 2,
  lastZxid: id('100000002'),
};
const LEADER = serving({
  mode: 'leader',
  lastProcessedZxid: id('200000005'),
  quorum: { serverId: 1, leaderId: 1, clientHost: null, servers: SERVERS, observers: [OBSERVER] },
  member: {
    peerState: 'leading - broadcast',
    observerMasterId: null,
    proposals: new BufferStats(),
  },
});

test('commands about the ensemble show its members, the leader and the observers', async () => {
  assert.deepEqual(await fieldsOf('leader', LEADER), {
    is_leader: true,
    leader_id: 1,
    leader_ip: 'zk1',
  });
  assert.deepEqual(await fieldsOf('voting_view', LEADER), {
    current_config: {
      1: {
        server_addresses: ['zk1:2888'],
        election_addresses: ['zk1:3888'],
        client_address: '0.0.0.0:2181',
        learner_type: 'participant',
      },
      2: {
        server_addresses: ['[fd00::2]:2888'],
        election_addresses: ['[fd00::2]:3888'],
        client_address: '0.0.0.0:2182',
        learner_type: 'participant',
      },
    },
  });
  const { observers } = (await fieldsOf('observers', LEADER)) as { observers: readonly unknown[] };
  assert.deepEqual(observers, [
    {
      remote_socket_address: '/10.0.0.3:40000',
      sid: 3,
      established: 5,
      queued_packets: 1,
      queued_packets_size: 88,
      packets_received: 7,
      packets_sent: 9,
      requests: 2,
      last_zxid: 4_294_967_298,
    },
  ]);
  const state = (await fieldsOf('zabstate', LEADER)) as Record<string, unknown>;
  assert.deepEqual(
    [state['myid'], state['last_zxid'], state['zab_epoch'], state['zab_counter'], state['voting']],
    [1, '0x200000005', 2, 5, true],
  );
  const stats = (await fieldsOf('srvr', LEADER)) as Record<string, unknown>;
  assert.ok('proposal_stats' in stats);
});

test('leader says so when the server is no member of an ensemble', async () => {
  const { body } = await run('leader');
  assert.equal(body, '{\n  "error" : "server is not initialized",\n  "command" : "leader"\n}');
});

test('commands reset what they name', async () => {
  const host = new SimCommandHost();
  for (const command of ['srst', 'crst', 'orst']) await run(command, host);
  assert.deepEqual(host.done, ['resetStats', 'resetConnectionStats', 'resetObserverStats']);
});

test('set_trace_mask accepts numbers of 64 bits only', async () => {
  const host = new SimCommandHost();
  for (const mask of ['-5', '9223372036854775807', '-9223372036854775808', '0']) {
    assert.match(String((await run(`stmk?traceMask=${mask}`, host)).body), new RegExp(` ${mask},`));
    assert.match(String((await run('gtmk', host)).body), new RegExp(` ${mask},`));
  }
  for (const mask of ['', 'x', '1.5', '9223372036854775808', '0x10']) {
    const { body } = await run(`set_trace_mask?traceMask=${mask}`, host);
    assert.equal(
      JSON.parse(String(body)).error,
      `setTraceMask requires long traceMask argument, got ${mask}`,
    );
  }
  assert.match(String((await run('gtmk', host)).body), / 0,/);
});

test('configuration commands show the settings without secrets', async () => {
  const settings: readonly GivenSetting[] = [
    { name: 'dataDir', value: '/data', isInFile: true },
    { name: 'ssl.keyStore.password', value: '***', isInFile: true },
    { name: 'zookeeper.skipACL', value: 'no', isInFile: false },
  ];
  const host = new SimCommandHost(serving({ environment: [['os.name', 'Linux']] }), settings);
  const file = JSON.parse(String((await run('icfg', host)).body));
  assert.equal(file.initial_configuration, 'dataDir=/data\nssl.keyStore.password=***\n');
  const {
    command: _command,
    error: _error,
    ...properties
  } = JSON.parse(String((await run('sysp', host)).body));
  assert.deepEqual(Object.entries(properties), [
    ['os.name', 'Linux'],
    ['zookeeper.skipACL', 'no'],
    ['zookeeper.ssl.keyStore.password', '***'],
  ]);
});

test('a command that is not executed is named as in the request', async () => {
  const idle = new SimCommandHost(NOT_SERVING_STATUS);
  const why = 'This ZooKeeper instance is not currently serving requests';
  const cases: readonly [HttpReply, status: number, command: string, error: string][] = [
    [await run('nothing'), 200, 'nothing', 'Unknown command: nothing'],
    [await run('srvr/x'), 200, 'srvr/x', 'Unknown command: srvr/x'],
    [await run('conf', idle), 200, 'conf', why],
    [await run('mntr', idle), 200, 'mntr', why],
    [await run('stat', idle, { method: 'POST' }), 200, 'stat', why],
    [await run('stat', undefined, { method: 'POST' }), 405, 'stat', 'stats is for GET requests'],
  ];
  for (const [reply, status, command, error] of cases) {
    assert.deepEqual([reply.status, JSON.parse(String(reply.body))], [status, { command, error }]);
  }
});

test('snapshot sends the file with its zxid and size', async () => {
  const host = new SimCommandHost();
  const read = async function* (): AsyncGenerator<Uint8Array> {
    yield Buffer.from('ZKSN');
  };
  host.snapshot = { zxid: id('100000006'), bytes: 4, read };
  const { status, headers, body } = await run('snap', host);
  const common = { last_zxid: '0x100000006', snapshot_size: '4' };
  assert.equal(status, 200);
  assert.deepEqual(headers, {
    ...common,
    'content-type': 'application/octet-stream',
    'content-length': '4',
  });
  assert.ok(typeof body === 'object' && Symbol.asyncIterator in body);
  const silent = await run('snapshot?streaming=false', host);
  assert.equal(silent.body, '{\n  "command" : "snapshot",\n  "error" : null\n}');
  assert.deepEqual({ ...silent.headers, ...common }, silent.headers);
  host.snapshot = { status: 429, reason: 'too soon' };
  const refused = await run('snapshot', host);
  assert.deepEqual([refused.status, JSON.parse(String(refused.body)).error], [429, 'too soon']);
});

test('handover, drain and undrain move the leadership and the clients', async () => {
  const host = new SimCommandHost();
  const post = async (target: string): Promise<readonly [number, Record<string, unknown>]> => {
    const reply = await run(target, host, { method: 'POST' });
    return [reply.status, JSON.parse(String(reply.body))];
  };
  for (const [target, status, reply] of [
    ['handover', 200, { leader_id: 2, ms: 7 }],
    ['handover?to=3', 200, { leader_id: 3, ms: 7 }],
    ['handover?to=9', 409, { error: 'no' }],
    ['handover?to=zk1', 400, { error: 'to is the number of a server, as in ?to=2' }],
    ['drain', 200, { clients: 5, seconds: 10 }],
    ['drain?seconds=0', 200, { clients: 5, seconds: 0 }],
    ['drain?seconds=-1', 400, { error: 'seconds is a whole number up to 3600' }],
    ['undrain', 200, {}],
    ['rebalance', 200, { servers: [{ id: 1, clients: 4 }], target: 2, moving: 2 }],
  ] as const) {
    const command = target.replace(/\?.*/, '');
    assert.deepEqual(await post(target), [status, { error: null, ...reply, command }], target);
  }
  assert.deepEqual(host.done, ['drain over 10000 ms', 'drain over 0 ms', 'accept clients']);
});

test('shed_connections closes the requested part of the connections', async () => {
  const host = new SimCommandHost();
  const shed = async (text: string): Promise<readonly [number, Record<string, unknown>]> => {
    const body = (async function* () {
      if (text !== '') yield Buffer.from(text);
    })();
    const reply = await run('shed', host, { method: 'POST', body });
    return [reply.status, JSON.parse(String(reply.body))];
  };
  assert.deepEqual(await shed('{"percentage": 25}'), [
    200,
    { percentage_requested: 25, connections_shed: 3, command: 'shed_connections', error: null },
  ]);
  const cases: readonly [body: string, error: RegExp][] = [
    ['', /^Request body is required/],
    ['{"percentage": }', /^Invalid JSON or failed to read request body/],
    ['25', /^Invalid JSON/],
    ['{"other": 25}', /^Missing required parameter: percentage$/],
    ['{"percentage": 101}', /^Percentage must be between 0 and 100$/],
    ['{"percentage": "25"}', /^Percentage must be between 0 and 100$/],
    ['x'.repeat(10_001), /^Request body is too long/],
  ];
  for (const [text, error] of cases) {
    const [status, { error: text2 }] = await shed(text);
    assert.equal(status, 400);
    assert.match(String(text2), error);
  }
  assert.deepEqual(host.done, ['shed 25 %']);
});
