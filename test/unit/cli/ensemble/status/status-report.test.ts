import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  askStatus,
  reportJson,
  reportLines,
  reportText,
  type StatusReport,
} from '../../../../../cli/ensemble/status/status-report.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../election/membership/server-id.ts';
import type { EnsembleHints } from '../../../../../health/learned-ensemble.ts';
import { Random } from '../../../../support/random.ts';
import {
  addressesOf,
  linesOf,
  localLinesOf,
  MODEL_KINDS,
  ModelNetwork,
} from '../../connect/members/model-network.ts';

function status(
  network: ModelNetwork,
  servers: string | EnsembleHints,
  showsAll = true,
): Promise<StatusReport> {
  const hints = typeof servers === 'string' ? { named: addressesOf(servers) } : servers;
  return askStatus(hints, { showsAll }, network);
}

function resultOf({ verdict }: StatusReport): readonly [number, string] {
  return [verdict.exitCode, verdict.text];
}

const FINE = [0, 'The ensemble tolerates 1 more failure; no member is missing.'];

test('on a terminal the table fits, keeps its problems, and escapes what servers say', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1, 2, 3)).server(3).state = 'down';
  const report = await status(network, 'zk1');
  const terminal = (width: number) => ({ width, hasColor: false, isTerminal: true });
  assert.deepEqual(reportText(report, terminal(120)), reportText(report));
  assert.deepEqual(reportText(report, { width: 20, hasColor: false }), reportText(report));
  assert.deepEqual(reportText(report, terminal(50)).slice(0, 6), [
    'server    role      lag  clients  version',
    'zk1:2181  leader      0    1,200  okapi 0.1.0',
    'zk2:2181  follower    0    1,200  okapi 0.1.0',
    'zk3:2181  -           -        -  -',
    '',
    'zk3:2181: nothing listens on this port',
  ]);
  const rows = report.rows.map((row) => ({ ...row, problem: '\u001b[2J' }));
  for (const width of [50, 120]) {
    assert.match(reportText({ ...report, rows }, terminal(width)).join(), /\\u001b\[2J/);
  }
});

test('the table has a row for each member, also for those that are not named', async () => {
  const network = new ModelNetwork();
  const ensemble = network.add('okapi', [
    ...linesOf(1, 2, 3),
    'server.4=zk4:2888:3888:observer;2181',
  ]);
  ensemble.server(3).state = 'down';
  ensemble.server(4).settings = { ...ensemble.server(4).settings, extendedTypesEnabled: 'false' };
  const report = await status(network, 'zk2,zk1');
  assert.deepEqual(reportText(report), [
    'server    role      lag  clients  latency  version      problem',
    'zk2:2181  follower    0    1,200   0.4 ms  okapi 0.1.0',
    'zk1:2181  leader      0    1,200   0.4 ms  okapi 0.1.0',
    'zk3:2181  -           -        -        -  -            nothing listens on this port',
    'zk4:2181  observer    0    1,200   0.4 ms  okapi 0.1.0',
    '',
    'warning: extendedTypesEnabled is false on server 4, but true on server 1; it must be equal on all members.',
    'The ensemble tolerates no more failures; 1 of 4 members is missing: zk3:2181.',
  ]);
  assert.ok(reportLines(report, '12:00').every((line) => line.startsWith('12:00  ')));
  assert.deepEqual(reportJson(report).slice(1, 3), [
    {
      server: 'zk1:2181',
      id: 1,
      state: 'serves',
      serves: true,
      role: 'leader',
      zxid: '0x200000064',
      lagTxns: 0,
      clients: 1200,
      isDrained: false,
      latencyMs: { min: 0, avg: 0.44, max: 9 },
      version: 'okapi 0.1.0',
    },
    {
      server: 'zk3:2181',
      id: 3,
      state: 'missing',
      serves: false,
      problem: 'nothing listens on this port',
    },
  ]);
});

test('a single address stands for its server alone, and with --all for its ensemble', async () => {
  const network = new ModelNetwork();
  const ensemble = network.add('okapi', localLinesOf(1, 2, 3));
  const all = await status(network, 'localhost:2182');
  assert.deepEqual(
    all.rows.map(({ name }) => name),
    ['localhost:2182', 'localhost:2181', 'localhost:2183'],
  );
  assert.deepEqual(resultOf(all), FINE);
  ensemble.server(3).state = 'down';
  assert.deepEqual(resultOf(await status(network, 'localhost:2182', false)), [
    0,
    'The server serves clients.',
  ]);
  assert.deepEqual(resultOf(await status(network, 'localhost:2183', false)), [
    1,
    'The server does not serve clients.',
  ]);
});

