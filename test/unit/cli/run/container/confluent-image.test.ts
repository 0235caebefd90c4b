import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsPosix } from '../../../../support/platform.ts';
import { planOf } from './planned-container.ts';

const skip = needsPosix('container images');

const VOLUMES = ['var/lib/zookeeper/data/', 'var/lib/zookeeper/log/'];
const MEMBER = {
  ZOOKEEPER_CLIENT_PORT: '22181',
  ZOOKEEPER_SERVER_ID: '2',
  ZOOKEEPER_SERVERS: 'a:2888:3888;0.0.0.0:2888:3888; c:2888:3888:observer\n',
};

test('the variables of Confluent’s image describe a member, with its groups and flags', {
  skip,
}, async () => {
  const more = {
    ZOOKEEPER_GROUPS: '1:2',
    ZOOKEEPER_WEIGHTS: '1;2',
    ZOOKEEPER_LOG4J_ROOT_LOGLEVEL: 'WARN',
    KAFKA_OPTS: '-Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes=digest',
  };
  const plan = await planOf({ ...MEMBER, ...more }, VOLUMES);
  assert.deepEqual(plan.lines, [
    'autopurge.purgeInterval=1',
    'clientPort=22181',
    'dataDir=/var/lib/zookeeper/data',
    'dataLogDir=/var/lib/zookeeper/log',
    'group.1=1:2',
    'history.retainHours=24',
    'initLimit=10',
    'server.1=a:2888:3888',
    'server.2=0.0.0.0:2888:3888',
    'server.3=c:2888:3888:observer',
    'syncLimit=5',
    'weight.1=1',
    'weight.2=2',
  ]);
  assert.deepEqual(
    [plan.configFile, plan.newId, plan.logLevel, plan.warnings],
    ['/etc/kafka/zookeeper.properties', '2', 'warn', []],
  );
  assert.equal(plan.systemProperties.get('zookeeper.enforce.auth.enabled'), 'true');
});

test('a member does not start with a guessed number, or with the volume of another server', {
  skip,
}, async () => {
  await assert.rejects(planOf({ ...MEMBER, ZOOKEEPER_SERVER_ID: '' }, VOLUMES), {
    message: /^ZOOKEEPER_SERVER_ID is not set/,
  });
  await assert.rejects(planOf(MEMBER, ['var/lib/zookeeper/data/myid: 1']), {
    message: /myid is 1, and ZOOKEEPER_SERVER_ID=2: the volume is that of another server/,
  });
});

test('a changed template of the image prevents the start', { skip }, async () => {
  const template = 'etc/confluent/docker/zookeeper.properties.template';
  await assert.rejects(planOf(MEMBER, [template]), { message: /template has no effect/ });
});

test('servers that are not separated by semicolons prevent the start', { skip }, async () => {
  for (const separator of [',', ' ']) {
    const ZOOKEEPER_SERVERS = `a:2888:3888${separator}b:2888:3888`;
    await assert.rejects(
      planOf({ ...MEMBER, ZOOKEEPER_SERVERS }),
      /separate the servers by semicolons/,
    );
  }
});
