import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Config,
  ConfigError,
  fileNamedBy,
  type ParsedConfig,
  parseConfig,
  parseConfigOfData,
  warningsOfMember,
  withMyid,
} from '../../../config/config.ts';
import type { EnsembleConfig } from '../../../config/config-type.ts';
import { toServerId } from '../../../election/membership/server-id.ts';

const STATIC = 'dataDir=/data\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n';
const SERVERS = 'server.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n';
const MEMBER = STATIC + SERVERS;

function parse(text: string, dynamicText: string | null = null): ParsedConfig {
  return parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map(), dynamicText });
}

function ensemble(text: string): EnsembleConfig {
  const { ensemble: found } = parse(text).config;
  assert.ok(found !== null, text);
  return found;
}

/** Returns the lines of the error that `action` throws. */
function problems(action: () => unknown): string[] {
  try {
    action();
    return [];
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    return error.message.split('\n');
  }
}

test('parseConfig uses the defaults of Apache ZooKeeper for a member of an ensemble', () => {
  const { config, warnings } = parse(MEMBER);
  assert.deepEqual(warnings, []);
  assert.deepEqual(
    config.servers.map(({ id }) => id),
    [1, 2, 3],
  );
  const { quorum, ...rest } = config.ensemble!;
  assert.equal(
    quorum.text,
    'server.1=a:2888:3888:participant\nserver.2=b:2888:3888:participant\nserver.3=c:2888:3888:participant\nversion=0',
  );
  assert.deepEqual(rest, {
    proposed: null,
    hasServerLinesInFile: true,
    stored: null,
    overridden: null,
    declared: null,
    standaloneEnabled: true,
    oraclePath: null,
    multiAddressEnabled: false,
    initLimitTicks: 10,
    syncLimitTicks: 5,
    connectLimitTicks: 10,
    connectRetryDelayMs: 100,
    witnesses: new Set(),
    listensOnAllIps: false,
    tls: null,
    sasl: null,
    electionConnectTimeoutMs: 5000,
    electionPortBindRetryCount: 3,
    minNotificationIntervalMs: 200,
    maxNotificationIntervalMs: 60_000,
    leaderServes: true,
    maxTimeToWaitForEpochMs: null,
    maxConcurrentSnapSyncs: 10,
    maxConcurrentDiffSyncs: 100,
    forceSnapshotSync: false,
    commitLogCount: 500,
    snapshotSizeFactor: 0.33,
    learnerQueueLimitBytes: null,
    observerLogs: true,
    observerReconnectDelayMs: 0,
    rebalancesClients: false,
    observerElectionDelayMs: 200,
    observerMasterPort: null,
    observerMasterLimitBytes: 32 * 1024 * 1024,
  } satisfies Omit<EnsembleConfig, 'quorum'>);
});

