import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsPosix } from '../../../../support/platform.ts';
import { linesWith, planOf } from './planned-container.ts';

const skip = needsPosix('container images');

/**
 * The file that the image zookeeper:3.9 writes without variables, except for purgeInterval, which
 * is 0 there, and for history.retainHours.
 */
const DEFAULT_FILE = `dataDir=/data
dataLogDir=/datalog
tickTime=2000
initLimit=5
syncLimit=2
autopurge.snapRetainCount=3
autopurge.purgeInterval=1
history.retainHours=24
maxClientCnxns=60
standaloneEnabled=true
admin.enableServer=true
server.1=localhost:2888:3888;2181
`;

const THREE_SERVERS =
  'server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181';

test('each variable of the official image has the effect on zoo.cfg that it has there', {
  skip,
}, async () => {
  const cases: readonly [variable: string, value: string, ...lines: string[]][] = [
    ['ZOO_MY_ID', '1'],
    ['ZOO_TICK_TIME', '3000', 'tickTime=3000'],
    ['ZOO_INIT_LIMIT', '20', 'initLimit=20'],
    ['ZOO_SYNC_LIMIT', '10', 'syncLimit=10'],
    ['ZOO_MAX_CLIENT_CNXNS', '0', 'maxClientCnxns=0'],
    // Unlike there, Curator is not sent to localhost:2181.
    [
      'ZOO_STANDALONE_ENABLED',
      'false',
      'standaloneEnabled=false',
      'clientPort=2181',
      'server.1=localhost:2888:3888',
    ],
    ['ZOO_ADMINSERVER_ENABLED', 'false', 'admin.enableServer=false'],
    ['ZOO_AUTOPURGE_PURGEINTERVAL', '0', 'autopurge.purgeInterval=0'],
    ['ZOO_AUTOPURGE_SNAPRETAINCOUNT', '5', 'autopurge.snapRetainCount=5'],
    ['ZOO_4LW_COMMANDS_WHITELIST', 'srvr, mntr', '4lw.commands.whitelist=srvr, mntr'],
    ['ZOO_DATA_DIR', '%/srv/my data', 'dataDir=/srv/my data'],
    ['ZOO_DATA_LOG_DIR', '%/srv/log', 'dataLogDir=/srv/log'],
    ['ZOO_LOG_DIR', '/srv/messages'],
    ['JVMFLAGS', '-Xmx1g -Dzookeeper.snapCount=5'],
    ['ZOO_SERVERS', THREE_SERVERS, ...THREE_SERVERS.split(' ')],
    // The official image does not have this one.
    ['ZOO_CFG_jute_maxbuffer', '4194304', 'jute.maxbuffer=4194304'],
    [
      'ZOO_CFG_EXTRA',
      'metricsProvider.httpPort=7000\nsnapCount=50000 DigestAuthenticationProvider.digestAlg=SHA-256',
      'metricsProvider.httpPort=7000',
      'snapCount=50000',
      'DigestAuthenticationProvider.digestAlg=SHA-256',
    ],
  ];
  assert.deepEqual((await planOf({})).lines, linesWith(DEFAULT_FILE, []));
  for (const [variable, value, ...lines] of cases) {
    const plan = await planOf({ [variable]: value });
    const file = variable.includes('AUTOPURGE')
      ? DEFAULT_FILE.replace(/history.*\n/, '')
      : DEFAULT_FILE;
    assert.deepEqual(plan.lines, linesWith(file, lines), variable);
  }
});

test('ZOO_ADMINSERVER_ENABLED=client-port neither opens port 8080 nor removes its commands', {
  skip,
}, async () => {
  const { lines, warnings } = await planOf({ ZOO_ADMINSERVER_ENABLED: 'client-port' });
  assert.doesNotMatch(lines.join(), /admin/);
  assert.deepEqual(warnings, []);
});

test('the variables name the files of the container', { skip }, async () => {
  const { configFile, dataDirs } = await planOf({
    ZOO_CONF_DIR: '%/etc/zk',
    ZOO_DATA_DIR: '%/srv',
  });
  assert.equal(configFile, '/etc/zk/zoo.cfg');
  assert.deepEqual(dataDirs, ['/srv', '/datalog']);
});

test('a server has the number of ZOO_MY_ID, otherwise of the server line with its host name', {
  skip,
}, async () => {
  const hosts = 'server.1=zk-0.zk:2888:3888;2181 server.2=zk-1.zk:2888:3888;2181';
  assert.equal((await planOf({ ZOO_MY_ID: '1', ZOO_SERVERS: hosts }, [], 'zk-1')).newId, '1');
  assert.equal((await planOf({ ZOO_SERVERS: hosts }, [], 'zk-1')).newId, '2');
  assert.equal((await planOf({ ZOO_SERVERS: hosts }, [], 'zk')).newId, '1');
  assert.equal((await planOf({})).newId, '1');
});

test('an invalid value is reported with its variable and a remedy', { skip }, async () => {
  const cases: readonly [variable: string, value: string, message: RegExp][] = [
    ['ZOO_TICK_TIME', '2s', /^ZOO_TICK_TIME: tickTime=2s is not accepted; write a whole/],
    [
      'ZOO_SERVERS',
      'zoo1 server.2=zoo2:2888:3888',
      /^ZOO_SERVERS: word 1 is not key=value; write it as in server\.1=/,
    ],
    ['ZOO_CFG_EXTRA', 'ssl.keyStore.password=my secret', /^ZOO_CFG_EXTRA: word 2 is not key=value/],
    [
      'ZOO_CFG_EXTRA',
      'testingonly.initialZxid=9',
      /^ZOO_CFG_EXTRA: testingonly\.initialZxid=9: .*; remove/,
    ],
    ['ZOO_ENABLE_AUTH', 'yes', /^ZOO_ENABLE_AUTH has no effect: .* the official image; /],
  ];
  for (const [variable, value, message] of cases) {
    const plan = planOf({ ZOO_MY_ID: '1', [variable]: value });
    await assert.rejects(plan, { name: 'VariableError', message }, variable);
  }
  const plan = planOf({ ZOO_MY_ID: '4', ZOO_SERVERS: THREE_SERVERS });
  await assert.rejects(plan, {
    message: /^ZOO_MY_ID: there is no line server\.4; write which one/,
  });
});

test('JVMFLAGS sets the keys that Apache ZooKeeper reads from -D', { skip }, async () => {
  const flags = '-Xmx2g  -Djute.maxbuffer=4194304 -Dzookeeper.snapCount=9 -Dfile.encoding=UTF-8';
  assert.deepEqual(
    [...(await planOf({ JVMFLAGS: flags })).systemProperties],
    [
      ['jute.maxbuffer', '4194304'],
      ['zookeeper.snapCount', '9'],
    ],
  );
});

test('the variables of the image of release 3.4 describe a member', { skip }, async () => {
  const servers = 'server.1=zoo1:2888:3888 server.2=zoo2:2888:3888';
  const plan = await planOf({ ZOO_MY_ID: '2', ZOO_PORT: '2182', ZOO_SERVERS: servers });
  assert.deepEqual(plan.lines, linesWith(DEFAULT_FILE, ['clientPort=2182', ...servers.split(' ')]));
});

test('quotes around ZOO_SERVERS are named as the mistake', { skip }, async () => {
  for (const lines of ['server.1=a:2888:3888;2181', 'server.1=a:1:2;2181 server.2=b:1:2;2181']) {
    await assert.rejects(planOf({ ZOO_SERVERS: `"${lines}"` }), {
      message: /^ZOO_SERVERS is not accepted: quotes are a part of the value/,
    });
  }
});
