import assert from 'node:assert/strict';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { readVariables } from '../../../../../cli/run/container/image-variables.ts';
import { readStages } from '../../../../support/dockerfile.ts';
import { fourLetterWord } from '../../../../support/four-letter-word.ts';
import { freePort } from '../../../../support/free-port.ts';
import { needsLinux } from '../../../../support/platform.ts';
import { REPOSITORY } from '../../../../support/repository.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { until } from '../../../../support/until.ts';
import { ContainerScripts, connectTo } from './container-process.ts';

const scripts = new ContainerScripts(REPOSITORY);
const image = readStages(await readFile(`${REPOSITORY}/deploy/docker/Dockerfile`, 'utf8')).at(-1)!;
const instruction = (name: string): string => image.findLast((it) => it.name === name)!.text;
const HEALTH_CHECK: string[] = JSON.parse(instruction('HEALTHCHECK').split(' CMD ')[1]!);
const ENV = Object.fromEntries(
  instruction('ENV')
    .split(' ')
    .map((it) => it.split('=')),
);
const SASL = 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider';

/** Returns a container with an empty volume, and the variables of a standalone server. */
async function newContainer(t: TestContext) {
  const temp = await makeTempDir('entry');
  const started: ReturnType<ContainerScripts['start']>[] = [];
  t.after(async () => {
    for (const child of started) await child.end();
    await temp.remove();
  });
  const [root, port] = [temp.path, await freePort()];
  for (const folder of ['data', 'opt']) await mkdir(`${root}/${folder}`);
  await symlink(REPOSITORY, `${root}/opt/okapi`);
  const bare = { ...ENV, OKAPI_ROOT: root };
  const variables = {
    ...bare,
    ZOO_SERVERS: `server.1=localhost:2888:3888;127.0.0.1:${port}`,
    ZOO_ADMINSERVER_ENABLED: 'false',
  };
  const start = (script: string, given = variables) => {
    const inWorkDir = `cd ${root}${instruction('WORKDIR')}; ${script}`;
    started.push(scripts.start(['bash', '-c', inWorkDir], given));
    return started.at(-1)!;
  };
  const serve = async (script: string, given = variables) => {
    const server = start(script, given);
    await (await connectTo(port).catch((error) => assert.fail(`${error}${server.log}`))).close();
    return server;
  };
  return { root, port, bare, variables, start, serve };
}

test('the variables of the Dockerfile are no settings', async () => {
  assert.deepEqual([...(await readVariables(ENV, async () => null))], []);
});

test('a command can edit zoo.cfg, and call the scripts in bin/ of the working directory', async (t) => {
  const { port, serve } = await newContainer(t);
  await serve(
    'echo 4lw.commands.whitelist=conf >> ../conf/zoo.cfg; echo tickTime=1234 >> ../conf/zoo.cfg; exec ./bin/zkServer.sh start-foreground',
  );
  assert.match(await fourLetterWord(port, 'conf'), /^tickTime=1234$/m);
});

test('variables that a command exports count, also those of another image', async (t) => {
  const { root, port, bare, serve } = await newContainer(t);
  const exported = `ZOOKEEPER_SERVER_ID=7 ZOOKEEPER_CLIENT_PORT=${port}`;
  await serve(`export ${exported}; exec zkServer.sh start-foreground`, bare);
  assert.equal(await readFile(`${root}/data/myid`, 'utf8'), '7\n');
  await scripts.run(HEALTH_CHECK, bare);
});

test('a command finds a new volume empty, so that it can decide to restore', async (t) => {
  const { root, variables } = await newContainer(t);
  const command = ['docker-entrypoint.sh', 'ls', '-A', `${root}/data`];
  assert.equal(await scripts.run(command, { ...variables, ZOO_MY_ID: '1' }), '');
});

test('without arguments, the entry point writes the files and returns to its script', async (t) => {
  const { root, variables } = await newContainer(t);
  const script = `docker-entrypoint.sh && cat ${root}/data/myid ${root}/conf/zoo.cfg`;
  assert.match(await scripts.run(['sh', '-c', script], variables), /^1\n.*^tickTime=2000$/ms);
});

