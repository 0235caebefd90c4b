/** The chart as Helm renders it, and servers that start with its variables and Secrets. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { chmod, cp, mkdir, readdir, readFile, rename, symlink, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { describe, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { runProgram } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { ContainerScripts } from '../../unit/cli/run/container/container-process.ts';
import {
  CLONE,
  DEPLOY,
  helm,
  type Manifest,
  manifestsOf,
  render,
  skipWithoutHelm,
} from './helm.ts';

const SECURE = 'tls.secret=zk,token.secret=zk,jaas.secret=users,jaas.required=true';

async function okapi(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await runOkapi(args);
  return exitCode === 0 ? stdout : `failed: ${stderr}`;
}

/** Writes a folder of files as the kubelet does: each is a link through the link `..data`. */
async function mountSecret(source: string, target: string, version: number, mode: number) {
  await cp(source, `${target}/..${version}`, { recursive: true });
  const names = await readdir(source);
  for (const name of names) await chmod(`${target}/..${version}/${name}`, mode);
  await symlink(`..${version}`, `${target}/..next`);
  await rename(`${target}/..next`, `${target}/..data`);
  if (version > 1) return;
  for (const name of names) await symlink(`..data/${name}`, `${target}/${name}`);
}

type JobPlace = { readonly root: string; readonly server: string };

function adaptedTo({ root, server }: JobPlace, text: string): string {
  return text
    .replace(/(?<!\w)\/(secrets|conf|client|backup|data|datalog)\b/g, `${root}$&`)
    .replace(/(okapi.servers=|--server=).*/, `$1${server}`);
}

/** Runs the command of a container below a root, with one server. Returns its output. */
async function runJob(container: Manifest, place: JobPlace) {
  const adapted = (text: string): string => adaptedTo(place, text);
  const program = `okapi() { '${process.execPath}' '${OKAPI_MAIN}' "$@"; }\n`;
  const { command, args, env = [] } = container;
  const script = command[0] === 'bash' ? args[0] : '"$@"';
  const { exitCode, stdout, stderr } = await runProgram({
    command: 'bash',
    args: ['-c', program + adapted(script), 'job', ...command, ...args.map(adapted)],
    env: Object.fromEntries(env.map((it: Manifest) => [it.name, adapted(it.value ?? '')])),
    timeoutMs: 60_000,
  });
  return exitCode === 0 ? stdout : `failed: ${stderr}`;
}

function statusOf(port: number, route: string, token = ''): Promise<number | undefined> {
  const headers = token === '' ? {} : { authorization: `Bearer ${token.trim()}` };
  return new Promise((resolve) => {
    get({ host: '127.0.0.1', port, path: route, headers, agent: false }, (reply) =>
      resolve(reply.resume().statusCode),
    ).on('error', () => resolve(undefined));
  });
}

