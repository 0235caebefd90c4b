import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJaasFile } from '../../../../../security/jaas-file.ts';
import { needsPosix } from '../../../../support/platform.ts';
import { linesWith, planOf as planIn, type Texts } from './planned-container.ts';

const skip = needsPosix('container images');

/**
 * The settings of the file that bitnami/zookeeper:3.9 writes with ALLOW_ANONYMOUS_LOGIN=yes, except
 * for purgeInterval, which is 0 there, and for history.retainHours.
 */
const DEFAULT_FILE = `4lw.commands.whitelist=srvr, mntr
admin.enableServer=false
admin.serverPort=8080
autopurge.purgeInterval=1
autopurge.snapRetainCount=3
clientPort=2181
dataDir=/bitnami/zookeeper/data
history.retainHours=24
initLimit=10
maxClientCnxns=60
maxCnxns=0
maxSessionTimeout=40000
preAllocSize=65536
quorumListenOnAllIPs=false
reconfigEnabled=false
snapCount=100000
syncLimit=5
tickTime=2000`;

const PROMETHEUS = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';

function planOf(variables: Texts) {
  return planIn({ ALLOW_ANONYMOUS_LOGIN: 'yes', ...variables }, ['bitnami/']);
}

test('each variable of Bitnami’s image has the effect on zoo.cfg that it has there', {
  skip,
}, async () => {
  const cases: readonly [variables: Texts, ...lines: string[]][] = [
    [{}],
    [{ ZOO_SERVER_ID: '3' }],
    [{ ZOO_PORT_NUMBER: '2182' }, 'clientPort=2182'],
    [{ ZOO_TICK_TIME: '3000' }, 'tickTime=3000'],
    [{ ZOO_INIT_LIMIT: '20' }, 'initLimit=20'],
    [{ ZOO_SYNC_LIMIT: '9' }, 'syncLimit=9'],
    [{ ZOO_PRE_ALLOC_SIZE: '1024' }, 'preAllocSize=1024'],
    [{ ZOO_SNAPCOUNT: '5000' }, 'snapCount=5000'],
    [{ ZOO_MAX_CNXNS: '500' }, 'maxCnxns=500'],
    [{ ZOO_MAX_CLIENT_CNXNS: '0' }, 'maxClientCnxns=0'],
    [{ ZOO_MAX_SESSION_TIMEOUT: '60000' }, 'maxSessionTimeout=60000'],
    [{ ZOO_AUTOPURGE_INTERVAL: '0' }, 'autopurge.purgeInterval=0'],
    [{ ZOO_AUTOPURGE_RETAIN_COUNT: '9' }, 'autopurge.snapRetainCount=9'],
    [{ ZOO_4LW_COMMANDS_WHITELIST: 'ruok' }, '4lw.commands.whitelist=ruok'],
    [{ ZOO_DATA_LOG_DIR: '%/datalog' }, 'dataLogDir=/datalog'],
    [{ ZOO_RECONFIG_ENABLED: 'yes' }, 'reconfigEnabled=true'],
    [{ ZOO_LISTEN_ALLIPS_ENABLED: 'TRUE' }, 'quorumListenOnAllIPs=true'],
    [{ ZOO_ENABLE_ADMIN_SERVER: '1' }, 'admin.enableServer=true'],
    [{ ZOO_ADMIN_SERVER_PORT_NUMBER: '8081' }, 'admin.serverPort=8081'],
    [{ ZOO_PEER_TYPE: 'observer' }, 'peerType=observer'],
    [{ ZOO_HEAP_SIZE: '512', ZOO_LOG_LEVEL: 'WARN' }],
    [{ ZOO_ENABLE_AUTH: 'no', ZOO_SERVER_USERS: 'a,b', ZOO_SERVER_PASSWORDS: 'c,d' }],
    [
      { ZOO_ENABLE_AUTH: 'yes', ZOO_SERVER_USERS: 'a', ZOO_SERVER_PASSWORDS: 'b' },
      'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      'java.security.auth.login.config=/opt/bitnami/zookeeper/conf/zoo_jaas.conf',
    ],
    [
      {
        ZOO_ENABLE_QUORUM_AUTH: 'yes',
        ZOO_QUORUM_SERVER_USERS: 'a',
        ZOO_QUORUM_SERVER_PASSWORDS: 'b',
        ZOO_QUORUM_LEARNER_USER: 'a',
        ZOO_QUORUM_LEARNER_PASSWORD: 'b',
      },
      'java.security.auth.login.config=/opt/bitnami/zookeeper/conf/zoo_jaas.conf',
      'quorum.auth.enableSasl=true',
      'quorum.auth.learnerRequireSasl=true',
      'quorum.auth.serverRequireSasl=true',
    ],
    [{ ZOO_SERVERS: 'zk1:2888:3888::1' }],
    [
      {
        ZOO_SERVERS: 'zk1:2888:3888::4, zk2:2888:3888:participant::5, zk3:2888:3888:observer::7',
        ZOO_PORT_NUMBER: '2182',
        ZOO_SERVER_ID: '4',
      },
      'clientPort=2182',
      'server.4=zk1:2888:3888',
      'server.5=zk2:2888:3888:participant',
      'server.7=zk3:2888:3888:observer',
    ],
    [
      { ZOO_SERVERS: 'zk1:2888:3888 zk2:2888:3888;zk3:2888:3888' },
      'server.1=zk1:2888:3888',
      'server.2=zk2:2888:3888',
      'server.3=zk3:2888:3888',
    ],
    [
      { ZOO_ENABLE_PROMETHEUS_METRICS: 'yes', ZOO_PROMETHEUS_METRICS_PORT_NUMBER: '9141' },
      `metricsProvider.className=${PROMETHEUS}`,
      'metricsProvider.exportJvmInfo=true',
      'metricsProvider.httpPort=9141',
    ],
    [
      { ZOO_CFG_autopurge_retainSizeInKb: '4096', ZOO_CFG_tickTime: '1000' },
      'autopurge.retainSizeInKb=4096',
      'tickTime=1000',
    ],
  ];
  for (const [variables, ...lines] of cases) {
    const what = JSON.stringify(variables);
    const file = /autopurge/i.test(what) ? DEFAULT_FILE.replace(/history.*\n/, '') : DEFAULT_FILE;
    assert.deepEqual((await planOf(variables)).lines, linesWith(file, lines), what);
  }
});