test('parseConfig converts each key of an ensemble to the unit of its field', () => {
  const cases: readonly [line: string, expected: Partial<EnsembleConfig>][] = [
    ['connectToLearnerMasterLimit=3', { connectLimitTicks: 3 }],
    ['leaderConnectDelayDuringRetryMs=50', { connectRetryDelayMs: 50 }],
    ['quorumListenOnAllIPs=true', { listensOnAllIps: true }],
    ['cnxTimeout=1000', { electionConnectTimeoutMs: 1000 }],
    ['electionPortBindRetry=7', { electionPortBindRetryCount: 7 }],
    ['electionPortBindRetry=0', { electionPortBindRetryCount: null }],
    ['fastleader.minNotificationInterval=20', { minNotificationIntervalMs: 20 }],
    ['fastleader.maxNotificationInterval=900', { maxNotificationIntervalMs: 900 }],
    ['rebalanceClients=true', { rebalancesClients: true }],
    ['leaderServes=no', { leaderServes: false }],
    ['leader.maxTimeToWaitForEpoch=0', { maxTimeToWaitForEpochMs: 0 }],
    ['leader.maxConcurrentSnapSyncs=2', { maxConcurrentSnapSyncs: 2 }],
    ['leader.maxConcurrentDiffSyncs=3', { maxConcurrentDiffSyncs: 3 }],
    ['forceSnapshotSync=true', { forceSnapshotSync: true }],
    ['witness=3', { witnesses: new Set([toServerId(3)]) }],
    ['commitLogCount=1000', { commitLogCount: 1000 }],
    ['commitLogCount=10', { commitLogCount: 500 }],
    ['snapshotSizeFactor=0', { snapshotSizeFactor: 0 }],
    ['snapshotSizeFactor=-1', { snapshotSizeFactor: null }],
    ['learnerQueueLimitInKb=4', { learnerQueueLimitBytes: 4096 }],
    ['syncEnabled=false', { observerLogs: false }],
    ['syncEnabled=false\nobserver.syncEnabled=true', { observerLogs: true }],
    ['observer.syncEnabled=false', { observerLogs: false }],
    ['observer.reconnectDelayMs=5', { observerReconnectDelayMs: 5 }],
    ['observer.election.DelayMs=6', { observerElectionDelayMs: 6 }],
    ['observerMasterPort=2191', { observerMasterPort: 2191 }],
    ['observerMaster.sizeLimit=100', { observerMasterLimitBytes: 100 }],
  ];
  for (const [line, expected] of cases) {
    const changed = ensemble(MEMBER + line);
    for (const [field, value] of Object.entries(expected)) {
      assert.deepEqual(changed[field as keyof EnsembleConfig], value, `${field} of ${line}`);
    }
  }
});

test('parseConfig rejects a server line in another case', () => {
  const expected = [': SERVER.1 is not a known key: upper and lower case count; write server.1'];
  const lines = SERVERS.replace('server.1', 'SERVER.1');
  assert.deepEqual(
    problems(() => parse(STATIC + lines)),
    expected.map((text) => `zoo.cfg:5${text}`),
  );
  assert.deepEqual(
    problems(() => parse(`${STATIC}dynamicConfigFile=/d`, lines)),
    expected.map((text) => `/d:1${text}`),
  );
});

test('parseConfig returns an ensemble for two participants, or for one with standaloneEnabled=false', () => {
  const cases: readonly [lines: string, isEnsemble: boolean][] = [
    ['', false],
    ['server.1=a:2888:3888', false],
    ['server.1=a:2888:3888\nstandaloneEnabled=false', true],
    ['server.1=a:2888:3888\nserver.2=b:2888:3888:observer\nstandaloneEnabled=false', true],
    ['server.1=a:2888:3888\nserver.2=b:2888:3888', true],
    [`${SERVERS}server.4=d:2888:3888:observer`, true],
  ];
  for (const [lines, isEnsemble] of cases) {
    assert.equal(parse(STATIC + lines).config.ensemble !== null, isEnsemble, lines);
  }
});

test('parseConfig keeps the order of the addresses of a server', () => {
  const { servers } = parse(`${MEMBER}server.4=z:2888:3888|d:2889:3889`).config;
  assert.deepEqual(
    servers[3]?.addresses.map(({ host }) => host),
    ['z', 'd'],
  );
});

test('parseConfig reads groups and weights', () => {
  const { verifier } = ensemble(`${MEMBER}group.1=1:2\ngroup.2=3\nweight.2=0`).quorum;
  const [one, two, three] = [...verifier.voters];
  assert.deepEqual(
    [one!, two!, three!].map((id) => verifier.weightOf(id)),
    [1, 0, 1],
  );
  assert.equal(verifier.containsQuorum(new Set([one!, two!])), false);
  assert.equal(verifier.containsQuorum(new Set([one!, three!])), true);
});

const POINTER = 'dynamicConfigFile=/etc/zoo.cfg.dynamic.10000001f\n';

