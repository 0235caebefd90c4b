import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { fourLetterWord } from '../../../../support/four-letter-word.ts';
import { freePort } from '../../../../support/free-port.ts';
import { REPOSITORY } from '../../../../support/repository.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { ContainerScripts, connectTo } from './container-process.ts';

const scripts = new ContainerScripts(REPOSITORY);

test('a container with the variables of the official image serves clients and keeps its data', async (t) => {
  const root = await makeTempDir('container');
  t.after(() => root.remove());
  const port = await freePort();
  const secret = 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=';
  const variables = {
    OKAPI_ROOT: root.path,
    ZOO_MY_ID: '3',
    ZOO_SERVERS: `server.3=localhost:2888:3888;127.0.0.1:${port}`,
    ZOO_ADMINSERVER_ENABLED: 'false',
    ZOO_CFG_EXTRA: `DigestAuthenticationProvider.superDigest=${secret}`,
    JVMFLAGS: '-Xmx512m -Dzookeeper.maxCnxns=9',
  };
  const first = scripts.start(['zkServer.sh', 'start-foreground'], variables);
  t.after(() => first.end());
  const client = await connectTo(port).catch((error: Error) => assert.fail(`${error}${first.log}`));
  await client.create('/app', Buffer.from('hello'));
  await client.close();
  assert.equal(await readFile(`${root.path}/data/myid`, 'utf8'), '3\n');
  assert.match(await scripts.run(['zkServer.sh', 'status'], variables), /^Mode: standalone$/m);
  const get = ['zkCli.sh', '-server', `127.0.0.1:${port}`, 'get', '/app'];
  assert.match(await scripts.run(get, variables), /^Connecting to .*\nhello\n$/s);
  await first.kill('SIGTERM');
  assert.equal(first.exitText, 'exit code 0');
  assert.doesNotMatch(first.log, /D\/InIHSb7yEEbrWz8b9l71RjZJU/);

  // An existing zoo.cfg takes precedence over the variables.
  const second = scripts.start(['zkServer.sh', 'start-foreground'], {
    ...variables,
    ZOO_SERVERS: 'nonsense',
  });
  t.after(() => second.end());
  const again = await connectTo(port).catch((error: Error) => assert.fail(`${error}${second.log}`));
  assert.equal((await again.getData('/app')).data?.toString(), 'hello');
  await again.close();
});

test('a container with the variables of Bitnami’s image serves clients from its volume', async (t) => {
  const root = await makeTempDir('container');
  t.after(() => root.remove());
  await mkdir(`${root.path}/bitnami`);
  for (const name of ['run.sh', 'healthcheck.sh']) {
    await symlink(`${REPOSITORY}/cli/container/bin/zkServer.sh`, `${root.path}/${name}`);
  }
  const port = await freePort();
  const variables = {
    OKAPI_ROOT: root.path,
    ALLOW_ANONYMOUS_LOGIN: 'yes',
    ZOO_SERVER_ID: '2',
    ZOO_PORT_NUMBER: `${port}`,
    ZOO_CFG_clientPortAddress: '127.0.0.1',
    ZOO_LOG_LEVEL: 'ERROR',
  };
  const server = scripts.start([`${root.path}/run.sh`], variables);
  t.after(() => server.end());
  const client = await connectTo(port).catch((error: Error) =>
    assert.fail(`${error}${server.log}`),
  );
  await client.close();
  assert.equal(await readFile(`${root.path}/bitnami/zookeeper/data/myid`, 'utf8'), '2\n');
  await scripts.run([`${root.path}/healthcheck.sh`], variables);
  assert.equal(server.log, '');
});

test('a container with users lets only them change znodes, as Bitnami’s image does', async (t) => {
  const root = await makeTempDir('container');
  t.after(() => root.remove());
  // As an init container leaves the volume.
  await mkdir(`${root.path}/bitnami/zookeeper/data`, { recursive: true });
  await writeFile(`${root.path}/bitnami/zookeeper/data/myid`, '1\n');
  const port = await freePort();
  const server = scripts.start(['zkServer.sh', 'start-foreground'], {
    OKAPI_ROOT: root.path,
    ZOO_ENABLE_AUTH: 'yes',
    ZOO_SERVER_USERS: 'bob,eve',
    ZOO_SERVER_PASSWORDS: 'b0b,3v3',
    ZOO_PORT_NUMBER: `${port}`,
    ZOO_CFG_clientPortAddress: '127.0.0.1',
  });
  t.after(() => server.end());
  const client = await connectTo(port).catch((error: Error) =>
    assert.fail(`${error}${server.log}`),
  );
  t.after(() => client.close());
  await assert.rejects(client.create('/app'), { code: ErrorCode.NOAUTH });
  assert.doesNotMatch(server.log, /b0b/);
});

