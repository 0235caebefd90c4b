/** Which changes the chart refuses: its templates and its hook ask the same scripted API server. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { issue, keyStoreOf } from '../support/pki.ts';
import { runProgram } from '../support/program.ts';
import { makeTempDir } from '../support/temp-dir.ts';
import {
  helm,
  type Manifest,
  type Manifests,
  render,
  skipWithoutHelm,
  writeParent,
} from './helm.ts';

const KINDS: Record<string, string[]> = {
  '/api/v1': ['Pod', 'PersistentVolumeClaim', 'Secret', 'ServiceAccount', 'Service', 'ConfigMap'],
  '/apis/policy/v1': ['PodDisruptionBudget'],
  '/apis/networking.k8s.io/v1': ['NetworkPolicy'],
  '/apis/apps/v1': ['StatefulSet'],
};

function groupOf(name: string): Manifest {
  return { name, versions: [{ groupVersion: `${name}/v1`, version: 'v1' }] };
}

function answer(url: string, objects: Manifest[]): Manifest {
  const [api = '', rest] = url.split('?')[0]!.split('/namespaces/default/');
  if (api === '/api') return { versions: ['v1'] };
  if (api === '/apis') return { groups: ['apps', 'policy', 'networking.k8s.io'].map(groupOf) };
  const apiVersion = api.replace(/^\/apis?\//, '');
  const resources = (KINDS[api] ?? []).map((kind) => ({
    kind,
    name: `${kind.toLowerCase()}s`,
    namespaced: true,
  }));
  if (rest === undefined) return { groupVersion: apiVersion, resources };
  const [resource, name] = rest.split('/');
  const { kind } = resources.find((it) => it.name === resource)!;
  const items = objects.filter((it) => it.kind === kind).map((it) => ({ ...it, apiVersion }));
  if (name === undefined) return { apiVersion, kind: `${kind}List`, items };
  return items.find((it) => it.metadata.name === name);
}

const rendered = new Map<string, Manifests>();
async function renderOnce(values: string): Promise<Manifests> {
  if (!rendered.has(values)) rendered.set(values, await render(values));
  return structuredClone({ ...rendered.get(values), named: null }) as Manifest;
}

/** `1m` stands for one member that is no standalone server. */
const sized = (size: string): string =>
  `replicaCount=${size.replace(/m$/, ',config.standaloneEnabled=false')}`;

/**
 * Returns the objects for a text such as `4: 3 3 4? 4`: the size in the StatefulSet, then that in
 * each pod. `?` is not ready, `!` is being deleted, and of `-` only the claim exists.
 */
async function clusterOf(text: string): Promise<Manifest[]> {
  const [size = '', ...pods] = text.split(/:? /);
  const objects = size === 'none' ? [] : [(await renderOnce(sized(size))).set];
  for (const [at, pod] of pods.entries()) {
    const name = `zookeeper-${at}`;
    objects.push({ kind: 'PersistentVolumeClaim', metadata: { name: `data-${name}` } });
    if (pod === '-') continue;
    objects.push({
      kind: 'Pod',
      metadata: { name, deletionTimestamp: pod.endsWith('!') ? '2026-01-01T00:00:00Z' : undefined },
      spec: (await renderOnce(sized(pod.replace(/[?!]/, '')))).pod,
      status: { conditions: [{ type: 'Ready', status: pod.endsWith('?') ? 'False' : 'True' }] },
    });
  }
  return objects;
}

const ACCEPTED = /^accepted$/;
const CASES: [cluster: string, size: string, expected: RegExp][] = [
  ['none', '5', ACCEPTED],
  ['3: 3 3 3', '4', ACCEPTED],
  ['3: 3? - 3?', '3', ACCEPTED],
  ['3: 3 3 3', '5', /3 to 5 at once.*replicaCount=4, then with replicaCount=5/],
  ['5: 5 5 5 5 5', '1', /5 to 1 at once.*=4, .*=3, .*=2, .*=1/],
  ['4: 3 4 4 4', '5', /still runs with 3/],
  ['4: 4 4 4 4 5!', '3', /still runs with 5/],
  ['4: 4? - 4! 4', '3', /not ready .*zookeeper-0, zookeeper-1, zookeeper-2\)/],
  ['4: 4 4 4 4?', '3', ACCEPTED],
  ['4: 3 3 4? 4?', '3', ACCEPTED],
  ['1: 1', '2', /standaloneEnabled=false/],
  ['2: 2 2', '1', /standaloneEnabled=false/],
  ['1m: 1m', '2', ACCEPTED],
  ['2: 2 2', '1m', ACCEPTED],
  ['none: 3 3 3', '5', /3 to 5 at once/],
  ['none: 3 3 3', '4', ACCEPTED],
  ['none: -', '3', /3 members on the volumes of 1/],
  ['none: - - -', '3', ACCEPTED],
  ['3: 3 3 3', '3,fullnameOverride=other', /set fullnameOverride=zookeeper/],
  ['3: 3 3 3', '3,minServerId=0', /set minServerId=1/],
  ['3: 3 3 3', '3,nameOverride=x,fullnameOverride=zookeeper', /set nameOverride=okapi/],
];

