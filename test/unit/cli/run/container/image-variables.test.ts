import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heapMib } from '../../../../../cli/run/container/heap-size.ts';
import { imageOf, readVariables } from '../../../../../cli/run/container/image-variables.ts';
import type { ImageKind } from '../../../../../cli/run/container/variable-table.ts';
import { ZooCfg } from '../../../../../cli/run/container/zoo-cfg.ts';
import { parseProperties } from '../../../../../config/properties.ts';
import { needsPosix } from '../../../../support/platform.ts';
import { planOf, type Texts } from './planned-container.ts';

const skip = needsPosix('container images');

const FILES: Readonly<Record<string, string>> = {
  '/run/secrets/id': '3\r\n',
  '/run/secrets/digest': 'super:a=b c\n',
};

async function read(variables: Readonly<Record<string, string>>) {
  const found = await readVariables(variables, async (path) => FILES[path] ?? null);
  return Object.fromEntries(found);
}

test('a variable that ends in _FILE names the file with the value', async () => {
  assert.deepEqual(
    await read({
      ZOO_SERVER_ID: '1',
      ZOO_SERVER_ID_FILE: '/run/secrets/id',
      ZOO_CFG_superDigest_FILE: '/run/secrets/digest',
      // This one is itself the name of a file.
      ZOO_TLS_CLIENT_KEYSTORE_FILE: '/certs/zk.jks',
      SSL_CERT_FILE: '/etc/ssl/cert.pem',
      ZOO_TICK_TIME: '',
    }),
    {
      ZOO_SERVER_ID: '3',
      ZOO_CFG_superDigest: 'super:a=b c',
      ZOO_TLS_CLIENT_KEYSTORE_FILE: '/certs/zk.jks',
      SSL_CERT_FILE: '/etc/ssl/cert.pem',
    },
  );
  const message = /^ZOO_SERVERS_FILE=\/none: there is no such file; mount it, or remove the/;
  await assert.rejects(read({ ZOO_SERVERS_FILE: '/none' }), { message });
});

test('the variables show the image that a container was made for', () => {
  const cases: readonly [
    variables: Readonly<Record<string, string>>,
    image: string,
    home?: ImageKind,
  ][] = [
    [{}, 'official'],
    [{ JVMFLAGS: '-Xmx1g', ZOO_LOG_LEVEL: 'INFO' }, 'official'],
    [{ ALLOW_ANONYMOUS_LOGIN: 'yes' }, 'bitnami'],
    [{ ZOO_ENABLE_AUTH: 'no' }, 'bitnami'],
    // Common in copied files.
    [{ ALLOW_ANONYMOUS_LOGIN: 'yes', ZOO_MY_ID: '1' }, 'official'],
    [{ ALLOW_ANONYMOUS_LOGIN: 'yes', ZOO_SERVERS: 'server.1=a:2888:3888;2181' }, 'official'],
    [{ ZOO_MY_ID: '1', ZOO_SERVERS: 'a:2888:3888::1' }, 'bitnami'],
    [{ ZOOKEEPER_CLIENT_PORT: '2181', JVMFLAGS: '-Xmx1g', ZOO_CFG_snapCount: '9' }, 'confluent'],
    [{ ZOOKEEPER_CLIENT_PORT: '2181', ZOO_TICK_TIME: '500' }, 'official'],
    [{ ZOOKEEPER_CLIENT_PORT: '2181', ALLOW_ANONYMOUS_LOGIN: 'yes' }, 'bitnami'],
    [{ ZOOKEEPER_SERVERS: 'a:1:2;b:1:2', ALLOW_ANONYMOUS_LOGIN: 'yes' }, 'confluent'],
    // The volumes decide between the variables of two images.
    [{ ZOOKEEPER_CLIENT_PORT: '2181', ALLOW_ANONYMOUS_LOGIN: 'yes' }, 'confluent', 'confluent'],
    [{ ZOOKEEPER_CLIENT_PORT: '2181', ZOO_MY_ID: '1' }, 'bitnami', 'bitnami'],
    [{ ALLOW_ANONYMOUS_LOGIN: 'yes' }, 'official', 'official'],
    [{ ZOO_ENABLE_AUTH: 'yes' }, 'bitnami', 'official'],
  ];
  for (const [variables, image, home = null] of cases) {
    const what = JSON.stringify(variables);
    assert.equal(imageOf(new Map(Object.entries(variables)), home), image, what);
  }
});

test('the addresses of services that Kubernetes and Docker add are no variables of an image', async () => {
  for (const service of [
    'ZOO',
    'ZOOKEEPER',
    'ZOOKEEPER_CLIENT',
    'ZOOKEEPER_ADMIN_SERVER',
    'ZOO_CFG',
  ]) {
    const added = Object.entries({
      PORT: 'tcp://10.0.0.1:2181',
      PORT_2181_TCP: 'tcp://10.0.0.1:2181',
      PORT_2181_TCP_PORT: '2181',
      SERVICE_HOST: '10.0.0.1',
      SERVICE_PORT: '2181',
      SERVICE_PORT_CLIENT: '2181',
      ENV_ZOO_MY_ID: '2',
    }).map(([name, value]) => [`${service}_${name}`, value]);
    assert.deepEqual(await read(Object.fromEntries(added)), {}, service);
  }
});

