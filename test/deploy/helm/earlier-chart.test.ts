/** The values of the last release's chart give objects with the same names, ports and volumes. */
import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import { extractRelease } from '../../support/earlier-release.ts';
import { LAST_RELEASE } from '../../support/last-release.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { type Manifest, type Manifests, render, skipWithoutHelm, writeParent } from './helm.ts';

const ON = { enabled: true };
const VALUES: Readonly<Record<string, object>> = {
  defaults: {},
  'one server': { replicaCount: 1, nameOverride: 'coordinator' },
  secrets: { tls: { secret: 'zk' }, jaas: { secret: 'zk' }, fullnameOverride: 'zk' },
  'a restore': {
    replicaCount: 1,
    config: { standaloneEnabled: false },
    restore: { claim: 'backups', folder: '20260301T120000Z' },
  },
  'all optional objects': {
    replicaCount: 5,
    dataLogDir: '/datalog',
    backup: ON,
    tls: { certManager: ON },
    metrics: { prometheusRule: ON, dashboard: ON },
    serviceAccount: { create: true },
  },
};

/** Returns what clients name, and what Kubernetes does not let an upgrade change. */
function namesIn({ all }: Manifests): string[] {
  const isHook = (it: Manifest): boolean => 'helm.sh/hook' in (it.metadata.annotations ?? {});
  return all
    .filter((it) => !isHook(it))
    .map(({ kind, metadata: { name }, spec = {}, data }) => {
      const fields =
        'ports selector serviceName secretName podManagementPolicy volumeClaimTemplates';
      const kept = fields.split(' ').map((it) => spec[it]);
      // A Job is immutable, so its name ends with a hash of its content.
      const stem = kind === 'Job' ? name.replace(/-\w{6}$/, '') : name;
      return `${kind} ${stem} ${JSON.stringify(name === 'shop' ? data : kept)}`;
    });
}

function assertKept(earlier: Manifests, today: Manifests): void {
  const names = namesIn(today);
  assert.deepEqual(
    namesIn(earlier).filter((it) => !names.includes(it)),
    [],
  );
}

describe(`the names of chart ${LAST_RELEASE.version} are kept`, { skip: skipWithoutHelm() }, () => {
  const root = makeFolder('release');
  const chart = `${root}/deploy/helm`;
  before(() => extractRelease(LAST_RELEASE.commit, root));

  for (const [title, values] of Object.entries(VALUES)) {
    test(`with ${title}, and a copy of its values.yaml`, async () => {
      const args = ['--values', `${chart}/values.yaml`];
      assertKept(await render(values, { chart }), await render(values, { args }));
    });
  }

  for (const alias of ['okapi', 'zookeeper']) {
    test(`in a dependency named ${alias}`, async () => {
      const renderParent = async (source?: string): Promise<Manifests> =>
        render({}, { release: 'a', chart: await writeParent(makeFolder('app'), [alias], source) });
      assertKept(await renderParent(chart), await renderParent());
    });
  }
});
