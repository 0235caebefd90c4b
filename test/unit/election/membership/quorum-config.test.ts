import { deepEqual, equal, ok, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { QuorumConfig, QuorumConfigError } from '../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import { decodeNotification } from '../../../../protocol/notification.ts';
import { readElectionRecording } from '../../../support/vectors/election-vectors.ts';

const MAJORITY = [
  'server.1=zk1:2888:3888:participant',
  'server.2=zk2:2888:3888:participant;0.0.0.0:2181',
  'server.10=zk10:2888:3888:observer',
  'version=100000000',
].join('\n');

const HIERARCHY = [
  'server.1=a:1:2:participant',
  'server.2=b:1:2:participant',
  'server.3=c:1:2:participant',
  'group.1=1:2',
  'group.2=3',
  'weight.1=1',
  'weight.2=4',
  'weight.3=0',
  'version=0',
].join('\n');

test('configurations that Apache ZooKeeper sent are parsed, and printed unchanged', () => {
  const ensembles = new Set<string>();
  for (const { ensemble, kind, bytes } of readElectionRecording()) {
    if (kind !== 'notification') continue;
    const config = decodeNotification(Buffer.from(bytes, 'hex'))?.config ?? '';
    equal(QuorumConfig.parse(config).text, config);
    ensembles.add(ensemble);
  }
  deepEqual([...ensembles], ['majority', 'reconfigEnabled', 'hierarchical', 'multiAddress']);
});

test('voters are the participants; a majority of them is a quorum', () => {
  const config = QuorumConfig.parse(MAJORITY);
  deepEqual([...config.voters], [1, 2]);
  deepEqual([...config.servers.keys()], [1, 2, 10]);
  deepEqual(config.version, { hi: 1, lo: 0 });
  equal(config.text, MAJORITY);
  const quorum = (...sids: number[]): boolean =>
    config.verifier.containsQuorum(new Set(sids.map(toServerId)));
  equal(quorum(1), false);
  equal(quorum(1, 10), false);
  equal(quorum(1, 2), true);
});

test('groups and weights result in hierarchical quorums', () => {
  const config = QuorumConfig.parse(HIERARCHY);
  equal(config.text, HIERARCHY);
  const quorum = (...sids: number[]): boolean =>
    config.verifier.containsQuorum(new Set(sids.map(toServerId)));
  equal(quorum(2), true);
  equal(quorum(1, 3), false);
  equal(config.verifier.weightOf(toServerId(3)), 0);
});

test('order, blanks and comments have no effect', () => {
  const config = QuorumConfig.parse(
    '# seen\r\nversion = 1f\r\n\r\nserver.2 = b:1:2\r\nserver.1=a:1:2:PARTICIPANT\n',
  );
  equal(config.text, 'server.1=a:1:2:participant\nserver.2=b:1:2:participant\nversion=1f');
});

test('a voter has weight 1 when none is configured', () => {
  const config = QuorumConfig.parse('server.1=a:1:2\nserver.2=b:1:2\ngroup.1=1:2\nweight.1=3');
  equal(config.verifier.weightOf(toServerId(2)), 1);
  ok(config.text.includes('weight.1=3\nweight.2=1\nversion=0'));
});

const SAME: readonly (readonly [what: string, a: string, b: string, equal: boolean])[] = [
  ['the same text', MAJORITY, MAJORITY, true],
  ['the same version', MAJORITY, 'server.5=x:1:2\nversion=100000000', true],
  [
    'the same servers, another version',
    MAJORITY,
    MAJORITY.replace(/version=.*/, 'version=2'),
    true,
  ],
  ['another server, another version', MAJORITY, 'server.5=x:1:2\nversion=2', false],
  [
    'another port',
    MAJORITY,
    MAJORITY.replace('zk1:2888', 'zk1:2889').replace('version=1', 'version=2'),
    false,
  ],
  [
    'another role',
    MAJORITY,
    MAJORITY.replace('observer', 'participant').replace('version=1', 'version=2'),
    false,
  ],
  [
    'other weights',
    HIERARCHY,
    HIERARCHY.replace('weight.2=4', 'weight.2=5').replace('version=0', 'version=1'),
    false,
  ],
];

for (const [what, a, b, expected] of SAME) {
  test(`${what}: ${expected ? 'equal' : 'not equal'}`, () => {
    equal(QuorumConfig.parse(a).equals(QuorumConfig.parse(b)), expected);
    equal(QuorumConfig.parse(b).equals(QuorumConfig.parse(a)), expected);
  });
}

const REFUSED: readonly (readonly [what: string, text: string, says: RegExp])[] = [
  ['nothing', '', /no server is a participant/],
  ['observers alone', 'server.1=a:1:2:observer', /no server is a participant/],
  ['a line without =', 'server.1', /"server\.1" is not a line/],
  ['another key', 'server.1=a:1:2\nclientPort=2181', /"clientPort=2181" is not a line/],
  ['a version that is no number', 'server.1=a:1:2\nversion=x', /"version=x"/],
  ['a version above 64 bits', 'server.1=a:1:2\nversion=10000000000000000', /"version=1/],
  ['a server line that is none', 'server.1=a', /server\.1=a is not host:port/],
  ['a sid that is none', 'server.x=a:1:2', /"server\.x=a:1:2"/],
  ['a weight that is none', 'server.1=a:1:2\ngroup.1=1\nweight.1=-1', /"weight\.1=-1"/],
  ['a group of none', 'server.1=a:1:2\ngroup.1=', /"group\.1="/],
  [
    'a server in two groups',
    'server.1=a:1:2\ngroup.1=1\ngroup.2=1',
    /server 1 is in group\.1 and in group\.2/,
  ],
  ['a voter in no group', 'server.1=a:1:2\nserver.2=b:1:2\ngroup.1=1', /server 2 is in no group/],
  ['a weight and no group', 'server.1=a:1:2\nweight.1=1', /server 1 is in no group/],
];

for (const [what, text, says] of REFUSED) {
  test(`parse rejects ${what}`, () => {
    throws(
      () => QuorumConfig.parse(text),
      (error) => error instanceof QuorumConfigError && says.test(error.message),
    );
  });
}