test('every value stays the value of its key', () => {
  const values = ['a b', 'a=b', 'a\nsslQuorum=false', 'a\r\nb', '#a', 'ends in \\', 'ü', 'a\\\\'];
  const config = new ZooCfg();
  for (const [at, value] of values.entries()) config.set(`key${at}`, value, null);
  const { properties, faults } = parseProperties(config.toString());
  assert.deepEqual(faults, []);
  assert.deepEqual(
    properties.map(({ key, value }) => [key, value]),
    // A backslash is an escape, as in the file that the images write.
    values.map((value, at) => [`key${at}`, value.replace('\\\\', '\\')]),
  );
});

test('the heap is a quarter of the memory, or what the variables for the JVM say up to a half', () => {
  const cases: readonly [
    variables: Readonly<Record<string, string>>,
    limit: number,
    heap: number,
  ][] = [
    [{}, 1024, 256],
    [{}, 128, 64],
    [{}, 100_000, 4096],
    [{ ZOO_HEAP_SIZE: '512' }, 4096, 512],
    [{ ZOO_HEAP_SIZE: '1024' }, 384, 192],
    [{ ZK_SERVER_HEAP: '700' }, 4096, 700],
    [{ JVMFLAGS: '-Xms1g -Xmx1536M', ZOO_HEAP_SIZE: '512' }, 4096, 1536],
    [{ JVMFLAGS: '-Xmx1g', SERVER_JVMFLAGS: '-Xmx2g' }, 8192, 1024],
    [{ JVMFLAGS: '-Xmx536870912' }, 8192, 512],
    [{ KAFKA_HEAP_OPTS: '-Xms512M -Xmx512M' }, 4096, 512],
    [{ ZOO_HEAP_SIZE: 'much' }, 1024, 256],
  ];
  for (const [variables, limitMib, heap] of cases) {
    const found = heapMib(new Map(Object.entries(variables)), limitMib * 2 ** 20);
    assert.equal(found, heap, JSON.stringify(variables));
  }
});

test('variables as blocks with comments and CRLF mean the same as on one line', {
  skip,
}, async () => {
  const containers: readonly Texts[] = [
    {
      ZOO_MY_ID: '2',
      ZOO_DATA_DIR: '%/srv',
      ZOO_SERVERS: 'server.1=a:1:2;3 server.2=b:1:2;3',
      ZOO_CFG_EXTRA: 'snapCount=500 maxCnxns=7',
      JVMFLAGS: '-Xmx1g -Djute.maxbuffer=5000000',
    },
    {
      ZOO_SERVERS: 'a:1:2 b:1:2',
      ZOO_ENABLE_AUTH: 'yes',
      ZOO_SERVER_USERS: 'ann bob',
      ZOO_SERVER_PASSWORDS: '#a b',
    },
    { ZOOKEEPER_SERVER_ID: '1', ZOOKEEPER_SERVERS: 'a:1:2; b:1:2', ZOOKEEPER_CLIENT_PORT: '3' },
  ];
  for (const variables of containers) {
    for (const end of ['\n', '\r\n']) {
      const blocks = Object.entries(variables).map(([name, value]) => {
        const words = value.split(/;? /);
        const commented = [
          '# -Dzookeeper.skipACL=yes',
          '#skipACL=yes once',
          '',
          ...words.map((it) => `${it} # why`),
        ];
        return [name, (name.includes('PASSWORD') ? words : commented).join(end) + end];
      });
      assert.deepEqual(await planOf(Object.fromEntries(blocks)), await planOf(variables));
    }
  }
});

test('no comment hides a pair that the official image applies', { skip }, async () => {
  for (const [variables, message] of [
    [
      { ZOO_CFG_EXTRA: '# folded by YAML sslQuorum=true\n' },
      /word 5 sets sslQuorum inside a comment/,
    ],
    [{ ZOO_SERVERS: 'server.1=a:1:2\n# server.2=b:1:2' }, /word 2 of line 2 sets server.2 inside/],
  ] as const) {
    await assert.rejects(planOf(variables), { message });
  }
  const { lines } = await planOf({ ZOO_CFG_EXTRA: '#snapCount=5 maxCnxns=7' });
  assert(lines.includes('maxCnxns=7'));
});

test('a file of a variable that is not UTF-8 is refused', async () => {
  await assert.rejects(
    readVariables({ ZOO_CFG_superDigest_FILE: '/secret' }, async () => 'h\ufffdsh\n'),
    /_FILE=\/secret: line 1 is not valid UTF-8; save the file as UTF-8/,
  );
});