test('parseConfig reads server lines from dynamicConfigFile, and the version from its name', () => {
  const options = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };
  assert.equal(fileNamedBy('dynamicConfigFile', STATIC, options), null);
  const file = '/etc/zoo.cfg.dynamic.10000001f';
  assert.equal(fileNamedBy('dynamicConfigFile', STATIC + POINTER, options), file);
  const { config, warnings } = parse(STATIC + POINTER, SERVERS);
  assert.deepEqual(warnings, []);
  assert.deepEqual(config.ensemble?.quorum.version, { hi: 1, lo: 0x1f });
  const unnumbered = parse(`${STATIC}dynamicConfigFile=/etc/zoo.cfg.dynamic`, SERVERS);
  assert.deepEqual(unnumbered.config.ensemble?.quorum.version, { hi: 0, lo: 0 });
  const alone = parse(STATIC + POINTER, 'server.1=a:2888:3888');
  assert.deepEqual([alone.config.servers.length, alone.config.ensemble], [1, null]);
});

test('parseConfig reads a change of the members that is not committed', () => {
  const proposedText = `${SERVERS}server.4=d:2888:3888\nversion=100000020`;
  const parsed = (text: string, proposed: string): EnsembleConfig | null => {
    const options = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };
    const texts = { dynamicText: text.includes(POINTER) ? SERVERS : null, proposedText: proposed };
    return parseConfig(text, { ...options, ...texts }).config.ensemble;
  };
  const changeable = `${STATIC}reconfigEnabled=true\n`;
  assert.equal(parsed(changeable + POINTER, proposedText)?.proposed?.servers.size, 4);
  const { config } = parseConfig(changeable + POINTER, {
    file: 'zoo.cfg',
    systemProperties: new Map(),
    dynamicText: SERVERS,
    proposedText,
  });
  assert.equal(withMyid(config, '4').serverId, 4, 'the change may need the vote of server 4');
  assert.equal(parsed(STATIC + POINTER, proposedText)?.proposed, null, 'reconfig is disabled');
  const older = proposedText.replace('100000020', '100000001');
  assert.equal(parsed(changeable + POINTER, older)?.proposed, null, 'it is older');
  const lines = parsed(changeable + SERVERS, proposedText);
  assert.deepEqual([lines?.proposed, lines?.quorum.version.lo], [null, 0], 'zoo.cfg has others');
  const named = parsed(changeable + SERVERS, `${SERVERS}version=100000000`);
  assert.deepEqual(
    [named?.proposed, named?.quorum.version.hi],
    [null, 1],
    'the same have a version',
  );
  assert.deepEqual(
    problems(() => parsed(changeable + POINTER, 'server.1=x')),
    [
      'zoo.cfg.dynamic.next: server.1=x is not host:port:electionPort or host:port:electionPort:role; restore the file, or remove it if all members have the same dynamicConfigFile',
    ],
  );
});

test('parseConfig reports errors of an ensemble with place and remedy', () => {
  const cases: readonly [text: string, problems: readonly string[], dynamicText?: string][] = [
    [
      `dataDir=/data\nclientPort=2181\n${SERVERS}`,
      [
        'zoo.cfg: initLimit is missing, and a member of an ensemble needs it; add initLimit=10',
        'zoo.cfg: syncLimit is missing, and a member of an ensemble needs it; add syncLimit=5',
      ],
    ],
    [
      `dataDir=/data\ninitLimit=10\nsyncLimit=5\n${SERVERS}`,
      ['zoo.cfg: clientPort is missing; add clientPort=2181'],
    ],
    [
      `${STATIC}server.1=a:2888:3888\nserver.2=b:2888:3888:observer`,
      [
        'zoo.cfg:6: server.2 is an observer, but there is one participant, which is not an ensemble; add server lines of participants, or standaloneEnabled=false for an ensemble of one',
      ],
    ],
    [
      `${STATIC}server.1=a:2888:3888:observer`,
      [
        'zoo.cfg:5: server.1 is an observer, but there is no participant, which is not an ensemble; add server lines of participants',
      ],
    ],
    [
      `${STATIC}standaloneEnabled=false`,
      [
        'zoo.cfg:5: standaloneEnabled=false needs a participant; add server.1=host:2888:3888, or remove it',
      ],
    ],
    [`${MEMBER}group.1=1:2`, ['zoo.cfg:8: server 3 is in no group; name it in a group line']],
    [
      `${MEMBER}group.1=1,2\nweight.1=-1\ngroup.x=3`,
      [
        'zoo.cfg:8: group.1=1,2 is not accepted; write the ids of its servers, as in 1:2:3',
        'zoo.cfg:9: weight.1=-1 is not accepted; write a whole number from 0',
        'zoo.cfg:10: group.x has no number after the dot; write group.1, group.2 and so on',
      ],
    ],
    [
      STATIC + POINTER,
      [
        'zoo.cfg:5: dynamicConfigFile=/etc/zoo.cfg.dynamic.10000001f cannot be read; name the file with the server lines',
      ],
    ],
    [
      MEMBER + POINTER,
      [
        'zoo.cfg:5: server.1 is ignored because dynamicConfigFile is set; move it to /etc/zoo.cfg.dynamic.10000001f, or remove dynamicConfigFile',
      ],
      SERVERS,
    ],
    [
      STATIC + POINTER,
      [
        '/etc/zoo.cfg.dynamic.10000001f:4: tickTime does not belong in the file of the server lines; move it to zoo.cfg',
        '/etc/zoo.cfg.dynamic.10000001f:5: version does not belong in the file of the server lines; remove it, because the name of the file contains it',
      ],
      `${SERVERS}tickTime=2000\nversion=1`,
    ],
  ];
  for (const [text, expected, dynamicText] of cases) {
    assert.deepEqual(
      problems(() => parse(text, dynamicText ?? null)),
      expected,
    );
  }
});

