/** Keys that reload reach the members through a ConfigMap, and restart no pod. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parseConfig } from '../../../config/config.ts';
import { KEYS, type KnownKey } from '../../../config/keys/keys.ts';
import { helm, type Manifest, render, skipWithoutHelm } from './helm.ts';

function valueFor({ name, type }: KnownKey): string | number | boolean {
  if (type.kind === 'boolean') return !type.default;
  if (type.kind === 'choice') return type.values.at(-1)!;
  if (type.kind === 'text') return name.startsWith('4lw') ? 'ruok, conf' : 'a.example.org';
  return type.kind === 'decimal' ? 0.5 : 4_194_304;
}

describe('keys that reload', { skip: skipWithoutHelm() }, () => {
  test('change no pod, and reach the server without a warning', async () => {
    const keys = KEYS.filter(({ name, reloads }) => reloads && name !== 'http.tokenFile');
    const config = Object.fromEntries(keys.map((it) => [it.name, valueFor(it)]));
    const token = { secret: 'zk' };
    const [before, after] = [await render({ token }), await render({ token, config })];
    assert.deepEqual(after.set, before.set);
    assert.match(before.liveConfig, /^http\.allowedHosts=zookeeper,/m);

    const liveFile = { file: 'live', text: after.liveConfig };
    const options = { file: 'zoo.cfg', systemProperties: new Map(), liveFile };
    const { warnings, settings } = parseConfig('dataDir=/data\nclientPort=2181', options);
    assert.deepEqual(warnings, []);
    const given = Object.fromEntries(settings.reloadable.map(({ name, text }) => [name, text]));
    assert.deepEqual(given, Object.fromEntries(keys.map((it) => [it.name, `${valueFor(it)}`])));
  });

  test('are in a whole volume, which Kubernetes updates; other keys restart the pods', async () => {
    const { container, pod, set } = await render({});
    const { value } = container.env.find((it: Manifest) => it.name === 'ZOO_CFG_liveConfigFile');
    const mount = container.volumeMounts.find(
      (it: Manifest) => value === `${it.mountPath}/zoo.cfg`,
    );
    const volume = pod.volumes.find((it: Manifest) => it.name === mount.name);
    assert.deepEqual(
      [mount.subPath, volume.configMap],
      [undefined, { name: 'zookeeper-settings' }],
    );
    for (const config of [{ tickTime: 1000 }, { 'http.tokenFile': '/a' }]) {
      assert.notDeepEqual((await render({ config })).set, set);
    }
  });

  test('yield to a variable, and stay variables beside a zoo.cfg of the user', async () => {
    const config = { maxCnxns: 5 };
    const extraEnvVars = [{ name: 'ZOO_CFG_maxCnxns', value: '6' }];
    assert.doesNotMatch((await render({ config, extraEnvVars })).liveConfig, /maxCnxns/);
    const extraVolumeMounts = [{ name: 'own', mountPath: '/conf/zoo.cfg', subPath: 'zoo.cfg' }];
    const { container, liveConfig } = await render({ config, extraVolumeMounts });
    assert.equal(liveConfig, '');
    assert.match(JSON.stringify(container.env), /"ZOO_CFG_maxCnxns","value":"5"/);
    assert.doesNotMatch(JSON.stringify(container), /okapi-settings/);
    const initContainers = [{ name: 'own', volumeMounts: [{ name: 'conf', mountPath: '/conf' }] }];
    assert.equal((await render({ config, initContainers })).liveConfig, '');
    const shortTicks = [{ name: 'ZOO_CFG_tickTime', value: '500' }];
    await render({ config: { maxSessionTimeout: 3000 }, extraEnvVars: shortTicks });
  });

  test('are refused if the members would not start again with them', async () => {
    for (const [config, refusal] of [
      [{ maxCnxns: 'many' }, /config.maxCnxns=many is not accepted; write a whole number/],
      [{ largeRequestMaxBytes: 0 }, /write a whole number from 1/],
      [{ 'http.anonymous': 'yes' }, /write true or false/],
      [{ 'http.console': 'off' }, /write true or readOnly or false/],
      [{ 'http.allowedHosts': 'a, zk:2181' }, /write names without a port/],
      [{ '4lw.commands.whitelist': 'srvr\nskipACL=yes' }, /write one line/],
      [{ maxSessionTimeout: 3000 }, /3000 ms is below the shortest of 4000 ms/],
      [{ minSessionTimeout: 60_000 }, /40000 ms is below the shortest of 60000 ms/],
      [{ slowRequestThresholdMs: '0500' }, /write a whole number/],
    ] as const) {
      assert.match((await helm({ config })).stderr, refusal);
    }
  });
});
