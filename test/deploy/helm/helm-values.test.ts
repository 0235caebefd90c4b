/** What the values of the chart do, alone and in the chart of an application. */
import assert from 'node:assert/strict';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { after, describe, test } from 'node:test';
import { makeTempDir } from '../../support/temp-dir.ts';
import { DEPLOY, helm, type Manifest, render, skipWithoutHelm, writeParent } from './helm.ts';

const temp = await makeTempDir('values');
after(() => temp.remove());

const ON = { enabled: true };
const EXTRAS = {
  backup: ON,
  dataLogDir: '/datalog',
  tls: { certManager: ON },
  metrics: { prometheusRule: ON, dashboard: ON },
  serviceAccount: { create: true },
};

function podsOf(all: Manifest[]): Manifest[] {
  return all.flatMap((it) =>
    it.kind === 'Pod' ? it : ((it.spec?.jobTemplate ?? it).spec?.template ?? []),
  );
}

describe('the values of the Helm chart', { skip: skipWithoutHelm() }, () => {
  test('two dependencies have names, pods and alerts of their own, also with a long name', async () => {
    const chart = await writeParent(`${temp.path}/shop`, ['zk', 'Second_one']);
    const global = { imageRegistry: 'r.example', imagePullSecrets: ['a'], storageClass: 'fast' };
    for (const release of ['shop', 'x'.repeat(53)]) {
      const values = { global, zk: EXTRAS, Second_one: EXTRAS };
      const { all, named } = await render(values, { chart, release, args: ['-n', 'sales'] });
      assert.equal(new Set(all.map((it) => it.kind + it.metadata.name)).size, all.length);
      for (const { kind, metadata } of all) {
        assert.match(
          metadata.name,
          /Set|Cron/.test(kind) ? /^[a-z\d-]{1,52}$/ : /^[a-z\d-]{1,63}$/,
        );
      }
      const { data } = named('ConfigMap', 'shop');
      if (release === 'shop') assert.equal(data.zk, 'shop-zk.sales:2281');
      for (const address of Object.values<string>(data)) {
        const [name] = address.split('.');
        const { spec } = named('StatefulSet', name);
        const selector = Object.entries(named('Service', name).spec.selector);
        const isSelected = (pod: Manifest) =>
          selector.every(([key, value]) => pod.metadata.labels[key] === value);
        assert.deepEqual(podsOf(all).filter(isSelected), [spec.template]);
        const classes = spec.volumeClaimTemplates.map((it: Manifest) => it.spec.storageClassName);
        assert.deepEqual(classes, ['fast', 'fast']);
        const { jobLabel } = named('ServiceMonitor', name).spec;
        assert.equal(named('Service', spec.serviceName).metadata.labels[jobLabel], 'okapi');
        for (const { expr } of named('PrometheusRule', name).spec.groups[0].rules) {
          for (const labels of expr.match(/\{.*?\}/g)) {
            assert.ok(labels.includes(`job="okapi",namespace="sales",service="${name}-members"`));
          }
        }
      }
      for (const { spec } of podsOf(all)) {
        assert.match(spec.containers[0].image, /^r\.example\/okapi:/);
        assert.deepEqual(spec.imagePullSecrets, [{ name: 'a' }]);
      }
    }
  });

  test("stands in for Bitnami's chart, with the values and hosts that applications read", async () => {
    const chart = await writeParent(`${temp.path}/solr`, ['zookeeper']);
    const auth = { client: { enabled: false, clientUser: '' } };
    const zookeeper = { auth, port: 2182, url: '', containerPorts: { client: 2181 } };
    const { set, named } = await render({ zookeeper }, { chart, release: 's' });
    assert.equal(set.spec.serviceName, 's-zookeeper-headless');
    assert.equal(named('Service', 's-zookeeper').spec.ports[0].port, 2182);
    for (const [release, values] of [
      ['s', 'zookeeper.fullnameOverride=s'],
      ['search-zookeeper', 'zookeeper.enabled=true'],
    ] as const) {
      const { metadata, spec } = (await render(values, { chart, release })).set;
      assert.deepEqual([metadata.name, spec.serviceName], [release, `${release}-headless`]);
    }
    for (const value of ['auth.enabled=true', 'auth.quorum.enabled=true', 'auth.clientUser=a']) {
      assert.match((await helm(value)).stderr, /auth has no effect/);
    }
    // A member would not notice the data in a directory beside its own.
    assert.match((await helm('persistence.dataDir=/data/date')).stderr, /dataDir/);
  });

  test('only the replicas depend on the size, and each object names its namespace', async () => {
    const map = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });
    const extraDeploy = [
      map('a'),
      [map('b'), map('c')].map((it) => JSON.stringify(it)).join('\n---\n'),
    ];
    for (const values of [{ backup: ON }, { ...EXTRAS, extraDeploy, restore: { claim: 'a' } }]) {
      const sized = (replicaCount: number) =>
        render({ ...values, replicaCount }, { args: ['-n', 'prod'] });
      const [one, nine] = [await sized(1), await sized(9)];
      one.set.spec.replicas = 9;
      assert.deepEqual(one.all, nine.all);
      for (const { kind, metadata } of one.all) assert.equal(metadata.namespace, 'prod', kind);
      assert.equal(one.named('ConfigMap', 'c') !== undefined, 'extraDeploy' in values);
      assert.equal(one.named('Secret', 'zookeeper-http-token').data, undefined);
    }
  });

  test('the members keep their account, which may read only their scale', async () => {
    for (const [values, account] of [
      ['automountServiceAccountToken=true', undefined],
      ['serviceAccount.create=true', 'zookeeper'],
      ['serviceAccount.name=own', 'own'],
    ] as const) {
      const { pod, named } = await render(values);
      assert.equal(pod.serviceAccountName, account);
      assert.equal(
        named('RoleBinding', 'zookeeper-members').subjects[0].name,
        account ?? 'default',
      );
      assert.deepEqual(named('Role', 'zookeeper-members').rules, [
        {
          apiGroups: ['apps'],
          resources: ['statefulsets/scale'],
          resourceNames: ['zookeeper'],
          verbs: ['get'],
        },
      ]);
    }
  });

  test('values that exclude declaredSize give static lines, and no Role', async () => {
    for (const [values, lineCount] of [
      [{ staticMembers: true }, 3],
      [{ changeCheck: { enabled: false } }, 3],
      [{ changeCheck: { enabled: false }, nameOverride: 'a' }, 3],
      [{ changeCheck: { enabled: false }, nameOverride: 'a', staticMembers: true }, 3],
      [{ config: { reconfigEnabled: true } }, 3],
      [{ config: { witness: 3 } }, 3],
      [{ config: { 'group.1': '1:2:3' } }, 3],
      [{ extraEnvVars: [{ name: 'ZOO_CFG_EXTRA', value: 'a=b oraclePath=/o' }] }, 3],
      [{ extraEnvVars: [{ name: 'JVMFLAGS', value: '-Dzookeeper.reconfigEnabled=true' }] }, 3],
      [{ extraVolumeMounts: [{ name: 'a', mountPath: '/conf/zoo.cfg' }] }, 3],
      [{ extraEnvVars: [{ name: 'ZOO_SERVERS', value: 'server.1=a:1:2' }] }, 1],
      [{ config: { reconfigEnabled: false, standaloneEnabled: false, witness: '' } }, 9],
    ] as const) {
      const text = JSON.stringify((await render(values)).all);
      assert.equal(text.match(/server\.\d=/g)?.length, lineCount, JSON.stringify(values));
      assert.equal(/declaredSize|"Role"|okapi-api/.test(text), lineCount === 9);
    }
  });

  test('the pods that mount a claim of backups run on one node, and no member is one', async () => {
    for (const [every, count] of [
      [0, 3],
      [5, 2],
    ]) {
      const claim = 'zookeeper-backup';
      const { all, named } = await render({ backup: { ...ON, every }, restore: { claim } });
      const pods = podsOf(all).filter((it) => JSON.stringify(it).includes('"claimName"'));
      assert.equal(pods.length, count);
      for (const { metadata, spec } of pods) {
        const [term] = spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution;
        assert.deepEqual(term.labelSelector.matchLabels, { 'okapi/claim': claim });
        assert.equal(metadata.labels['okapi/claim'], claim);
      }
      const { from, ports } = named('NetworkPolicy').spec.ingress.at(-1);
      const { labels } = pods.find((it) => it.spec.containers[0].name === 'restore').metadata;
      assert.deepEqual(
        [{ ...labels, ...from[0].podSelector.matchLabels }, ports],
        [labels, [{ port: 2889 }]],
      );
    }
  });

  test('a restore suspends the backups that another release can share', async () => {
    for (const [values, isSuspended] of [
      ['restore.claim=a,backup.url=s3://a', true],
      ['restore.claim=a,backup.existingClaim=a', true],
      ['restore.claim=a', false],
      ['restore.url=,restore.to=,backup.url=s3://a', false],
    ] as const) {
      const { named } = await render(`backup.enabled=true,${values}`);
      assert.equal(named('CronJob', 'zookeeper-backup').spec.suspend, isSuspended, values);
    }
  });

  test('the owner of a backup is the namespace of its pod and the name of the ensemble', async () => {
    for (const backup of [ON, { ...ON, every: 5, url: 's3://a' }]) {
      const { all } = await render({ backup, fullnameOverride: 'zk' });
      const [{ env, args }] = podsOf(all.filter((it) => /CronJob|Deployment/.test(it.kind)))[0].spec
        .containers;
      // Kubernetes expands only variables that are defined earlier.
      assert.deepEqual(env, [
        {
          name: 'OKAPI_POD_NAMESPACE',
          valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } },
        },
        { name: 'OKAPI_BACKUP_OWNER', value: '$(OKAPI_POD_NAMESPACE)/zk' },
      ]);
      assert.doesNotMatch(args.join(), /take-over/);
    }
  });

  test('backup.takeOver reaches the command as text, and a number is refused', async () => {
    const { named } = await render('backup.enabled=true,backup.takeOver=0x100000005');
    const [{ args }] = podsOf([named('CronJob', 'zookeeper-backup')])[0].spec.containers;
    assert.ok(args.includes('--take-over=0x100000005'), args.join());
    for (const takeOver of [0x100000005, 'yes']) {
      assert.match((await helm({ backup: { ...ON, takeOver } })).stderr, /backup.takeOver/);
    }
  });

  test('recovery.pod keeps the configuration, and omits the probes that would kill its pod', async () => {
    const { startupProbe, livenessProbe, ...usual } = (await render({})).container;
    const { command, args, ...rest } = (await render('recovery.pod=zookeeper-1')).container;
    assert.ok(startupProbe && livenessProbe && command);
    assert.deepEqual(
      { ...rest, env: rest.env.filter((it: Manifest) => it.name !== 'TMPDIR') },
      usual,
    );
    assert.match(args[0], /^\[ "\$HOSTNAME" = zookeeper-1 \] \|\| exec zkServer.sh/);
  });

  test('refuses a recovery that could lose the data of the survivor', async () => {
    for (const [values, refusal] of [
      ['replicaCount=1', /not a member; set recovery.pod to one of zookeeper-0,/],
      ['persistence.enabled=false', /would lose its data/],
      ['staticMembers=true', /remove staticMembers=true until/],
      ['config.reconfigEnabled=true', /remove reconfigEnabled=true until/],
      ['restore.claim=a', /remove the values of restore/],
      ['updateStrategy.rollingUpdate.partition=2', /add updateStrategy.rollingUpdate.partition=0/],
    ] as const) {
      assert.match((await helm(`recovery.pod=zookeeper-1,${values}`)).stderr, refusal);
    }
  });

  // newVersionedStatefulSetPod in Kubernetes: the type RollingUpdate without `rollingUpdate` gives a
  // deleted pod the old revision. The API server adds the partition only if the type is absent.
  test('with every update strategy, a deleted pod gets the revision of the last upgrade', async () => {
    const rolling = { type: 'RollingUpdate', rollingUpdate: { partition: 0 } };
    for (const pod of ['zookeeper-1', '']) {
      for (const [updateStrategy, rendered] of [
        [{ type: 'RollingUpdate' }, rolling],
        [{ type: 'RollingUpdate', rollingUpdate: {} }, rolling],
        [rolling, rolling],
        [{ type: 'OnDelete' }, { type: 'OnDelete' }],
        [{}, undefined],
        [null, undefined],
      ]) {
        const { set } = await render({ recovery: { pod }, updateStrategy });
        assert.deepEqual(set.spec.updateStrategy, rendered);
      }
    }
    const staged = { ...rolling, rollingUpdate: { partition: 2 } };
    assert.deepEqual((await render({ updateStrategy: staged })).set.spec.updateStrategy, staged);
  });

  test('no default makes a request exceed its limit', async () => {
    const larger = await render('resources.requests.memory=1.25Gi,resources.limits.cpu=1');
    assert.deepEqual(larger.container.resources, {
      requests: { cpu: '250m', memory: '1.25Gi' },
      limits: { cpu: 1, memory: '1.25Gi' },
    });
    const limits = { cpu: 0.1, memory: '1G' };
    const smaller = await render({ resources: { limits } });
    assert.deepEqual(smaller.container.resources, { requests: limits, limits });
    const { named } = await render('jobResources.requests.memory=1Gi');
    const [check] = named('Pod', 'zookeeper-test').spec.containers;
    assert.equal(check.resources.limits.memory, '1Gi');
  });

  test('refuses a value that another one would make void', async () => {
    const variable = 'extraEnvVars[0].name=SERVER_JVMFLAGS,extraEnvVars[0].valueFrom.secretKeyRef';
    for (const [values, refusal] of [
      ['port=2182,service.port=2183', /service.port=2183 contradicts port=2182/],
      ['tls.certManager.enabled=true,tls.certManager.issuerRef.kind=Issuer', /issuerRef.*name/],
      ['tls.certManager.dnsNames={zk}', /dnsNames has no effect/],
      [`jaas.secret=users,${variable}.name=flags`, /jaas.secret has no effect/],
      ['backup.enabled=true,config.admin\\.snapshot\\.enabled=false', /send no data/],
      ['backup.enabled=true,config.admin\\.enableServer=false', /^$/],
      ['backup.url=s3://a,backup.existingClaim=b', /existingClaim has no effect/],
      ['restore.url=s3://a,restore.claim=b', /one source/],
      ['restore.url=s3://a,restore.folder=b', /folder has no effect/],
      ['restore.clientsStopped=true', /restore.clientsStopped has no effect/],
      ['restore.to=0x5', /restore.to has no effect/],
      // A second attempt would restore another state.
      ['restore.url=s3://a,restore.to=1h', /restore.to/],
    ] as const) {
      assert.match((await helm(values)).stderr, refusal);
    }
  });

  test('only backup.enabled allows backups regardless of the AdminServer', async () => {
    const allows = async (values: object): Promise<string | undefined> =>
      /^admin\.snapshot\.enabled=(.*)/m.exec((await render(values)).liveConfig)?.[1];
    assert.deepEqual([await allows({}), await allows({ backup: ON })], [undefined, 'true']);
  });

  test('a scheduled backup has only snapshots, and is stale after two intervals', async () => {
    for (const [backup, hours] of [
      [{}, 12],
      [{ schedule: '*/5 * * * *' }, 2],
      [{ schedule: '0 9-17 * * ?' }, 48],
      [{ schedule: '0 */2 * * MON-FRI' }, 14 * 24],
      [{ schedule: '@monthly' }, 62 * 24],
      [{ schedule: '@every 90m' }, 4],
      [{ maxAge: 3_600_000 }, 1000],
    ] as const) {
      const { named } = await render({ backup: { ...ON, ...backup } });
      const [{ args }] = podsOf([named('CronJob', 'zookeeper-backup')])[0].spec.containers;
      assert.deepEqual(args.slice(-3), [
        '--keep=28',
        '--snapshots-only',
        `--max-age=${hours * 3600}`,
      ]);
    }
  });

  test('a continuous backup has one writer, and no member has the keys of the store', async () => {
    const url = 's3://a/b';
    const extraEnvVars = [{ name: 'AWS_REGION', value: 'other' }];
    const s3 = {
      secret: 'keys',
      endpoint: 'https://s3',
      region: 'r',
      caSecret: 'ca',
      extraEnvVars,
    };
    const values = {
      ...EXTRAS,
      s3,
      backup: { ...ON, every: 5, url },
      networkPolicy: { allowExternal: false },
    };
    const { all, named, pod } = await render(values);
    const { replicas, strategy, template } = named('Deployment', 'zookeeper-backup').spec;
    assert.deepEqual(
      [replicas, strategy.type, template.spec.restartPolicy],
      [1, 'Recreate', undefined],
    );
    assert.ok(!all.some(({ kind }) => /CronJob|Claim/.test(kind)));
    assert.doesNotMatch(JSON.stringify(pod), /keys|AWS/);
    const { labels } = template.metadata;
    const allowed = named('NetworkPolicy').spec.ingress[0].from.at(-1).podSelector.matchLabels;
    assert.deepEqual({ ...labels, ...allowed }, labels);
    assert.equal(named('PrometheusRule').spec.groups[0].rules.at(-1).for, '1805s');

    const restoring = await render({ ...values, restore: { url, clientsStopped: true } });
    assert.equal(restoring.named('Deployment', 'zookeeper-backup').spec.replicas, 0);
    assert.doesNotMatch(JSON.stringify(restoring.pod), /"keys"|AWS/);
    const job = podsOf(restoring.all).find((it) => it.metadata.labels['okapi/task'] === 'restore');
    assert.equal(job.spec.containers[0].args.at(-1), '--clients-stopped');
    for (const spec of [template.spec, job.spec]) {
      const [{ env, envFrom, volumeMounts }] = spec.containers;
      assert.equal(spec.serviceAccountName, 'zookeeper');
      assert.deepEqual(envFrom, [{ secretRef: { name: 'keys' } }]);
      assert.deepEqual(
        env.slice(0, 4).map((it: Manifest) => it.value),
        ['other', 'true', 'https://s3', '/secrets/s3-ca/ca.crt'],
      );
      const { name } = volumeMounts.find((it: Manifest) => it.mountPath === '/secrets/s3-ca');
      assert.equal(spec.volumes.find((it: Manifest) => it.name === name).secret.secretName, 'ca');
    }
  });

  test('each text, list and map of the schema reaches an object', async () => {
    const schema = JSON.parse(await readFile(`${DEPLOY}/helm/values.schema.json`, 'utf8'));
    // Other names, and values that exclude others.
    const apart =
      /^\.(global|auth|s3|storage|serviceMonitor|imagePullSecrets|extraObjects|extraDeploy|backup.existingClaim|recovery|image.digest|logLevel|tls.(?!certManager).*)$/;
    const marks = new Map<string, string>();
    const fill = (node: Manifest, at: string, given: Manifest): unknown => {
      const kind = node.$ref?.split('/').at(-1) ?? node.type;
      if (apart.test(at) || /size|duration|probe/.test(kind)) return given;
      if (node.properties !== undefined) {
        const entries = Object.entries(node.properties);
        return Object.fromEntries(
          entries.map(([k, it]) => [k, fill(it, `${at}.${k}`, given?.[k])]),
        );
      }
      const mark = `m${marks.size}m`;
      const value = [
        [/^(string|name|secretName|\w+Key)$/, mark],
        [/^(object|texts|context)$/, { [mark]: 'x' }],
        [/^(array|objects)$/, [{ name: mark }]],
        [/^names$/, [mark]],
      ].find(([kinds]) => (kinds as RegExp).test(kind))?.[1];
      if (value !== undefined) marks.set(at, mark);
      return value ?? given;
    };
    const values = fill(schema, '', { ...EXTRAS, replicaCount: 1 }) as object;
    const text = JSON.stringify((await render(values)).all);
    assert.ok(marks.size > 60, `${marks.size}`);
    assert.deepEqual(
      [...marks].filter(([, mark]) => !text.includes(mark)),
      [],
    );
  });

  test('members spread over zones, and the cluster can choose the user of all pods', async () => {
    const args = ['--api-versions', 'security.openshift.io/v1'];
    const { all, set, pod } = await render(EXTRAS, { args });
    assert.deepEqual(pod.topologySpreadConstraints, [
      {
        maxSkew: 1,
        topologyKey: 'topology.kubernetes.io/zone',
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: set.spec.selector,
      },
    ]);
    assert.doesNotMatch(JSON.stringify(all), /"(runAsUser|runAsGroup|fsGroup)"/);
    for (const { spec } of podsOf(all)) assert.equal(spec.securityContext.runAsNonRoot, true);
    const own = await render(
      'podSecurityContext.runAsUser=null,podSecurityContext.fsGroup=1000770000',
    );
    const { runAsUser, fsGroup } = own.pod.securityContext;
    assert.deepEqual([runAsUser, fsGroup], [undefined, 1000770000]);
  });

  test('other names give the same objects, also without the defaults, as with --reuse-values', async () => {
    const config = { tickTime: 2000, initLimit: 10, syncLimit: 5, stopDelayMs: 5000 };
    const common = {
      replicaCount: 5,
      extraEnvVars: [{ name: 'ZOO_CFG_http_allowedHosts', value: 'b' }],
      metrics: { serviceMonitor: { enabled: true, additionalLabels: { a: 'b' } } },
    };
    const expected = await render({
      ...common,
      resources: null,
      config: { snapCount: 4194304 },
      minServerId: 3,
      pdb: { create: false },
    });
    const { env } = expected.container;
    assert.equal(new Set(env.map((it: Manifest) => it.name)).size, env.length);
    assert.ok(env.some((it: Manifest) => it.value === '4194304'));
    const other = {
      ...common,
      snapCount: 4194304,
      serverIdOffset: 3,
      podDisruptionBudget: { enabled: false },
    };
    assert.deepEqual((await render({ ...other, resources: null })).all, expected.all);
    const chart = `${temp.path}/reused`;
    await cp(`${DEPLOY}/helm`, chart, { recursive: true, dereference: true });
    await writeFile(`${chart}/values.yaml`, JSON.stringify({ config }));
    const reused = await render({ ...other, podSecurityContext: ON }, { chart });
    assert.deepEqual(reused.all, expected.all);
    const off = { ...other, pdb: { create: true } };
    assert.match((await helm(off, { chart })).stderr, /two names of one value/);
    assert.match((await helm('serverIdOffset=4,minServerId=3')).stderr, /two names of one value/);
  });

  test('the names of chart 0.2.0 are refused, and not ignored', async () => {
    for (const values of ['replicas=5', 'storage.size=1Gi', 'env[0].name=A']) {
      assert.match((await helm(values)).stderr, /not allowed/, values);
    }
  });
});
