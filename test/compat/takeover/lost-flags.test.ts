/** `okapi doctor` compares a running Apache ZooKeeper with the zoo.cfg that Okapi would use. */
import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import type { DiskPorts } from '../../../cli/command/disk-ports.ts';
import { NodeMachine } from '../../../cli/files/io/node-machine.ts';
import {
  findApache,
  QUICK_JVM,
  skipWithoutAdminServer,
  skipWithoutApache,
  startApache,
} from '../../support/apache-server.ts';
import { freePort } from '../../support/free-port.ts';
import { needsLinux } from '../../support/platform.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { startServer, type TestServer } from '../../support/test-server.ts';
import { runOkapiTool } from '../../support/tool-run.ts';

const skip = skipWithoutApache() || needsLinux('/proc');
const SECRET = 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=';
const SUPER = 'DigestAuthenticationProvider.superDigest';

/** The view of another user, or of another system than Linux. */
const BLIND: Partial<DiskPorts> = {
  machine: Object.assign(new NodeMachine(), { javaProcess: async () => null }),
};

/** Resolves with the errors about Apache ZooKeeper, without remedies, for its file and `lines`. */
async function errorsOf(
  { configFile }: TestServer,
  lines: readonly string[],
  ports: Partial<DiskPorts> = {},
): Promise<readonly string[]> {
  const file = `${makeFolder('flags')}/zoo.cfg`;
  await writeFile(file, [await readFile(configFile, 'utf8'), ...lines].join('\n'));
  const { out, exitCode } = await runOkapiTool(['doctor', '--from-apache', file], ports);
  assert.doesNotMatch(out.join(), /InIHSb|other-secret/);
  const errors = out.flatMap((it) => /^error +Apache ZooKeeper: (.*?); /.exec(it)?.[1] ?? []);
  assert.equal(exitCode, Math.min(errors.length, 1), out.join('\n'));
  return errors;
}

async function started(t: TestContext, starting: Promise<TestServer>): Promise<TestServer> {
  const server = await starting;
  t.after(() => server.stop());
  return server;
}

test('a flag is found on each way into the JVM, and only its value passes', { skip }, async (t) => {
  const found = findApache();
  assert(found.kind === 'found');
  const argFile = `${makeFolder('flags')}/jvm.options`;
  await writeFile(argFile, `# super user\n"-Dzookeeper.${SUPER}=${SECRET}"\n`);
  const args = (configFile: string): string[] => [
    'JAVA_TOOL_OPTIONS=-Djute.maxbuffer=2000000 -Dzookeeper.snapCount=5000',
    'JDK_JAVA_OPTIONS=-Dzookeeper.enforceQuota=true',
    '_JAVA_OPTIONS=-Dzookeeper.commitLogCount=700',
    ...[found.java, ...QUICK_JVM, '-Xmx256m', `@${argFile}`, '-cp', found.classpath],
    ...['-Djute.maxbuffer=0x400000', '-Dzookeeper.commitLogCount=600', '-Dzookeeper.maxCnxns=9'],
    ...['-Dzookeeper.log.dir=.', '-Dzookeeper.forceSync=yes'],
    ...['org.apache.zookeeper.server.ZooKeeperServerMain', configFile],
  ];
  const command = { name: 'Apache', program: 'env', args, files: {}, portTaken: /already in use/ };
  const apache = await started(t, startServer(command, { config: { maxCnxns: '90' } }));

  assert.deepEqual(await errorsOf(apache, []), [
    'snapCount is 5000 there, but 100000 here',
    'commitLogCount is 700 there, but 500 here',
    'jute.maxbuffer is 4194304 there, but 1048575 here',
    'enforceQuota is true there, but false here',
    `${SUPER} is not set here`,
  ]);
  const all = ['snapCount=5000', 'commitLogCount=700', 'enforceQuota=TRUE', `${SUPER}=${SECRET}`];
  const variables: Record<string, string> = { JVMFLAGS: '-Djute.maxbuffer=4194304' };
  const shell = { environmentVariable: (name: string) => variables[name] };
  assert.match((await errorsOf(apache, all, shell)).join(), /^jute.maxbuffer is 4194304 there/);
  all.push('jute.maxbuffer=4194304');
  assert.deepEqual(await errorsOf(apache, all), []);
  for (const [line, error] of [
    ['jute.maxbuffer=8000000', /^jute.maxbuffer is 4194304 there, but 8000000 here$/],
    [`${SUPER}=super:other-secret`, /superDigest has another value here$/],
    ['maxCnxns=9', /^maxCnxns is 90 there, but 9 here$/],
    ['maxClientCnxns=7', /^maxClientCnxns is .* there, but 7 here$/],
    ['skipACL=yes', /^skipACL is not set there, but yes here$/],
  ] as const) {
    assert.match((await errorsOf(apache, [...all, line])).join('\n'), error);
  }

  assert.match((await errorsOf(apache, all, BLIND)).join(), /^cannot see all its JVM flags/);
  await writeFile(argFile, '');
  assert.match((await errorsOf(apache, all)).join(), /^cannot see all .*jvm.options, which has ch/);
  await appendFile(apache.configFile, '\nsnapCount=6000\n');
  assert.match((await errorsOf(apache, [])).join(), /snapCount is 5000 there, but 6000 here/);
  await apache.kill('SIGKILL');
  assert.match((await errorsOf(apache, all)).join(), /^nothing is compared/);
});

test('without the process, the AdminServer shows the flags', {
  skip: skip || skipWithoutAdminServer(),
}, async (t) => {
  const admin = { 'admin.enableServer': 'true', 'admin.serverAddress': '127.0.0.1' };
  const config = { ...admin, 'admin.serverPort': `${await freePort()}` };
  const javaProperties = { 'jute.maxbuffer': '4194304', [`zookeeper.${SUPER}`]: SECRET };
  const apache = await started(t, startApache({ config, javaProperties }));
  assert.deepEqual(await errorsOf(apache, [], BLIND), [
    'jute.maxbuffer is 4194304 there, but 1048575 here',
    `${SUPER} is not set here`,
  ]);
  const lines = ['jute.maxbuffer=4194304', `${SUPER}=${SECRET}`];
  assert.deepEqual(await errorsOf(apache, lines, BLIND), []);

  const other = await started(
    t,
    startApache({ config: { ...config, 'admin.enableServer': 'false' } }),
  );
  const errors = await errorsOf(other, [...lines, 'admin.enableServer=true'], BLIND);
  assert.match(errors.join(), /^cannot see all its JVM flags/, 'that port is of the first server');
});
