/** The Job and the init containers of a restore, as processes on loopback. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from 'node:tls';
import type { ChildHandle } from '../../support/child-handle.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { apacheData } from '../../unit/cli/files/doctor/doctor-fixtures.ts';
import { ContainerScripts, connectTo } from '../../unit/cli/run/container/container-process.ts';
import { CLONE, type Manifest, render, skipWithoutHelm } from './helm.ts';

test('a restore of the Helm chart', { skip: skipWithoutHelm(), timeout: 300_000 }, async (t) => {
  const temp = await makeTempDir('restore');
  const root = temp.path;
  const children: ChildHandle[] = [];
  t.after(async () => {
    await Promise.all(children.map((it) => it.end()));
    await temp.remove();
  });
  await apacheData(`${root}/saved`);
  const okapi = `#!/bin/sh\ncd '${root}' && exec node '${OKAPI_MAIN}' "$@"`;
  await writeFile(`${root}/okapi`, okapi, { mode: 0o755 });
  for (const name of ['key', 'other-key']) await writeFile(`${root}/${name}`, name);
  await writeFile(`${root}/client.cfg`, '');
  const [port, clientPort] = [await freePort(), await freePort()];
  const scripts = new ContainerScripts(CLONE);
  const { all, pod } = await render('restore.claim=saved,dataLogDir=/datalog');
  const [init] = pod.initContainers;
  const [job] = all.find((it) => it.metadata.labels['okapi/task']).spec.template.spec.containers;

  function adapted({ command, args, env, volumeMounts }: Manifest, name: string, key = 'key') {
    const given = Object.fromEntries(env.map((it: Manifest) => [it.name, it.value]));
    assert.equal(given['KEY_FILE'], '/secrets/token/token');
    assert.ok(volumeMounts.some((it: Manifest) => it.mountPath === '/secrets/token'));
    const inPod = (word: string) => word.replace(/(?<=^|=)\/(data|conf)/, `${root}/${name}$&`);
    const variables = {
      PATH: [root, path.dirname(process.execPath), process.env['PATH']].join(':'),
      HOSTNAME: name.replace('zookeeper-0', '127'),
      RECEIVERS: given['RECEIVERS'].replace('zookeeper-0.zookeeper-members', '127.0.0.1'),
      PORT: `${port}`,
      SERVERS: `127.0.0.1:${clientPort}`,
      CLIENT_CONFIGURATION: `${root}/client.cfg`,
      KEY_FILE: `${root}/${key}`,
    };
    return [[...command, ...args.map(inPod)] as string[], variables] as const;
  }
  const run = (container: Manifest, name: string) => scripts.run(...adapted(container, name));
  const start = (...how: Parameters<typeof scripts.start>): ChildHandle => {
    children.push(scripts.start(...how));
    return children.at(-1)!;
  };
  const data = `${root}/zookeeper-0/data`;
  await mkdir(data, { recursive: true });
  const first = start(...adapted(init, 'zookeeper-0'));

  await t.test('only the first member waits, and other data is refused', async () => {
    await first.untilLog(/waiting for saved/);
    assert.match(await run(init, 'zookeeper-1'), /nothing was restored/);
    await apacheData(`${root}/zookeeper-2/data`);
    await assert.rejects(run(init, 'zookeeper-2'), /it has data/);
    // As chart 0.3.0 has left a restored volume.
    await writeFile(`${root}/zookeeper-2/data/restored-from`, 'saved/\n');
    assert.match(await run(init, 'zookeeper-2'), /already restored/);
  });

  await t.test('another key or a partial transfer leaves the volume empty', async () => {
    const other = start(...adapted(job, 'other', 'other-key'));
    await other.untilLog(/waiting for 127.0.0.1: ERR_SSL/);
    await other.end();
    const archive = `${root}/part.tgz`;
    await scripts.run(['tar', '-czf', archive, '-C', `${root}/saved`, 'version-2'], {});
    const psk = createHash('sha256').update('saved/key').digest();
    const pskCallback = () => ({ psk, identity: 'restore' });
    const socket = connect({
      host: '127.0.0.1',
      port,
      pskCallback,
      checkServerIdentity: () => undefined,
    });
    const bytes = await readFile(archive);
    await once(socket.resume().end(bytes.subarray(0, bytes.length >> 1)), 'close');
    await first.untilLog(/cannot receive the data/);
    assert.deepEqual(await readdir(data), []);
  });

  await t.test('the Job ends when the data is served', async () => {
    const sender = start(...adapted(job, 'job'));
    await first.untilLog(/received the data\n.* already restored/);
    assert.match(await run(init, 'zookeeper-0'), /already restored/);
    const address = async () => `127.0.0.1:${await freePort()}:${await freePort()}`;
    const server = start(['zkServer.sh', 'start-foreground'], {
      OKAPI_ROOT: `${root}/zookeeper-0`,
      ZOO_SERVERS: `server.1=${await address()};${clientPort} server.2=${await address()}`,
      ZOO_CFG_declaredSize: '1',
      ZOO_CFG_extendedTypesEnabled: 'true',
      ZOO_ADMINSERVER_ENABLED: 'false',
    });
    await until(
      () => sender.ended || server.ended,
      () => sender.log + server.log,
    );
    assert.ok(!server.ended, server.log);
    await sender.untilLog(/restored zxid 0x45.*the ensemble has a quorum/s);
    const client = await connectTo(clientPort);
    const names = await client.getChildren('/').finally(() => client.close());
    assert.ok(names.length > 1, `${names}`);
  });

  await t.test('beside a quorum, a new Job and a new volume need no backup', async () => {
    await rm(`${root}/saved`, { recursive: true });
    assert.match(await run(job, 'next'), /nothing was restored: .* has a quorum/);
    const [command, variables] = adapted(init, 'replaced');
    assert.match(await scripts.run(command, { ...variables, HOSTNAME: '127' }), /has a quorum/);
  });
});