test('with --all, the result says so if no server tells the members', async () => {
  const network = new ModelNetwork();
  network.add('apache, srvr', localLinesOf(1, 2, 3));
  // As on a server that requires authentication.
  network.askSession = async () => null;
  const { verdict } = await status(network, 'localhost:2182');
  assert.match(
    verdict.text,
    /^The server serves clients\. The other members are unknown; .* conf /,
  );
});

for (const kind of MODEL_KINDS) {
  test(`${kind}: the port of one zoo.cfg does not make one server count three times`, async () => {
    const network = new ModelNetwork();
    const ensemble = network.add(kind, localLinesOf(1, 2, 3));
    ensemble.server(3).state = 'down';
    const own = { id: toServerId(1), address: ensemble.server(1).address };
    const report = await status(network, {
      named: [],
      config: ensemble.config,
      own,
      usualPort: 2181,
    });
    assert.equal(reportText(report)[0], 'Mode: leader');
    assert.equal(report.verdict.exitCode, 3);
    const states =
      kind === 'okapi' ? ['serves', 'serves', 'missing'] : ['serves', 'unknown', 'unknown'];
    assert.deepEqual(
      report.rows.map(({ state }) => state),
      states,
    );
    if (kind !== 'okapi')
      assert.match(report.rows[2]?.problem ?? '', /name its address, or add ;<clientPort>/);
  });

  test(`${kind}: a server that is named twice counts once`, async () => {
    const network = new ModelNetwork();
    const ensemble = network.add(kind, linesOf(1, 2, 3));
    assert.deepEqual(resultOf(await status(network, 'zk1,zk1')), FINE);
    ensemble.server(3).state = 'down';
    const { verdict } = await status(network, 'zk1,zk2,zk2');
    assert.deepEqual([verdict.exitCode, verdict.toleratedFailureCount], [3, 0]);
  });

  test(`${kind}: a foreign or renumbered server at the address of a member is not that member`, async () => {
    for (const isForeign of [true, false]) {
      const network = new ModelNetwork();
      const ensemble = network.add(kind, linesOf(1, 2, 3));
      const { address } = ensemble.server(3);
      ensemble.server(3).state = 'down';
      if (isForeign) network.add(kind, ['server.3=zk3:2999:3999;2181']);
      else ensemble.add(7, address);
      const report = await status(network, 'zk3,zk1,zk2');
      assert.match(
        report.verdict.text,
        /^The ensemble tolerates no more failures; 1 of 3 members is missing: zk3:2181/,
      );
      const problem = isForeign ? /is server 3 of another ensemble$/ : /is server 7$/;
      assert.match(report.rows.find(({ id }) => id === 3)?.problem ?? '', problem);
    }
  });

  test(`${kind}: without a quorum the exit code is 4`, async () => {
    const network = new ModelNetwork();
    const ensemble = network.add(kind, linesOf(1, 2, 3));
    for (const id of [2, 3]) ensemble.server(id).state = 'down';
    assert.deepEqual(resultOf(await status(network, 'zk1,zk2,zk3')), [
      4,
      'The ensemble has no quorum, as far as this machine can reach it; 2 of 3 members are missing: zk2:2181, zk3:2181; zk1:2181 is running without a leader.',
    ]);
  });
}

test('two ensembles with the same server lines are told apart by the ids of their epochs', async () => {
  const network = new ModelNetwork();
  const ours = network.add('okapi', linesOf(1, 2, 3));
  ours.server(3).state = 'down';
  const theirs = network.add('okapi', linesOf(1, 2, 3));
  assert.equal(theirs.roleOf(theirs.server(3)), 'follower');
  const { verdict, rows } = await status(network, 'zk3,zk2,zk1');
  assert.deepEqual([verdict.toleratedFailureCount, rows[0]?.state], [0, 'missing']);
});