test('parseConfig accepts SASL between servers only as Apache ZooKeeper does', () => {
  const [enable, accept, dial] = ['enableSasl', 'serverRequireSasl', 'learnerRequireSasl'].map(
    (name) => `quorum.auth.${name}=true`,
  );
  const jaas = 'java.security.auth.login.config';
  const cases: readonly [lines: readonly (string | undefined)[], problem: string | null][] = [
    [[enable, `${jaas}=/jaas`], null],
    [[enable, accept, dial, `${jaas}=/jaas`], null],
    [[accept], `zoo.cfg:8: ${accept} needs ${enable}; add it`],
    [[dial], `zoo.cfg:8: ${dial} needs ${enable}; add it`],
    [[enable, accept, `${jaas}=/jaas`], `zoo.cfg:9: ${accept} needs ${dial}; add it`],
    // A warning.
    [[enable], null],
    [
      [enable, accept, dial],
      `zoo.cfg:8: ${enable} needs passwords or keytabs, and ${jaas} is missing; add ${jaas}=<file with the sections QuorumServer and QuorumLearner>`,
    ],
  ];
  for (const [lines, problem] of cases) {
    const text = MEMBER + lines.join('\n');
    assert.deepEqual(
      problems(() => parse(text)),
      problem === null ? [] : [problem],
    );
  }
});

test('parseConfigOfData accepts an invalid ensemble and returns its problems', () => {
  const text = `dataDir=/data\nsecureClientPort=2281\n${POINTER}${SERVERS}`;
  const options = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };
  const { config, startProblems } = parseConfigOfData(text, options);
  assert.equal(config.dataDir, '/data');
  assert.deepEqual(startProblems.map(({ key }) => key).toSorted(), [
    'server.1',
    'ssl.keyStore.location',
    'ssl.trustStore.location',
  ]);
  assert.deepEqual(parseConfigOfData(MEMBER, options).startProblems, []);
});

test('withMyid rejects a member of an ensemble when myid has no server line', () => {
  const cases: readonly [text: string | null, problem: string][] = [
    [
      null,
      '/data/myid: there is no such file; write into it which server line is this server’s: 1, 2, 3',
    ],
    [
      '4',
      '/data/myid: there is no line server.4; write which one is this server’s (1, 2, 3), or add it on every server',
    ],
  ];
  const { config } = parse(MEMBER);
  for (const [text, problem] of cases) {
    assert.deepEqual(
      problems(() => withMyid(config, text)),
      [problem],
    );
  }
  assert.equal(withMyid(config, '3\n').serverId, 3);
});