const onLinux = { skip: needsLinux('/proc') };
test('without arguments, the main process of a container runs the server', onLinux, async (t) => {
  const { root, serve } = await newContainer(t);
  await symlink('/bin/bash', `${root}/docker-init`);
  const init = await serve(
    `exec ../docker-init -c 'docker-entrypoint.sh & trap "kill $!; wait" TERM; wait'`,
  );
  await init.kill('SIGTERM');
});

test('a member without a quorum is healthy, also with a named zoo.cfg, until it ends', async (t) => {
  const { root, port, bare, start } = await newContainer(t);
  const lines = [`dataDir=${root}/data`, `clientPort=${port}`, 'initLimit=5', 'syncLimit=2'];
  for (const id of [1, 2, 3])
    lines.push(`server.${id}=127.0.0.1:${await freePort()}:${await freePort()}`);
  await writeFile(`${root}/my.cfg`, lines.join('\n'));
  const server = start('exec zkServer.sh start-foreground ../my.cfg', bare);
  await until(() =>
    scripts.run(HEALTH_CHECK, bare).then(
      () => true,
      () => false,
    ),
  );
  await assert.rejects(scripts.run(['zkServer.sh', 'status', `${root}/my.cfg`], bare), { code: 1 });
  await server.kill('SIGTERM');
  await assert.rejects(scripts.run(HEALTH_CHECK, bare), { code: 1 });
});

test('zkServer.sh start returns when the server is up, or has failed', async (t) => {
  const { variables } = await newContainer(t);
  await assert.rejects(
    scripts.run(['zkServer.sh', 'start'], { ...variables, ZOO_TICK_TIME: 'x' }),
    {
      stdout: /FAILED TO START/,
    },
  );
  // The server stays in the process group of the job.
  const script = 'set -m; zkServer.sh start & wait $! && zkServer.sh status; kill -- -$!';
  assert.match(
    await scripts.run(['bash', '-c', script], variables),
    /STARTED$.*^Mode: standalone$/ms,
  );
});

test('a numbered provider takes effect, and flags for members stop only a member', async (t) => {
  const { root, port, bare, serve } = await newContainer(t);
  const users =
    'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };';
  await writeFile(`${root}/jaas.conf`, users);
  const flags = [
    `java.security.auth.login.config=${root}/jaas.conf`,
    'zookeeper.authProvider.1=org.apache.zookeeper.server.auth.IPAuthenticationProvider',
    ...['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map(
      (it) => `quorum.auth.${it}=true`,
    ),
  ];
  const confluent = {
    ZOOKEEPER_CLIENT_PORT: `${port}`,
    ZOOKEEPER_SERVER_ID: '1',
    ZOOKEEPER_AUTH_PROVIDER_1: SASL,
    KAFKA_OPTS: flags.map((it) => `-D${it}`).join(' '),
  };
  const server = await serve('exec zkServer.sh start-foreground', { ...bare, ...confluent });
  await scripts.run(
    ['zkCli.sh', '-server', `127.0.0.1:${port}`, 'create', '/a', 'x', 'sasl:a:r'],
    bare,
  );
  assert.match(server.log, /-Dquorum\.auth\.enableSasl protects nothing/);
  assert.doesNotMatch(server.log, /takes precedence/);

  const own = `127.0.0.1:${await freePort()}:${await freePort()}`;
  for (const members of [
    { ZOOKEEPER_SERVERS: `${own};127.0.0.1:${await freePort()}:${await freePort()}` },
    { ZOOKEEPER_SERVERS: own, ZOO_CFG_standaloneEnabled: 'false' },
  ]) {
    const variables = { ...(await newContainer(t)).bare, ...confluent, ...members };
    await assert.rejects(scripts.run(['zkServer.sh', 'start-foreground'], variables), {
      stderr: /-Dquorum\.auth\.enableSasl protects nothing/,
    });
  }
});