test('a file may have other names for the hosts, but one foreign server does not make it fit', async () => {
  for (const kind of MODEL_KINDS) {
    const network = new ModelNetwork();
    const ensemble = network.add(
      kind,
      linesOf(1, 2, 3).map((it) => it.replace('zk', 'internal')),
    );
    for (const server of ensemble.servers)
      Object.assign(server.address, { host: `zk${server.id}` });
    const hints = { named: [], config: QuorumConfig.parse(linesOf(1, 2, 3).join('\n')) };
    assert.deepEqual(resultOf(await status(network, hints)), FINE);
    for (const id of [1, 2]) Object.assign(ensemble.server(id).address, { host: `internal${id}` });
    assert.equal((await status(network, hints)).verdict.exitCode, 4);
  }
});

test('a member that has become an ensemble of its own does not stand for the others', async () => {
  for (const kind of MODEL_KINDS) {
    for (const host of ['zk1', '0.0.0.0', 'localhost']) {
      const network = new ModelNetwork();
      network.add(kind, linesOf(1, 2, 3)).server(1).state = 'down';
      const alone = network.add(kind, [`server.1=${host}:2888:3888;2181`]);
      Object.assign(alone.server(1).address, { host: 'zk1' });
      assert.deepEqual(
        resultOf(await status(network, 'zk1,zk2,zk3')),
        [3, 'The ensemble tolerates no more failures; 1 of 3 members is missing: zk1:2181.'],
        `${kind}, ${host}`,
      );
    }
  }
});

test('a server that proves nothing is unknown, with the remedy', async () => {
  const network = new ModelNetwork();
  network.add('apache, srvr', linesOf(1, 2, 3));
  network.askSession = async () => null;
  const { verdict, rows } = await status(network, 'zk1,zk2,zk3');
  assert.equal(verdict.toleratedFailureCount, null);
  assert.match(verdict.text, /^It is unknown how many failures/);
  assert.match(rows[0]?.problem ?? '', /add conf to its 4lw.commands.whitelist/);
});

test('the verdict is about weights, groups, observers and the copies of the data', async () => {
  const nine = [
    ...linesOf(1, 2, 3, 4, 5, 6, 7, 8, 9),
    'group.1=1:2:3',
    'group.2=4:5:6',
    'group.3=7:8:9',
  ];
  const cases: readonly [lines: readonly string[], witnesses: readonly number[], count: number][] =
    [
      [linesOf(1, 2, 3, 4, 5), [], 2],
      [[...linesOf(1, 2), 'server.3=zk3:2888:3888:observer;2181'], [], 0],
      [[...linesOf(1, 2, 3), 'group.1=1:2:3', 'weight.1=3'], [], 0],
      [nine, [], 3],
      [linesOf(1, 2, 3), [3], 1],
      [linesOf(1, 2, 3), [2, 3], 0],
      [linesOf(1, 2, 3, 4, 5), [3, 4, 5], 1],
    ];
  for (const [lines, witnesses, count] of cases) {
    const network = new ModelNetwork();
    const ensemble = network.add('okapi', lines);
    for (const id of witnesses) ensemble.server(id).isWitness = true;
    const { verdict } = await status(network, 'zk1,zk2');
    assert.deepEqual(
      [verdict.exitCode, verdict.toleratedFailureCount],
      [0, count],
      `${lines} ${witnesses}`,
    );
  }
});

test('no list of addresses makes a server count that does not follow the leader', async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Random(seed);
    const network = new ModelNetwork();
    const ids = [1, 2, 3, 4, 5];
    const kind = random.pick(MODEL_KINDS);
    const ensemble = network.add(kind, random.pick([linesOf, localLinesOf])(...ids));
    for (const server of ensemble.servers.slice()) {
      const fate = random.pick(['up', 'up', 'up', 'down', 'looking', 'foreign', 'renumbered']);
      if (fate !== 'up') server.state = fate === 'looking' ? 'looking' : 'down';
      if (fate === 'renumbered') ensemble.add(server.id + 10, server.address);
      const { host, port } = server.address;
      if (fate === 'foreign') network.add(kind, [`server.${server.id}=${host}:1:2;${port}`]);
    }
    const named = ids.filter(() => random.below(2) === 0).map((id) => ensemble.server(id).address);
    const report = await status(network, { named, config: ensemble.config, usualPort: 2181 });
    const serving = ids.filter((id) => ensemble.roleOf(ensemble.server(id)) !== null);
    for (const { id, state } of report.ensemble.members) {
      if (state !== 'unknown')
        assert.equal(state === 'serves', serving.includes(id), `seed ${seed}, server ${id}`);
    }
    const count = report.verdict.toleratedFailureCount;
    if (count !== null) assert.equal(count, serving.length - 3, `seed ${seed}`);
  }
});