test('the JAAS file has the users of the variables', { skip }, async () => {
  const { jaas, rootOwners } = await planOf({
    ...{ ZOO_ENABLE_AUTH: 'yes', ZOO_SERVER_USERS: 'a,b', ZOO_SERVER_PASSWORDS: 'x"\\y;//z' },
    ...{ ZOO_ENABLE_QUORUM_AUTH: 'yes', ZOO_QUORUM_SERVER_USERS: 'zk' },
    ...{ ZOO_QUORUM_SERVER_PASSWORDS: 'p', ZOO_QUORUM_LEARNER_USER: 'zk' },
    ZOO_QUORUM_LEARNER_PASSWORD: 'p',
  });
  const { text } = jaas!;
  assert.deepEqual(rootOwners, ['a', 'b']);
  assert.deepEqual(
    [...parseJaasFile(text)].map(([name, [module]]) => [name, Object.fromEntries(module!.options)]),
    [
      ['Server', { user_a: 'x"\\y', user_b: '//z' }],
      ['QuorumServer', { user_zk: 'p' }],
      ['QuorumLearner', { username: 'zk', password: 'p' }],
    ],
  );
  assert.equal((await planOf({})).jaas, null);
});

test('data and number of a server are where Bitnami’s image has them', { skip }, async () => {
  const plan = await planOf({ ZOO_SERVER_ID: '3', ZOO_DATA_LOG_DIR: '%/datalog' });
  assert.equal(plan.configFile, '/opt/bitnami/zookeeper/conf/zoo.cfg');
  assert.deepEqual(plan.dataDirs, ['/bitnami/zookeeper/data', '/datalog']);
  assert.equal(plan.newId, '3');
});

test('a variable that would protect a server is an error that names it while that is impossible', {
  skip,
}, async () => {
  const secret = 'correct horse';
  const cases: readonly [variables: Texts, message: RegExp][] = [
    [{ ZOO_ENABLE_AUTH: 'yes' }, /^ZOO_ENABLE_AUTH=yes: .* ZOO_SERVER_USERS is missing; set it/],
    [
      { ZOO_ENABLE_AUTH: 'yes', ZOO_SERVER_USERS: 'a', ZOO_SERVER_PASSWORDS: secret },
      /^ZOO_SERVER_PASSWORDS has 2 passwords for 1 users; separate them by commas/,
    ],
    [{ ZOO_ENABLE_QUORUM_AUTH: 'yes' }, /^ZOO_ENABLE_QUORUM_AUTH=yes: ZOO_QUORUM_LEARNER_USER is/],
    [{ ALLOW_ANONYMOUS_LOGIN: 'no' }, /^ALLOW_ANONYMOUS_LOGIN is not set: .*; set ALLOW_/],
  ];
  for (const [variables, expected] of cases) {
    await assert.rejects(planOf(variables), ({ name, message }: Error) => {
      assert.equal(name, 'VariableError');
      assert.match(message, expected);
      assert.doesNotMatch(message, new RegExp(secret));
      return true;
    });
  }
});

test('an invalid list of servers is reported with the correct form', { skip }, async () => {
  const cases: readonly [servers: string, message: RegExp][] = [
    ['zk1 zk2', /^ZOO_SERVERS: zk1 is not accepted; write it as zk1:2888:3888$/],
    ['zk1:2888:3888::1,zk2:2888:3888', /^ZOO_SERVERS: zk2:2888:3888 is not accepted; .*::1$/],
  ];
  for (const [servers, message] of cases) {
    await assert.rejects(planOf({ ZOO_SERVERS: servers }), { message });
  }
});