describe('the Helm chart', { skip: skipWithoutHelm() }, () => {
  test('runs the pod of the manifest by default, also if values are null', async () => {
    const plain = manifestsOf(await readFile(`${DEPLOY}/kubernetes/ensemble.yaml`, 'utf8'));
    for (const values of ['replicaCount=3', 'tls=null,jaas=null,token=null,metrics=null']) {
      const { all, pod, container } = await render(values);
      const lasting = all.filter(
        ({ metadata }) =>
          metadata.name !== 'zookeeper-ensemble' && !metadata.annotations?.['helm.sh/hook'],
      );
      assert.equal(lasting.length, plain.all.length);
      const { name: _name, env: _env, ...expected } = plain.container;
      assert.deepEqual({ ...container, ...expected }, container);
      const { containers: _containers, affinity: _affinity, ...ofPod } = plain.pod;
      assert.deepEqual({ ...pod, ...ofPod }, pod);
    }
  });

  test('has the commands of the AdminServer on the client port, and opens no other one', async () => {
    for (const [values, expected] of [
      ['replicaCount=3', 'client-port'],
      ['config.admin\\.serverPort=8080', 'false'],
    ] as const) {
      const { env } = (await render(values)).container;
      const { value } = env.find((it: Manifest) => it.name === 'ZOO_ADMINSERVER_ENABLED');
      assert.equal(value, expected);
    }
  });

  test('names only ports that the container has', async () => {
    const monitored = 'metrics.serviceMonitor.enabled=true';
    for (const [values, expected] of [
      [monitored, 'client metrics'],
      [SECURE, 'secure metrics'],
      [`${SECURE},tls.plainPort=true`, 'client secure'],
      [`${SECURE},tls.plainPort=true,${monitored}`, 'client secure metrics'],
    ] as const) {
      const { all, named, container } = await render(values);
      const names = container.ports.map((it: Manifest) => it.name);
      assert.equal(names.join(' '), `${expected} quorum election`);
      const used = JSON.stringify(all).matchAll(/"(?:targetP|p)ort":"(\w+)"/g);
      for (const [, name] of used) assert.ok(names.includes(name), `${values}: ${name}`);
      // Each member is scraped once, and the port is closed to other pods unless it is scraped.
      const exposing = [...all.filter((it) => it.kind === 'Service'), named('NetworkPolicy')]
        .filter((it) => JSON.stringify(it).includes('"metrics"'))
        .map((it) => it.kind);
      const isMonitored = named('ServiceMonitor') !== undefined;
      assert.equal(isMonitored, values.includes(monitored));
      assert.deepEqual(exposing, isMonitored ? ['Service', 'NetworkPolicy'] : []);
    }
  });

  test('refuses values with which a protection would be missing', async () => {
    assert.match((await helm('jaas.required=true')).stderr, /set jaas.secret/);
    assert.match((await helm('tls.secretName=zk')).stderr, /secretName/);
    assert.match((await helm('tls.certManager.issuerRef.name=ca')).stderr, /has no effect/);
    assert.match((await helm('tls.certManager.enabled=true,tls.crl=a')).stderr, /has no effect/);
    assert.match((await helm('readinessProbe.enabled=false')).stderr, /readinessProbe/);
  });

  test('starts members on the files of okapi secure, and they read changed Secrets', async (t) => {
    const temp = await makeTempDir('chart');
    const stops: (() => Promise<unknown>)[] = [];
    t.after(async () => {
      await Promise.all(stops.map((stop) => stop()));
      await temp.remove();
    });
    const made = `${temp.path}/made`;
    const hosts = ['zookeeper-0.zookeeper-members', '--name', '*.zookeeper-members'];
    assert.doesNotMatch(await okapi('secure', ...hosts, '--dir', made), /^failed/);
    await mkdir(`${temp.path}/users`);
    const writeUsers = (user: string) =>
      writeFile(
        `${temp.path}/users/jaas.conf`,
        `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_${user}="pw"; };
Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="${user}" password="pw"; };`,
      );
    await writeUsers('bob');

    const { pod, container, named, liveConfig } = await render(
      `${SECURE},replicaCount=2,config.stopDelayMs=0,backup.enabled=true,backup.keep=2`,
    );
    const sources: Record<string, string> = { zk: `${made}/server-1`, users: `${temp.path}/users` };
    const mountAll = async (version: number): Promise<void> => {
      for (const { name, secret } of pod.volumes.filter((it: Manifest) => it.secret)) {
        const { mountPath, subPath } = container.volumeMounts.find(
          (it: Manifest) => it.name === name,
        );
        assert.equal(subPath, undefined);
        const source = sources[secret.secretName]!;
        await mountSecret(source, temp.path + mountPath, version, secret.defaultMode);
      }
    };
    await mountAll(1);
    await writeFile(`${temp.path}/zoo.cfg`, liveConfig);

    // The pods become processes on loopback, each with ports and a root of its own.
    const members = [];
    const absent = await freePort();
    for (const sid of [1, 2]) {
      const peers = `localhost:${await freePort()}:${await freePort()}`;
      members.push({ sid, peers, secure: await freePort(), metrics: await freePort() });
    }
    const scripts = new ContainerScripts(CLONE);
    const running = members.map(({ sid, secure, metrics }, _, all) => {
      const root = `${temp.path}/pod-${sid}`;
      const adapted = (value: string): string =>
        value
          .replace(
            /zookeeper-(\d)\S*:2888:3888/g,
            (_line, at) => all[at]?.peers ?? `127.0.0.${at}:${absent}:${absent + 1}`,
          )
          .replace('statefulset/zookeeper', '2')
          .replace('/okapi-settings/', `${temp.path}/`)
          .replace('/secrets/', `${temp.path}/secrets/`)
          .replace(/^\/data$/, `${root}/data`)
          .replace(/^2281$/, `${secure}`)
          .replace(/^7000$/, `${metrics}`);
      const variables = {
        ...Object.fromEntries(container.env.map((it: Manifest) => [it.name, adapted(it.value)])),
        OKAPI_ROOT: root,
        ZOO_MY_ID: `${sid}`,
      };
      const process = scripts.start(['zkServer.sh', 'start-foreground'], variables);
      stops.push(() => process.end());
      return { variables, process };
    });
    const logs = (): string => running.map(({ process }) => process.log).join('\n');
    for (const { metrics } of members) {
      for (const probe of [container.readinessProbe, container.livenessProbe]) {
        assert.equal(probe.httpGet.port, 'metrics');
        await until(async () => (await statusOf(metrics, probe.httpGet.path)) === 200, logs);
      }
      assert.equal(await statusOf(metrics, '/metrics'), 200);
    }
    assert.doesNotMatch(logs(), /client port|container-start:/);
    const [{ secure, metrics }] = members as [(typeof members)[0]];
    const client = ['--client-configuration', `${made}/admin/client.cfg`];
    const list = (...login: string[]) =>
      okapi('ls', '/', '--server', `localhost:${secure}`, ...client, ...login);
    assert.equal(await list('--auth', 'sasl:bob:pw'), 'zookeeper\n');
    assert.match(await list(), /^failed/);
    const status = await scripts.run(['zkServer.sh', 'status'], running[0]!.variables);
    assert.match(status, /leader|follower/);

    const jobs = { root: temp.path, server: `localhost:${secure}` };
    for (const folder of ['conf', 'client', 'backup']) {
      await mkdir(`${temp.path}/${folder}`, { recursive: true });
    }
    assert.match(await runJob(named('Pod', 'zookeeper-test').spec.containers[0], jobs), /^wrote/);
    await okapi('create', '/kept', '-s', jobs.server, ...client, '--auth', 'sasl:bob:pw');
    const { metadata, spec } = named('CronJob', 'zookeeper-backup').spec.jobTemplate.spec.template;
    const configuration = metadata.annotations['okapi/client-configuration'];
    await writeFile(`${temp.path}/client/client.cfg`, adaptedTo(jobs, configuration));
    assert.match(await runJob(spec.containers[0], jobs), /^backed up .* 1 in all\nrestorable/);

    await okapi('secure', 'renew', 'server-1', '--dir', made);
    const token = 'a-new-token-of-the-operator-0123456789';
    await writeFile(`${made}/server-1/token`, token);
    await writeUsers('carol');
    await mountAll(2);
    assert.equal(await statusOf(metrics, '/top', token), 200);
    const [pem, ca] = await Promise.all(
      ['server.pem', 'ca.pem'].map((name) => readFile(`${made}/server-1/${name}`)),
    );
    await until(async () => {
      const socket = connectTls({ host: '127.0.0.1', port: secure, key: pem, cert: pem, ca });
      await once(socket, 'secureConnect');
      const shown = socket.getPeerX509Certificate()?.serialNumber;
      socket.destroy();
      return shown === new X509Certificate(pem!).serialNumber;
    }, logs);
    await until(async () => (await list('--auth', 'sasl:carol:pw')) === 'kept\nzookeeper\n', logs);
  });
});