test('members that were not asked do not count as a lost quorum', async () => {
  const network = new ModelNetwork();
  const ensemble = network.add('okapi', localLinesOf(1, 2, 4));
  ensemble.server(2).state = 'down';
  const own = { id: toServerId(2), address: ensemble.server(2).address };
  const { verdict } = await status(network, {
    named: [],
    config: ensemble.config,
    own,
    usualPort: 2182,
  });
  assert.match(verdict.text, /^It is unknown whether the ensemble has a quorum; 1 of 3 /);
});

test('the zoo.cfg of a removed server is not reported as healthy', async () => {
  const network = new ModelNetwork();
  const { config } = network.add('okapi', linesOf(1, 2, 3));
  const id = toServerId(4);
  const previous = QuorumConfig.parse(linesOf(1, 2, 3, 4).join('\n'));
  for (const hints of [
    { named: [], config, unlistedId: id },
    { named: [], config: previous, own: { id, address: { host: 'zk4', port: 2181 } } },
  ]) {
    const { verdict } = await status(network, hints);
    assert.equal(verdict.exitCode, 3);
    assert.match(verdict.text, /Server 4, whose configuration this is, is not a member/);
  }
});

test('the zoo.cfg of a new server that follows without a vote has exit code 0', async () => {
  const network = new ModelNetwork();
  const own = { id: toServerId(4), address: { host: 'zk4', port: 2181 } };
  network.add('okapi', linesOf(1, 2, 3)).add(own.id, own.address);
  const config = QuorumConfig.parse(linesOf(1, 2, 3, 4).join('\n'));
  assert.deepEqual(resultOf(await status(network, { named: [], config, own })), FINE);
});

for (const kind of MODEL_KINDS) {
  test(`${kind}: the zoo.cfg of a server whose id another one has is not reported as healthy`, async () => {
    const network = new ModelNetwork();
    network.add(kind, [...linesOf(1, 2), 'server.3=new:2888:3888;2181']);
    const id = toServerId(3);
    const configOf = (...ids: number[]) => QuorumConfig.parse(linesOf(...ids).join('\n'));
    const previous = { named: [], config: configOf(1, 2, 3) };
    for (const hints of [
      { named: [], config: configOf(1, 2), unlistedId: id },
      { ...previous, own: { id, address: { host: 'zk3', port: 2181 } } },
    ]) {
      const report = await status(network, hints);
      assert.equal(report.verdict.exitCode, 3);
      assert.match(report.verdict.text, /Server 3 is new:2181 now, and not the server whose/);
      assert.doesNotMatch(reportText(report).join(), /Mode:/);
    }
    // An outdated line does not matter if the server answers at the address of its zoo.cfg.
    const own = { id, address: { host: 'new', port: 2181 } };
    assert.deepEqual(resultOf(await status(network, { ...previous, own })), FINE);
  });
}

test('the result says when ClickHouse gets no feature flags', async () => {
  const network = new ModelNetwork();
  const ensemble = network.add('okapi', linesOf(1, 2, 3));
  assert.doesNotMatch(reportText(await status(network, 'zk2,zk1')).join('\n'), /warning/);
  ensemble.server(2).withholdsKeeperFlags = true;
  const text = reportText(await status(network, 'zk2,zk1')).join('\n');
  assert.match(text, /^warning: ClickHouse gets no feature flags, because a member lacks/m);
});

const DISK = 'low on disk space; free disk space or enlarge the volume.';
const ONE_MORE = 'The ensemble tolerates 1 more failure; no member is missing.';
const NO_MORE = 'The ensemble tolerates no more failures; no member is missing.';
const SUCCESSOR =
  'To let a voter with room take over, start the voters that are down, and run okapi drain --undo on those that are drained.';
const WRITES = 'The ensemble refuses writes that add data:';

/** Returns three members, of which the first leads, with these causes in `srvr`. */
function refusing(...causes: readonly string[]): ModelNetwork {
  const network = new ModelNetwork();
  for (const [at, server] of network.add('okapi', linesOf(1, 2, 3)).servers.entries()) {
    if (causes[at]) server.remarks = `Refusal causes: ${causes[at]}\n`;
  }
  return network;
}