test('a container of Confluent’s image serves from its volumes, with the flags of KAFKA_OPTS', async (t) => {
  const root = await makeTempDir('container');
  t.after(() => root.remove());
  const volume = `${root.path}/var/lib/zookeeper`;
  for (const name of ['data', 'log']) await mkdir(`${volume}/${name}`, { recursive: true });
  for (const name of ['configure', 'run']) {
    await symlink(`${REPOSITORY}/cli/container/bin/zkServer.sh`, `${root.path}/${name}`);
  }
  const port = await freePort();
  const variables = {
    OKAPI_ROOT: root.path,
    ZOOKEEPER_CLIENT_PORT: `${port}`,
    ZOOKEEPER_CLIENT_PORT_ADDRESS: '127.0.0.1',
    ZOOKEEPER_ADMIN_ENABLE_SERVER: 'false',
    // A server that is low on disk space is ready, too.
    KAFKA_OPTS: '-Dzookeeper.4lw.commands.whitelist=ruok -Dzookeeper.diskLowWaterInKb=2000000000',
  };
  const ready = (seconds: number) => ['cub', 'zk-ready', `127.0.0.1:${port}`, `${seconds}`];
  await assert.rejects(scripts.run(ready(0), variables), { code: 1 });
  const KAFKA_OPTS = `-Djava.security.auth.login.config=${root.path}/missing.conf`;
  await assert.rejects(scripts.run([`${root.path}/configure`], { ...variables, KAFKA_OPTS }), {
    code: 2,
    stderr: /the JAAS file of KAFKA_OPTS has no effect: .*missing\.conf: it does not exist/,
  });
  await scripts.run([`${root.path}/configure`], variables);
  const server = scripts.start([`${root.path}/run`], variables);
  t.after(() => server.end());
  await scripts.run(ready(60), variables).catch((error) => assert.fail(`${error}${server.log}`));
  const list = ['zookeeper-shell', `127.0.0.1:${port}`, 'ls', '/'];
  assert.match(await scripts.run(list, variables), /zookeeper/);
  assert.equal(await fourLetterWord(port, 'ruok'), 'imok');
  assert.deepEqual(await readdir(`${volume}/log/version-2`), ['log.1']);
  assert.doesNotMatch(server.log, /container-start:/);
});

test('zkServer.sh starts and asks the server of the directory that --config names', async (t) => {
  const root = await makeTempDir('container');
  t.after(() => root.remove());
  const port = await freePort();
  const text = `dataDir=${root.path}/zk\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`;
  await writeFile(`${root.path}/zoo.cfg`, `${text}admin.enableServer=false\n`);
  const variables = { OKAPI_ROOT: root.path };
  const script = ['zkServer.sh', '--config', root.path];
  await assert.rejects(scripts.run([...script, 'status'], variables), {
    code: 1,
    stdout: /^Error contacting service\. It is probably not running\.$/m,
  });
  const server = scripts.start([...script, 'start-foreground'], variables);
  t.after(() => server.end());
  const client = await connectTo(port).catch((error) => assert.fail(`${error}${server.log}`));
  await client.close();
  for (const command of [
    [...script, 'status'],
    ['zkServer.sh', 'status', `${root.path}/zoo.cfg`],
  ]) {
    assert.equal(await scripts.run(command, variables), 'Mode: standalone\n');
  }
  const misspelled = ['zkServer.sh', '--config', `${root.path}/none`, 'start-foreground'];
  await assert.rejects(scripts.run(misspelled, variables), { code: 2, stderr: /none\/zoo\.cfg/ });
});

test('a container that cannot start says which variable is wrong, and any other command runs', async (t) => {
  const root = await makeTempDir('container');
  t.after(() => root.remove());
  const variables = { OKAPI_ROOT: root.path, ZOO_ENABLE_AUTH: 'yes' };
  const command = ['docker-entrypoint.sh', 'zkServer.sh', 'start-foreground'];
  await assert.rejects(scripts.run(command, variables), {
    code: 2,
    stderr: /^okapi container-start: ZOO_ENABLE_AUTH=yes: nobody could authenticate/,
  });
  assert.equal(await scripts.run(['docker-entrypoint.sh', 'echo', 'a  b'], variables), 'a  b\n');
});

test('the first quorum protects / before any session, also after a restart and without server 1', async (t) => {
  const root = await makeTempDir('container');
  t.after(() => root.remove());
  const ports: number[] = [];
  while (ports.length < 9) ports.push(await freePort());
  const start = async (id: number) => {
    await mkdir(`${root.path}/${id}/bitnami`, { recursive: true });
    const lines = [1, 2, 3].map((it) => [
      `ZOO_CFG_server_${it}`,
      `127.0.0.1:${ports[it + 2]}:${ports[it + 5]};127.0.0.1:${ports[it - 1]}`,
    ]);
    const server = scripts.start(['zkServer.sh', 'start-foreground'], {
      ...{ OKAPI_ROOT: `${root.path}/${id}`, ZOO_SERVER_ID: `${id}`, ZOO_ENABLE_AUTH: 'yes' },
      ...{ ZOO_SERVER_USERS: 'bob', ZOO_SERVER_PASSWORDS: 'b0b', 'ZOO_CFG_fips-mode': 'false' },
      ...{ ZOO_PORT_NUMBER: `${ports[id - 1]}`, ...Object.fromEntries(lines) },
      ZOO_CFG_clientPortAddress: '127.0.0.1',
    });
    t.after(() => server.end());
    await server.untilLog(/\/ is open to everybody/);
    return server;
  };
  for (const id of [2, 3]) await (await start(id)).end();
  const connected = connectTo(ports[1]!);
  await Promise.all([start(2), start(3)]);
  const client = await connected;
  t.after(() => client.close());
  await assert.rejects(client.create('/app'), { code: ErrorCode.NOAUTH });
  assert.ok(!(await readdir(`${root.path}/2/bitnami/zookeeper/data`)).includes('root-unprotected'));
  const config = await readFile(`${root.path}/2/opt/bitnami/zookeeper/conf/zoo.cfg`, 'utf8');
  assert.match(config, /^fips-mode=false$/m);
});
