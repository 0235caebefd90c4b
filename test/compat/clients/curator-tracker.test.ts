/** Curator adopts the client addresses in /zookeeper/config, whether or not it can reach them. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import {
  DEPLOY,
  type Manifests,
  manifestsOf,
  render,
  skipWithoutHelm,
} from '../../deploy/helm/helm.ts';
import { findJava, QUICK_JVM } from '../../support/apache-server.ts';
import { Ensemble, type EnsembleMember } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { javaClasspath, skipWithoutJavaSide } from '../java-side.ts';

const skip = skipWithoutHelm() || skipWithoutJavaSide();
const OKAPI = { kind: 'okapi' } as const;

function variable({ container }: Manifests, name: string): string | undefined {
  return container.env.find((it: { name: string }) => it.name === name)?.value;
}

/** Starts a member with the server lines of a chart, moved to `localhost` and its ports. */
function start(ensemble: Ensemble, member: EnsembleMember, chartLines: string) {
  const lines = [...ensemble.members.values()].map(({ sid, ports }) => [
    `server.${sid}`,
    chartLines
      .split(' ')[0]!
      .replace(/;2181$/, `;${ports.client}`)
      .replace(/^.*:2888:3888/, `localhost:${ports.quorum}:${ports.election}`),
  ]);
  return member.start({ ...ensemble.configOf(member.sid), ...Object.fromEntries(lines) });
}

/** Returns a function that lets all clients write, and resolves with what they have adopted. */
async function startClients(t: TestContext, ensemble: Ensemble, resolvable: string) {
  const hosts = `${makeFolder('hosts')}/hosts`;
  await writeFile(hosts, `127.0.0.1 ${resolvable}\n`);
  const servers = ensemble.connectString.replaceAll('127.0.0.1', 'service');
  const classpath = javaClasspath({ without: 'logback' });
  const options = [...QUICK_JVM, `-Djdk.net.hosts.file=${hosts}`, '-cp', classpath];
  const child = spawn(findJava()!, [...options, 'okapi.TrackerMain', servers]);
  t.after(() => child.kill('SIGKILL'));
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += chunk;
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return async (): Promise<string[]> => {
    child.stdin.write('\n');
    const { value, done } = await lines.next();
    assert(!done, `a client cannot write: ${errors}`);
    return value.trim().split(' ').slice(1);
  };
}

/** Restarts the members in the order of a StatefulSet. The clients write while each is down. */
async function roll(ensemble: Ensemble, lines: string, write: () => Promise<unknown>) {
  for (const member of [...ensemble.members.values()].reverse()) {
    await member.end('SIGTERM');
    await write();
    await start(ensemble, member, lines);
  }
}

test('no manifest publishes a client address, and each keeps its plaintext port', {
  skip,
}, async () => {
  const plain = manifestsOf(await readFile(`${DEPLOY}/kubernetes/ensemble.yaml`, 'utf8'));
  assert.doesNotMatch(variable(plain, 'ZOO_SERVERS')!, /;/);
  for (const [values, port] of [
    ['replicaCount=1', '2181'],
    ['staticMembers=true', '2181'],
    ['service.type=LoadBalancer', '2181'],
    ['tls.secret=zk,tls.plainPort=true', '2181'],
    ['tls.secret=zk,tls.plainPort=false', undefined],
  ] as const) {
    const manifests = await render(values);
    assert.doesNotMatch(variable(manifests, 'ZOO_SERVERS')!, /;/, values);
    assert.equal(variable(manifests, 'ZOO_CFG_clientPort'), port, values);
  }
});

test('clients that resolve only the Service survive two rolling restarts', { skip }, async (t) => {
  const ensemble = await Ensemble.make(
    { 1: OKAPI, 2: OKAPI, 3: OKAPI },
    { config: { declaredSize: '3' } },
  );
  t.after(() => ensemble.remove());
  const lines = variable(await render({}), 'ZOO_SERVERS')!;
  await Promise.all([...ensemble.members.values()].map((it) => start(ensemble, it, lines)));
  const write = await startClients(t, ensemble, 'service');
  await write();
  await roll(ensemble, lines, write);
  await roll(ensemble, lines, write);
  assert.deepEqual(await write(), []);
});

for (const config of [{ declaredSize: '3' }, {}]) {
  const members = 'declaredSize' in config ? 'declared' : 'static';
  test(`clients keep all ${members} members while their addresses are unpublished`, {
    skip,
  }, async (t) => {
    const after = variable(await render({}), 'ZOO_SERVERS')!;
    const before = after.replaceAll(':3888', ':3888;2181');
    const ensemble = await Ensemble.make({ 1: OKAPI, 2: OKAPI, 3: OKAPI }, { config });
    t.after(() => ensemble.remove());
    const all = [...ensemble.members.values()];
    await Promise.all(all.map((it) => start(ensemble, it, before)));
    const write = await startClients(t, ensemble, 'service localhost');
    await until(
      async () => (await write()).length > 0,
      () => 'the tracker adopts nothing',
    );
    await roll(ensemble, after, write);
    await until(
      async () => /^server\.3=[^;]*$/m.test(await fourLetterWord(all[0]!.ports.client, 'conf')),
      () => 'the client addresses are still published',
    );
    await roll(ensemble, after, write);
    assert.deepEqual(
      (await write()).map((it) => it.split(',').length),
      [3],
    );
  });
}