for (const [title, causes, exitCode, text] of [
  [
    'a leader without disk space refuses for all',
    ['disk'],
    5,
    `${WRITES} zk1:2181 is ${DISK} ${SUCCESSOR} ${ONE_MORE}`,
  ],
  [
    'a follower without disk space is a warning',
    ['', 'disk'],
    3,
    `${ONE_MORE} Warning: zk2:2181 is ${DISK}`,
  ],
  [
    'the failure of the last member with disk space is not tolerated',
    ['', 'disk', 'disk'],
    3,
    `${NO_MORE} Warning: zk2:2181, zk3:2181 are ${DISK}`,
  ],
  [
    'all members without disk space are named',
    ['disk', 'disk', 'disk'],
    5,
    `${WRITES} zk1:2181, zk2:2181, zk3:2181 are ${DISK} ${SUCCESSOR} ${NO_MORE}`,
  ],
  [
    'a follower without memory stops the leader',
    ['followerMemory', '', 'memory'],
    5,
    /refuses writes.*zk1:2181 is leading a quorum that needs a follower .* zk3:2181 is low on memory/,
  ],
  [
    'a learner that refuses only its own clients is a warning',
    ['', 'memory'],
    3,
    /Warning: zk2:2181 is low on memory/,
  ],
  [
    'drained members are fine while one accepts clients',
    ['drained', 'drained'],
    0,
    `${ONE_MORE} Note: zk1:2181, zk2:2181 are drained; run okapi drain --undo when the work is done.`,
  ],
  [
    'a member at its limit of connections is a warning',
    ['', 'openFiles'],
    3,
    /Warning: zk2:2181 is at the limit on open files; raise/,
  ],
  [
    'different causes can leave no member for clients',
    ['leaderServes', 'drained', 'maxCnxns'],
    5,
    /^The ensemble refuses new clients: zk1:2181 .*leaderServes=no.*zk2:2181 is drained.*zk3:2181 is at the limit maxCnxns/,
  ],
  [
    'one client cannot fail the status',
    ['maxClientCnxns', 'maxClientCnxns', 'maxClientCnxns'],
    0,
    ONE_MORE,
  ],
  ['a cause of a later release is ignored', ['later'], 0, ONE_MORE],
] as const) {
  test(title, async () => {
    const { verdict } = await status(refusing(...causes), 'zk2');
    assert.equal(verdict.exitCode, exitCode);
    if (typeof text === 'string') assert.equal(verdict.text, text);
    else assert.match(verdict.text, text);
  });
}

test('drained members of 0.5.0 refuse clients, and a witness or a missing member takes none', async () => {
  for (const change of [{ isWitness: true }, { state: 'down' }]) {
    const network = new ModelNetwork();
    const [one, two, three] = network.add('okapi', linesOf(1, 2, 3)).servers;
    for (const it of [one!, two!]) it.remarks = 'Draining: clients are moved to other servers\n';
    Object.assign(three!, change);
    const { exitCode, refuses } = (await status(network, 'zk1')).verdict;
    assert.deepEqual([exitCode, refuses], [5, ['clients']]);
  }
});

test('the table and the JSON have the causes, also for a single server', async () => {
  const network = refusing('disk, drained', 'disk');
  assert.match(reportText(await status(network, 'zk1'))[1]!, / low on disk space, drained$/);
  const leader = await status(network, 'zk1', false);
  const [row, result] = reportJson(leader) as Record<string, unknown>[];
  assert.deepEqual(row!['refusalCauses'], ['disk', 'drained']);
  assert.doesNotMatch(leader.verdict.text, /serves clients/);
  assert.deepEqual([leader.verdict.exitCode, result!['refuses']], [5, ['writes', 'clients']]);
  assert.equal((await status(network, 'zk2', false)).verdict.exitCode, 3);
});

test('a follower alone does not prove that the ensemble serves, but the leader does', async () => {
  for (const [host, text] of [
    [
      'zk2',
      /^It is unknown whether the ensemble has a quorum: .* neither that leader nor a quorum/,
    ],
    ['zk1', /^The ensemble (serves clients|tolerates)/],
  ] as const) {
    const network = refusing();
    const askWord = network.askWord.bind(network);
    network.askWord = async (address, word) =>
      address.host === host ? askWord(address, word) : { kind: 'timeout', afterMs: 1000 };
    const { verdict } = await status(network, host);
    assert.match(verdict.text, text);
    if (host === 'zk2') assert.equal(verdict.exitCode, 3);
  }
});
