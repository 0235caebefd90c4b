import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import {
  FOUR_LETTER_WORDS,
  type FourLetterWord,
  fourLetterWordOfCode,
} from '../../../../../config/four-letter-words.ts';
import { notWhitelisted } from '../../../../../protocol/admin-words.ts';
import { int64FromNumber, int64ToHex } from '../../../../../protocol/int64.ts';
import { BufferStats } from '../../../../../server/metrics/buffer-stats.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { ServerStats } from '../../../../../server/metrics/server-stats.ts';
import { environmentOf } from '../../../../../server/ops/admin/environment.ts';
import { fourLetterWord } from '../../../../../server/ops/admin/four-letter-word.ts';
import { fullVersion } from '../../../../../server/ops/admin/version.ts';
import type {
  MemberStatus,
  NotServingStatus,
  ServingStatus,
} from '../../../../../server/server-status.ts';
import { OWN_METRICS } from '../../../../support/own-metrics.ts';
import { inRepository } from '../../../../support/repository.ts';
import {
  A,
  CONNECTION_A,
  CONNECTION_B,
  connection,
  id,
  NOTHING_ANSWERED,
  serving,
} from './serving-status.ts';

const RECORDINGS = inRepository('test/support/vectors/four-letter-words');

function recorded(name: string): string {
  return readFileSync(path.join(RECORDINGS, `${name}.txt`), 'utf8');
}

/** Traffic of the recording: latency 0/1.6183/16. */
function trafficOfRecording(received: number, sent: number): ServerStats {
  const stats = new ServerStats(new ServerMetrics());
  // 317 requests with 513 ms together.
  for (const ms of [0, 16, ...Array(182).fill(2), ...Array(133).fill(1)]) stats.latencyMs.add(ms);
  stats.packetsReceived = received;
  stats.packetsSent = sent;
  return stats;
}

const NONE = {
  connectionCount: 0,
  pathCount: 0,
  totalCount: 0,
  bySession: [],
  byPath: [],
} as const;

const GOLDEN: readonly [recording: string, word: FourLetterWord, status: ServingStatus][] = [
  [
    'srvr',
    'srvr',
    serving({
      stats: trafficOfRecording(319, 322),
      connections: [CONNECTION_A, CONNECTION_B, connection(44310, [1, 0])],
    }),
  ],
  [
    'stat',
    'stat',
    serving({
      stats: trafficOfRecording(320, 323),
      connections: [CONNECTION_B, connection(44326, [1, 0]), CONNECTION_A],
    }),
  ],
  ['conf', 'conf', serving()],
  ['dirs', 'dirs', serving()],
  [
    'cons',
    'cons',
    serving({ connections: [connection(44340, [1, 0]), CONNECTION_B, CONNECTION_A] }),
  ],
  [
    'cons-after-crst',
    'cons',
    serving({
      connections: [
        connection(44444, [1, 0]),
        connection(44306, [0, 0], { ...CONNECTION_B.session!, ...NOTHING_ANSWERED }),
        connection(44294, [0, 0], { ...CONNECTION_A.session!, ...NOTHING_ANSWERED }),
      ],
    }),
  ],
  ['isro', 'isro', serving()],
  ['wchs', 'wchs', serving()],
  ['wchc', 'wchc', serving()],
  ['wchp', 'wchp', serving()],
  ['wchs-without-sessions', 'wchs', serving({ watches: NONE })],
  ['wchc-without-sessions', 'wchc', serving({ watches: NONE })],
  ['wchp-without-sessions', 'wchp', serving({ watches: NONE })],
  ['dump', 'dump', serving()],
  [
    'dump-without-sessions',
    'dump',
    serving({
      sessionExpiry: serving().sessionExpiry!.map((bucket) => ({ ...bucket, members: [] })),
      ephemerals: [],
      connectionExpiry: [
        {
          monotonicMs: 0,
          expiresAtMs: serving().connectionExpiry[0]!.expiresAtMs,
          members: [connection(44488, [1, 0])],
        },
      ],
    }),
  ],
  ['hash', 'hash', serving()],
  ['gtmk', 'gtmk', serving()],
  ['crst', 'crst', serving()],
  ['srst', 'srst', serving()],
];

for (const [recording, word, status] of GOLDEN) {
  test(`${recording} equals the answer of Apache ZooKeeper byte for byte`, () => {
    assert.equal(fourLetterWord(word, status), recorded(recording));
  });
}

/** Keys that Apache ZooKeeper does not have. */
const OWN_KEYS = OWN_METRICS.map((name) => `zk_${name}`);

