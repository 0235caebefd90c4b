/** Which changes the chart refuses: its templates ask a scripted API server. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { issue, keyStoreOf } from '../../support/pki.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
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
  '/apis/apps/v1': ['StatefulSet', 'Deployment'],
  '/apis/batch/v1': ['Job'],
  '/apis/rbac.authorization.k8s.io/v1': ['Role', 'RoleBinding'],
};

function groupOf(name: string): Manifest {
  return { name, versions: [{ groupVersion: `${name}/v1`, version: 'v1' }] };
}

function answer(url: string, objects: Manifest[]): Manifest {
  const [api = '', rest] = url.split('?')[0]!.split('/namespaces/default/');
  if (api === '/api') return { versions: ['v1'] };
  if (api === '/apis')
    return {
      groups: Object.keys(KINDS)
        .slice(1)
        .map((it) => groupOf(it.split('/')[2]!)),
    };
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

/** `3d` stands for declared members, `3` for static ones, and `1m` is no standalone server. */
const sized = (size: string): string =>
  size.endsWith('d')
    ? `replicaCount=${size.slice(0, -1)}`
    : `staticMembers=true,replicaCount=${size.replace(/m$/, ',config.standaloneEnabled=false')}`;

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
  ['none', '5d', ACCEPTED],
  ['1d: 1d', '9d', ACCEPTED],
  ['5d: 5d? - 5d 5d! 5d', '1d', ACCEPTED],
  ['1: 1', '1d', ACCEPTED],
  ['1: 1', '3d', /from 1 to 3: .* then set any number/],
  ['3d: 3 3d 3d', '2d', /from 3 to 2/],
  ['3d: 3d 3d 3d', '3', ACCEPTED],
  ['3d: 3d 3d 3d', '4', /from 3 to 4/],
  ['1d: 1d 1d! 1d!', '1m', /from 2 to 1/],
  ['3: 3 3 3', '4', ACCEPTED],
  ['3: 3? - 3?', '3', ACCEPTED],
  ['3: 3 3 3', '5', /from 3 to 5: .* one member at a time/],
  ['4: 3 4 4 4', '5', /from 4 to 5/],
  ['4: 4 4 4 4 5!', '3', /from 4 to 3/],
  ['4: 4? 4 4 4', '3', /with 4 ready members/],
  ['4: 4! 4 4 4', '3', /with 4 ready members/],
  ['4: 4 4 4 4?', '3', ACCEPTED],
  ['4: 3 3 4? 4?', '3', ACCEPTED],
  ['1: 1', '2', /standaloneEnabled=false/],
  ['2: 2 2', '1', /standaloneEnabled=false/],
  ['1m: 1m', '2', ACCEPTED],
  ['2: 2 2', '1m', ACCEPTED],
  ['none: 3 3 3', '5', /from 3 to 5/],
  ['none: - - -', '1d', /1 members on the volumes of 3/],
  ['none: - - -', '3', ACCEPTED],
  ['3: 3 3 3', '3,fullnameOverride=other', /set fullnameOverride=zookeeper/],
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
    const files = { config, 'ca.crt': authority.pem };
    for (const [name, text] of Object.entries(files)) {
      await writeFile(`${temp.path}/${name}`, text, { mode: 0o600 });
    }
  });
  after(() => {
    api.close();
    return temp.remove();
  });

  async function assertResult(values: string, expected: RegExp): Promise<void> {
    const { exitCode, stderr } = await helm(values, { args });
    assert.match(exitCode === 0 ? 'accepted' : stderr, expected);
  }

  for (const [cluster, size, expected] of CASES) {
    test(`from ${cluster} to ${size}`, async () => {
      objects = await clusterOf(cluster);
      await assertResult(sized(size), expected);
    });
  }

  test('leaves no transaction log behind', async () => {
    objects = await clusterOf('none: -');
    await assertResult('replicaCount=1,dataLogDir=/datalog', /dataLogDir does not match/);
    objects.push({ kind: 'PersistentVolumeClaim', metadata: { name: 'data-log-zookeeper-0' } });
    await assertResult('replicaCount=1', /dataLogDir does not match/);
    await assertResult('replicaCount=1,dataLogDir=/datalog', ACCEPTED);
  });

  test('continues a restore, but begins none over data', async () => {
    const values = 'restore.url=s3://a,restore.to=0x5';
    objects = [(await renderOnce(values)).set];
    await assertResult(values, ACCEPTED);
    await assertResult('replicaCount=3', ACCEPTED);
    await assertResult('restore.url=s3://a', /cannot restore over/);
    for (const cluster of ['3d', 'none: - - -']) {
      objects = await clusterOf(cluster);
      await assertResult(values, /cannot restore over/);
    }
  });

  test('installs any size on kept claims only if they have stored the members', async () => {
    const claims = await clusterOf('none: - - -');
    for (const [last, lostCount, size, expected] of [
      ['1', 0, '3d', /3 members on the volumes of 1/],
      ['1', 0, '1d', ACCEPTED],
      ['3', 2, '3', /without claims could outvote/],
      ['3d', 2, '5d', ACCEPTED],
      ['3d', 2, '2d', /data-zookeeper-2 has data/],
    ] as const) {
      const record = (await renderOnce(sized(last))).all.find((it) => it.kind === 'ConfigMap');
      objects = [...claims.slice(lostCount), record];
      await assertResult(sized(size), expected);
    }
  });

  test('starts no empty ensemble in place of one under another alias or chart', async () => {
    const { set } = await renderOnce(sized('3'));
    const { labels } = set.metadata;
    const claim = { kind: 'PersistentVolumeClaim', metadata: { name: 'data-before-0', labels } };
    set.metadata = { name: 'before', labels, annotations: { 'okapi/chart': 'alias' } };
    for (const object of [set, claim]) {
      objects = [object];
      await assertResult(sized('3'), /its data, set fullnameOverride=before,/);
    }
    await assertResult('fullnameOverride=zookeeper', ACCEPTED);
  });

  test('keeps the name and the claims of a dependency that an earlier chart has installed', async () => {
    objects = await clusterOf('3: 3 3 3');
    delete objects[0].metadata.annotations;
    const chart = await writeParent(`${temp.path}/shop`, ['okapi']);
    const { set, named } = await render('global.storageClass=fast', { chart, args });
    assert.equal(named('ConfigMap', 'shop').data.okapi, 'zookeeper.default:2181');
    assert.equal(set.metadata.name, 'zookeeper');
    assert.deepEqual(set.spec.volumeClaimTemplates, objects[0].spec.volumeClaimTemplates);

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

  for (const values of ['backup.enabled=true,backup.every=5', 'restore.claim=a']) {
    test(`generates a token once for ${values}, and keeps that of rendered manifests`, async () => {
      const token = async (): Promise<Manifest> => {
        const { all, named } = await render(values, { args });
        assert.equal(JSON.stringify(all).match(/"secretName":"zookeeper-token"/g)?.length, 2);
        return named('Secret', 'zookeeper-token');
      };
      objects = [];
      const first = await token();
      assert.notDeepEqual(await token(), first);
      objects = [first];
      assert.deepEqual(await token(), first);
      const offline = await render(values);
      objects = [offline.named('Secret', 'zookeeper-http-token')];
      assert.deepEqual((await render(values, { args })).all, offline.all);
    });
  }
});