describe('a change of the Helm chart', { skip: skipWithoutHelm() }, async () => {
  const temp = await makeTempDir('changes');
  const authority = issue({ name: 'cluster', isAuthority: true });
  const pem = keyStoreOf(issue({ name: 'api', by: authority }));
  let objects: Manifest[] = [];
  const api = createServer({ key: pem, cert: pem }, ({ url }, reply) => {
    const found = answer(url!, objects);
    reply.writeHead(found === undefined ? 404 : 200, { 'content-type': 'application/json' });
    reply.end(JSON.stringify(found));
  });
  const port = (): number => (api.address() as AddressInfo).port;
  const args = [
    '--dry-run=server',
    '--disable-openapi-validation',
    '--take-ownership',
    '--kubeconfig',
    `${temp.path}/config`,
  ];
  before(async () => {
    process.env['KUBECACHEDIR'] = temp.path;
    await once(api.listen(0, '127.0.0.1'), 'listening');
    const cluster = { server: `https://localhost:${port()}`, 'certificate-authority': 'ca.crt' };
    const config = JSON.stringify({
      clusters: [{ name: 'a', cluster }],
      users: [{ name: 'a', user: { token: 't' } }],
      contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
      'current-context': 'a',
    });
    const files = { config, 'ca.crt': authority.pem, token: 't', namespace: 'default' };
    for (const [name, text] of Object.entries(files)) {
      await writeFile(`${temp.path}/${name}`, text, { mode: 0o600 });
    }
  });
  after(() => {
    api.close();
    return temp.remove();
  });

  async function byTemplates(values: string): Promise<string> {
    const { exitCode, stderr } = await helm(values, { args });
    return exitCode === 0 ? 'accepted' : stderr;
  }

  async function byHook(values: string): Promise<string> {
    const job = (await renderOnce(values)).all.find((it) => it.kind === 'Job');
    assert.equal(job.metadata.annotations['helm.sh/hook'], 'pre-upgrade,pre-rollback');
    const [container] = job.spec.template.spec.containers;
    const { exitCode, stderr } = await runProgram({
      command: process.execPath,
      args: [...container.command.slice(1), ...container.args],
      env: {
        ...Object.fromEntries(container.env.map((it: Manifest) => [it.name, it.value])),
        NODE_EXTRA_CA_CERTS: `${temp.path}/ca.crt`,
        KUBERNETES_SERVICE_HOST: 'localhost',
        KUBERNETES_SERVICE_PORT: `${port()}`,
      },
      timeoutMs: 60_000,
    });
    return exitCode === 0 ? 'accepted' : stderr;
  }

  async function assertBoth(values: string, expected: RegExp): Promise<void> {
    for (const it of await Promise.all([byTemplates(values), byHook(values)])) {
      assert.match(it, expected);
    }
  }

  for (const [cluster, size, expected] of CASES) {
    test(`from ${cluster} to ${size}`, async () => {
      objects = await clusterOf(cluster);
      await assertBoth(sized(size), expected);
    });
  }

  test('leaves no data behind', async () => {
    objects = await clusterOf('1: 1');
    assert.match(await byTemplates('replicaCount=1,restore.claim=a'), /cannot restore over/);
    objects[0].spec.template.spec.containers[0].name = 'zookeeper';
    await assertBoth(sized('1'), /those of another chart/);
    objects.push({ kind: 'PersistentVolumeClaim', metadata: { name: 'data-log-zookeeper-0' } });
    await assertBoth(sized('1'), /set dataLogDir/);
  });

  test('continues a restore, but begins no other one', async () => {
    const values = 'restore.url=s3://a,restore.to=0x5';
    objects = [(await renderOnce(values)).set];
    await assertBoth(values, ACCEPTED);
    await assertBoth('replicaCount=3', ACCEPTED);
    for (const other of ['restore.url=s3://a', 'restore.url=s3://b,restore.to=0x5']) {
      assert.match(await byTemplates(other), /cannot restore over/);
    }
  });

  test('does not count the claims of removed members', async () => {
    const record = (await renderOnce(sized('1'))).all.find((it) => it.kind === 'ConfigMap');
    objects = [...(await clusterOf('none: - - -')), record];
    await assertBoth(sized('3'), /begin with replicaCount=1/);
    await assertBoth(sized('1'), ACCEPTED);
  });

  test('starts no empty member beside kept volumes', async () => {
    const record = (await renderOnce(sized('3'))).all.find((it) => it.kind === 'ConfigMap');
    const claims = await clusterOf('none: - - -');
    objects = [claims[0], record];
    await assertBoth(sized('3'), /without the claims data-zookeeper-1, data-zookeeper-2:/);
    objects = claims.slice(1);
    await assertBoth(sized('3'), /without the claims data-zookeeper-0:/);
    objects = claims;
    await assertBoth('dataLogDir=/datalog', /remove dataLogDir/);
    objects = [...claims, { ...claims[0], metadata: { name: 'data-log-zookeeper-1' } }];
    await assertBoth('dataLogDir=/datalog', /claims data-log-zookeeper-0, data-log-zookeeper-2:/);
    objects = await clusterOf('none: 3! -');
    objects[0].metadata.deletionTimestamp = '2026-01-01T00:00:00Z';
    await assertBoth(sized('3'), /without the claims data-zookeeper-0, data-zookeeper-2:/);
  });

  test('starts no empty ensemble in place of one under another alias or chart', async () => {
    const { set } = await renderOnce(sized('3'));
    const { labels } = set.metadata;
    const claim = { kind: 'PersistentVolumeClaim', metadata: { name: 'data-before-0', labels } };
    set.metadata = { name: 'before', labels, annotations: { 'okapi/chart': 'alias' } };
    for (const object of [set, claim]) {
      objects = [object];
      await assertBoth(sized('3'), /its data, set fullnameOverride=before,/);
    }
    await assertBoth('fullnameOverride=zookeeper', ACCEPTED);
  });

  test('keeps the name and the claims of a dependency that an earlier chart has installed', async () => {
    objects = await clusterOf('3: 3 3 3');
    delete objects[0].metadata.annotations;
    const chart = await writeParent(`${temp.path}/shop`, ['okapi']);
    const { set, named } = await render('global.storageClass=fast', { chart, args });
    assert.equal(named('ConfigMap', 'shop').data.okapi, 'zookeeper.default:2181');
    assert.equal(set.metadata.name, 'zookeeper');
    assert.deepEqual(set.spec.volumeClaimTemplates, objects[0].spec.volumeClaimTemplates);
    assert.equal(JSON.parse(set.metadata.annotations['okapi/unchecked']).size, 3);

    objects[0].metadata.labels['app.kubernetes.io/name'] = 'zookeeper';
    objects[0].spec.selector.matchLabels['app.kubernetes.io/name'] = 'zookeeper';
    const alias = await writeParent(`${temp.path}/solr`, ['zookeeper']);
    const serviceName = async (): Promise<string> =>
      (await render('zookeeper.enabled=true', { chart: alias, args })).set.spec.serviceName;
    assert.equal(await serviceName(), 'zookeeper-members');
    objects.shift();
    objects.find((it) => it.kind === 'Pod').spec.subdomain = 'zookeeper-members';
    assert.equal(await serviceName(), 'zookeeper-members');
  });

  test('stays near the size of revisions to which a rollback is not checked', async () => {
    objects = await clusterOf('4: 4 4 4 4');
    objects[0].metadata.annotations['okapi/unchecked'] = '{"revision":1,"size":3}';
    assert.match(await byTemplates(sized('5')), ACCEPTED);
    const labels = { owner: 'helm', name: 'zookeeper', version: '1', status: 'superseded' };
    objects.push({ kind: 'Secret', metadata: { name: 'revision-1', labels } });
    assert.match(await byTemplates(sized('5')), /revision 1 is of an earlier chart/);
    assert.match(await byTemplates(sized('3')), ACCEPTED);
    labels.status = 'deployed';
    assert.match(await byTemplates(sized('5')), /First complete an upgrade with 4 members/);
    assert.match(await byTemplates(sized('4')), ACCEPTED);
  });
});