test('mntr of a fresh server has the keys that Apache ZooKeeper has, with numbers of the same kind', () => {
  const kinds = (text: string): string[] =>
    text
      .trimEnd()
      .split('\n')
      .filter((line) => !OWN_KEYS.includes(line.split('\t')[0]!))
      .map((line) => {
        const [key, value = ''] = line.split('\t');
        return `${key} ${/^-?\d+$/.test(value) ? 'integer' : /^\d+\.\d+$/.test(value) ? 'double' : value}`;
      })
      .sort();
  // The recording is of 3.9. test/compat/monitoring/op-counts.test.ts compares the keys that 3.10
  // adds.
  const shown = kinds(
    fourLetterWord('mntr', serving()).replace(/^zk_(op_count|ttl_node)_.*\n/gm, ''),
  );
  const expected = kinds(recorded('mntr-fresh'));
  const unknown = shown.filter((it) => !expected.includes(it));
  assert.deepEqual(unknown, [], "neither as in Apache's mntr nor one of Okapi's own");
  assert.deepEqual(shown, expected);
});

test('mntr prints the metrics of namespaces and quotas with their key', () => {
  const serverMetrics = new ServerMetrics();
  const stats = new ServerStats(serverMetrics);
  serverMetrics.read_per_namespace.add('app', 80);
  serverMetrics.show({ quota_count_limit_per_namespace: () => [[{ key: 'app' }, 5]] });
  const lines = fourLetterWord('mntr', serving({ stats, metrics: serverMetrics })).split('\n');
  assert.ok(lines.includes('zk_avg_app_read_per_namespace\t80.0'));
  assert.ok(lines.includes('zk_app_quota_count_limit_per_namespace\t5'));
});

test('srvr reports the read-only mode when the server is read-only', () => {
  const status = serving({ mode: 'read-only' });
  assert.equal(fourLetterWord('isro', status), 'ro');
  assert.match(
    fourLetterWord('srvr', status),
    /UTC\nREAD-ONLY mode; serving only read-only clients\nLatency .*\nMode: read-only\n/s,
  );
});

test('srvr prints the proposal sizes when the server is the leader', () => {
  const proposals = new BufferStats();
  const status = serving({
    mode: 'leader',
    member: { peerState: 'leading - broadcast', observerMasterId: null, proposals },
  });
  assert.match(fourLetterWord('srvr', status), /\nProposal sizes last\/min\/max: -1\/-1\/-1\n$/);
  proposals.add(48);
  assert.match(fourLetterWord('srvr', status), /\nProposal sizes last\/min\/max: 48\/48\/48\n$/);
});

test('mntr prints the state of a member, and the observer master of an observer', () => {
  const asked = (member: MemberStatus | null): string =>
    fourLetterWord('mntr', serving({ member })).split('\n').slice(2, 4).join(' ');
  const follower = {
    peerState: 'following - broadcast',
    observerMasterId: null,
    proposals: null,
  };
  const observer = { peerState: 'observing - broadcast', observerMasterId: 3, proposals: null };
  assert.match(asked(follower), /^zk_peer_state\tfollowing - broadcast zk_(?!observer_master_id)/);
  assert.equal(asked(observer), 'zk_peer_state\tobserving - broadcast zk_observer_master_id\t3');
  assert.doesNotMatch(fourLetterWord('mntr', serving()), /peer_state|observer_master_id/);
});

test('conf prints the ensemble of a member, and its current members while there is a quorum', () => {
  const { conf } = serving();
  const ensemble = {
    initLimitTicks: 60,
    syncLimitTicks: 20,
    electionPort: 34957,
    quorumPort: 40339,
    isObserver: false,
    membership: 'server.3=127.0.0.1:40339:34957:participant\nversion=0',
  };
  const confOf = (changes: Partial<typeof ensemble> | { membership: null }): string =>
    fourLetterWord(
      'conf',
      serving({ conf: { ...conf, serverId: 3, ensemble: { ...ensemble, ...changes } } }),
    );
  const [, member] = confOf({}).split('serverId=3\n');
  assert.equal(
    member,
    'initLimit=60\nsyncLimit=20\nelectionAlg=3\nelectionPort=34957\nquorumPort=40339\npeerType=0\n' +
      'membership: \nserver.3=127.0.0.1:40339:34957:participant\nversion=0',
  );
  assert.match(confOf({ isObserver: true }), /\npeerType=1\n/);
  assert.match(confOf({ membership: null }), /\npeerType=0\n$/);
});