test('withMyid rejects ids above 254 when extendedTypesEnabled is true', () => {
  const lines = `${MEMBER}server.254=y:2888:3888\nserver.255=z:2888:3888\n`;
  const { config } = parse(`${lines}extendedTypesEnabled=true`);
  assert.equal(withMyid(config, '254').serverId, 254);
  assert.deepEqual(
    problems(() => withMyid(config, '255')),
    [
      '/data/myid: 255 is too large with extendedTypesEnabled=true; take a number up to 254, here and in the server line',
    ],
  );
  assert.equal(withMyid(parse(lines).config, '255').serverId, 255);
});

test('withMyid takes the client address of a member from its server line', () => {
  const lines = `dataDir=/data\ninitLimit=10\nsyncLimit=5
server.1=a:2888:3888;10.0.0.1:2183
server.2=b:2888:3888;2184
server.3=c:2888:3888
`;
  const place = ({ clientPort, clientPortAddress }: Config) => [clientPort, clientPortAddress];
  const { config } = parse(lines);
  assert.deepEqual(place(withMyid(config, '1')), [2183, '10.0.0.1']);
  assert.deepEqual(place(withMyid(config, '2')), [2184, null]);
  assert.deepEqual(
    problems(() => withMyid(config, '3')),
    ['zoo.cfg: clientPort is missing, and server.3 has no client port; add clientPort=2181'],
  );
  const both = parse(`${lines}clientPort=2183`).config;
  assert.deepEqual(place(withMyid(both, '1')), [2183, '10.0.0.1']);
  assert.deepEqual(place(withMyid(both, '3')), [2183, null]);
  assert.deepEqual(
    problems(() => withMyid(both, '2')),
    ['zoo.cfg: clientPort=2183 but server.2 says 2184; make them equal'],
  );
});

test('warningsOfMember reports a peerType that differs from the role in the server line', () => {
  const { config } = parse(`${MEMBER}server.4=d:2888:3888:observer\npeerType=observer`);
  assert.deepEqual(warningsOfMember(withMyid(config, '4'), '4'), []);
  assert.deepEqual(
    warningsOfMember(withMyid(config, '1'), '1').map(({ message }) => message),
    [
      'zoo.cfg: peerType=observer but server.1 is a line of a participant, which counts; remove peerType, or change the line on every server',
    ],
  );
  assert.deepEqual(warningsOfMember(withMyid(parse(MEMBER).config, '1'), '1'), []);
});

test('an invalid witness also prevents the start of a standalone server', () => {
  const options = { file: 'zoo.cfg', systemProperties: new Map() };
  const text = 'dataDir=/data\nclientPort=2181\nwitness=a\n';
  assert.throws(() => parseConfig(text, options), /witness=a is not accepted/);
});

test('withMyid refuses a clientPortAddress that reconfigEnabled would replace by all addresses', () => {
  const addressOf = (address: string, client: string, isEnabled: boolean): string | null => {
    const lines = `clientPortAddress=${address}\nreconfigEnabled=${isEnabled}\n`;
    const servers = SERVERS.replace('3888', `3888${client}`);
    return withMyid(parse(STATIC + lines + servers).config, '1').clientPortAddress;
  };
  for (const client of [';2181', ';0.0.0.0:2181']) {
    assert.deepEqual(
      problems(() => addressOf('10.0.0.1', client, true)),
      [
        'zoo.cfg: clientPortAddress=10.0.0.1 but server.1 says all addresses, which counts with reconfigEnabled=true; end that line with ;10.0.0.1:2181 on every server, or remove clientPortAddress',
      ],
    );
    assert.equal(addressOf('10.0.0.1', client, false), '10.0.0.1');
    assert.equal(addressOf('0.0.0.0', client, true), null);
  }
  assert.throws(() => addressOf('::1', ';2181', true), /with ;\[::1\]:2181 on every server/);
  assert.equal(addressOf('10.0.0.1', ';10.0.0.1:2181', true), '10.0.0.1');
  assert.equal(addressOf('10.0.0.1', '', true), '10.0.0.1');
});

test('an ensemble of witnesses alone is refused', () => {
  assert.deepEqual(
    problems(() => parse(`${MEMBER}witness=1,2,3`)),
    ['zoo.cfg:8: witness=1,2,3 leaves no participant with data, so none could lead; remove an id'],
  );
});
