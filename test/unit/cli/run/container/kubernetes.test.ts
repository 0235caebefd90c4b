import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { test } from 'node:test';
import { needsPosix } from '../../../../support/platform.ts';
import { inRepository } from '../../../../support/repository.ts';
import { planOf } from './planned-container.ts';

const skip = needsPosix('container images');

// Not imported: the build needs no package that only this test uses.
const { parse, parseAllDocuments } = createRequire(import.meta.url)('yaml');

/** Checks manifest and chart without Helm; `deploy/helm/helm-chart.test.ts` renders the chart. */
const DEPLOY = inRepository('deploy');
const CHART = path.join(DEPLOY, 'helm');

type Manifest = ReturnType<typeof JSON.parse>;
type YamlDocument = { readonly errors: readonly Error[]; toJS(): Manifest };

async function readManifest() {
  const text = await readFile(`${DEPLOY}/kubernetes/ensemble.yaml`, 'utf8');
  const documents = parseAllDocuments(text).map((document: YamlDocument) => {
    assert.deepEqual(document.errors, []);
    return document.toJS();
  });
  const named = (kind: string, name = 'zookeeper') =>
    documents.find((it: Manifest) => it.kind === kind && it.metadata.name === name);
  return { documents, named };
}

test('the manifest describes members that find each other', { skip }, async () => {
  const { documents, named } = await readManifest();
  const set = named('StatefulSet').spec;
  const { containers, volumes } = set.template.spec;
  const [container] = containers;
  const members = named('Service', set.serviceName).spec;
  assert.equal(members.publishNotReadyAddresses, true);
  assert.equal(set.podManagementPolicy, 'Parallel');

  const variables = Object.fromEntries<string>(
    container.env.map(({ name, value }: { name: string; value: string }) => [name, value]),
  );
  for (let at = 0; at < 9; at += 1) {
    const hostname = `zookeeper-${at}`;
    const plan = await planOf(variables, [], hostname);
    assert.deepEqual([plan.newId, plan.warnings], [`${at + 1}`, []]);
    assert.ok(plan.lines.includes(`server.${at + 1}=${hostname}.${set.serviceName}:2888:3888`));
    assert.ok(plan.lines.includes('clientPort=2181'));
    assert.ok(plan.lines.includes('declaredSize=statefulset/zookeeper'));
    // Everything else in the container is read-only.
    const mounts = container.volumeMounts.flatMap((it: Manifest) =>
      it.readOnly ? [] : it.mountPath,
    );
    const written = [...plan.dataDirs, path.dirname(plan.configFile)];
    assert.deepEqual(new Set(written), new Set(mounts));
  }
  assert.equal(volumes.length + set.volumeClaimTemplates.length, container.volumeMounts.length);

  const ports = new Set(container.ports.map(({ name }: { name: string }) => name));
  const { labels } = set.template.metadata;
  for (const { kind, spec } of documents.filter((it: Manifest) => it.spec)) {
    const selector = spec.selector ?? spec.podSelector;
    assert.deepEqual(selector.matchLabels ?? selector, labels, kind);
    const used = kind === 'Service' ? spec.ports : [];
    for (const { targetPort } of used) assert.ok(ports.has(targetPort), targetPort);
  }
});

test('a pod does not start without its server line, or with the number of another pod', {
  skip,
}, async () => {
  const lines = (count: number) => ({
    ZOO_SERVERS: Array.from(
      { length: count },
      (_, at) => `server.${at + 1}=zk-${at}.zk-members:2888:3888;2181`,
    ).join(' '),
  });
  await assert.rejects(planOf(lines(3), [], 'zk-3'), /zk-3 is not a member/);
  await assert.rejects(planOf(lines(1), ['data/myid: 2'], 'zk-1'), /zk-1 is not a member/);
  await assert.rejects(planOf(lines(3), ['data/myid: 1'], 'zk-1'), /server.1 is zk-0 and not zk-1/);
  await assert.rejects(
    planOf(lines(3), ['data/myid: 0'], 'zk-1'),
    /is 0, but zk-1 is server.2: .*minServerId/,
  );
  assert.equal((await planOf(lines(3), ['data/myid: 2'], 'zk-1')).newId, null);
  assert.equal((await planOf({ ...lines(3), ZOO_MY_ID: '3' }, [], 'zk-7')).newId, '3');
  assert.equal((await planOf(lines(3), [], 'machine-7')).newId, '1');
  const changeable = { ...lines(3), ZOO_CFG_reconfigEnabled: 'true' };
  assert.equal((await planOf(changeable, ['data/myid: 4'], 'zk-3')).newId, null);
});

test('the schema of the chart has its values and their other names, and no more', async () => {
  const read = async (name: string) => parse(await readFile(`${CHART}/${name}`, 'utf8'));
  const values = await read('values.yaml');
  const others: Record<string, string[]> = await read('other-names.yaml');
  const withoutDefault = ({ properties }: Manifest, value: Manifest, at: string): string[] => {
    if (properties === undefined || JSON.stringify(value) === '{}') {
      return value === undefined ? [at.slice(1)] : [];
    }
    for (const key of Object.keys(value ?? {})) assert.ok(key in properties, `${at}.${key}`);
    return Object.keys(properties).flatMap((key) =>
      withoutDefault(properties[key], value?.[key], `${at}.${key}`),
    );
  };
  assert.deepEqual(
    withoutDefault(await read('values.schema.json'), values, '').sort(),
    [...Object.keys(others), 'auth', 'global', 'url'].sort(),
  );
  for (const keys of Object.values(others).filter(([first]) => first !== 'config')) {
    const value = keys.reduce((found, key) => found[key], values);
    assert.notEqual(value, undefined, keys.join('.'));
  }
});