test('dump lists the sessions of the ensemble without expiry times when the server is a learner', () => {
  const globalSessions = [
    { id: id('400001257380000'), timeoutMs: 10_000 },
    { id: id('100001250bf0000'), timeoutMs: 4000 },
  ];
  const sessions = (changes: Partial<ServingStatus>): string =>
    fourLetterWord('dump', serving({ globalSessions, ...changes })).split('ephemeral nodes')[0]!;
  const global = 'Global Sessions(2):\n0x100001250bf0000\t4000ms\n0x400001257380000\t10000ms\n';
  assert.equal(sessions({ sessionExpiry: null }), `SessionTracker dump:\n${global}`);
  const localSessionExpiry = [
    { monotonicMs: 0, expiresAtMs: Date.UTC(2026, 11, 17, 15, 54, 49), members: [A] },
  ];
  const local = `Local Session Sets (1)/(1):\n1 expire at Thu Dec 17 15:54:49 UTC 2026:\n\t0x${int64ToHex(A)}\n`;
  assert.equal(
    sessions({ sessionExpiry: null, localSessionExpiry }),
    `SessionTracker dump:\n${local}${global}`,
  );
  assert.equal(
    sessions({ sessionExpiry: [], localSessionExpiry }),
    `SessionTracker dump:\n${local}Global Session Sets (0)/(0):\n`,
  );
});

test('four-letter words return the available facts when the server is not serving', () => {
  const status: NotServingStatus = {
    serving: false,
    loading: 'reading the checkpoint, 3 MB',
    position: null,
    environment: [['host.name', 'localhost']],
    traceMask: int64FromNumber(306),
  };
  const line = 'This ZooKeeper instance is not currently serving requests';
  const others: Partial<Record<FourLetterWord, string>> = {
    ruok: 'imok',
    envi: 'Environment:\nhost.name=localhost\n',
    gtmk: '306',
    stmk: '306',
    isro: 'null',
    hash: line,
  };
  for (const word of FOUR_LETTER_WORDS) {
    assert.equal(fourLetterWord(word, status), others[word] ?? `${line}\n`, word);
  }
  assert.equal(fourLetterWord('load', status), 'reading the checkpoint, 3 MB');
  assert.equal(fourLetterWord('load', { ...status, loading: null }), '');
  assert.equal(fourLetterWord('load', serving()), '');
  assert.equal(fourLetterWord('zxid', status), '');
  const position = { epoch: 5, zxid: { hi: 4, lo: 18 } };
  assert.equal(fourLetterWord('zxid', { ...status, position }), 'epoch=5\nzxid=0x400000012\n');
  assert.equal(fourLetterWord('zxid', serving()), '');
});

test('envi uses the names of Apache ZooKeeper', () => {
  const environment = environmentOf({
    version: fullVersion('0.1.0', Date.UTC(2026, 1, 11, 20, 18)),
    hostName: 'zk1',
    nodeVersion: 'v20.19.0',
    nodePath: '/usr/bin/node',
    temporaryDir: '/var/tmp',
    osName: 'Linux',
    osArch: 'x64',
    osVersion: '6.1',
    userName: 'zookeeper',
    userHome: '/var/lib/zookeeper',
    workingDir: '/',
    freeMemoryBytes: 253_755_392,
    maxMemoryBytes: 0x1000_0000,
    totalMemoryBytes: 0x1000_0000,
  });
  assert.equal(
    fourLetterWord('envi', serving({ environment })),
    `Environment:
zookeeper.version=3.9.7-okapi.0.1.0, built on 2026-02-11 20:18 UTC
host.name=zk1
java.version=<NA>
java.vendor=<NA>
java.home=<NA>
java.class.path=<NA>
java.library.path=<NA>
java.io.tmpdir=/var/tmp
java.compiler=<NA>
os.name=Linux
os.arch=x64
os.version=6.1
user.name=zookeeper
user.home=/var/lib/zookeeper
user.dir=/
os.memory.free=242MB
os.memory.max=256MB
os.memory.total=256MB
jvm.memory.free=242MB
jvm.memory.max=256MB
jvm.memory.total=256MB
node.version=v20.19.0
node.path=/usr/bin/node
`,
  );
});

test('a four-letter word is recognized by the first four bytes of a connection', () => {
  for (const word of FOUR_LETTER_WORDS) {
    assert.equal(fourLetterWordOfCode(Buffer.from(word).readInt32BE(0)), word);
  }
  assert.equal(fourLetterWordOfCode(Buffer.from('fff4fffd', 'hex').readInt32BE(0)), 'telnet close');
  assert.equal(fourLetterWordOfCode(45), undefined);
  assert.equal(fourLetterWordOfCode(Buffer.from('RUOK').readInt32BE(0)), undefined);
});

test('a four-letter word is rejected with a message when it is not in the whitelist', () => {
  assert.equal(
    notWhitelisted('mntr'),
    'mntr is not executed because it is not in the whitelist.\n',
  );
});
