/** The same operations on Apache ZooKeeper and on Okapi leave the same lines in the audit log. */
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { ServerOptions, TestServer } from '../../support/test-server.ts';

const CONFIG = { 'audit.enable': 'true', extendedTypesEnabled: 'true' };
const PATIENCE_MS = 20_000;
const WORLD = { scheme: 'world', id: 'anyone' };

/** Operations of each kind, some of which fail. */
const OPERATIONS: readonly ((client: OkapiClient) => Promise<unknown>)[] = [
  (client) => client.create('/a'),
  (client) => client.create('/a'),
  (client) => client.create('/a/s-', null, { mode: CreateMode.PERSISTENT_SEQUENTIAL }),
  (client) => client.create('/a/e', null, { mode: CreateMode.EPHEMERAL }),
  (client) => client.create('/a/es', null, { mode: CreateMode.EPHEMERAL_SEQUENTIAL }),
  (client) => client.create('/a/c', null, { mode: CreateMode.CONTAINER }),
  (client) => client.create('/a/t', null, { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 100_000 }),
  (client) => client.setData('/a', Buffer.from('x')),
  (client) => client.setData('/a', Buffer.from('x'), 77),
  (client) => client.setData('/none', null),
  (client) => client.addAuth('digest', 'bob:secret'),
  (client) => client.setACL('/a', [{ perms: 31, id: WORLD }]),
  (client) => client.setACL('/none', [{ perms: 1, id: WORLD }]),
  (client) => client.setACL('/a/c', [{ perms: 31, id: { scheme: 'auth', id: '' } }]),
  (client) =>
    client.multi([
      { kind: 'create', path: '/m' },
      { kind: 'setData', path: '/m', data: null },
      { kind: 'check', path: '/m' },
      { kind: 'delete', path: '/a/c' },
    ]),
  (client) => client.multi([{ kind: 'delete', path: '/none' }]),
  (client) => client.delete('/none'),
  (client) => client.delete('/a'),
  (client) => client.delete('/a/e'),
  (client) => client.getData('/a'),
];

/** Runs the operations, closes the session, and waits until its ephemeral node is deleted. */
async function operate(server: TestServer): Promise<void> {
  const client = await connect({ servers: `127.0.0.1:${server.port}` });
  for (const operation of OPERATIONS) await operation(client).catch(() => {});
  await client.close();
}

/**
 * Returns the audit lines of a log, which the pattern finds, without session ids and the process's
 * user.
 */
async function auditLines(server: TestServer, line: RegExp): Promise<string[]> {
  await untilLogged(server, 'ephemeralZNodeDeletionOnSessionCloseOrExpire');
  return [...server.log().matchAll(line)].map(([, text]) =>
    text!
      .replaceAll('\\t', '\t')
      .replace(/session=0x[0-9a-f]+/, 'session=ID')
      .trimEnd(),
  );
}

/** Resolves with the number of failures that are audited for three empty transactions. */
async function failuresOfRenewals(server: TestServer): Promise<number> {
  const count = (): number => server.log().split('operation=multiOperation').length;
  const before = count();
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.setACL('/', [{ perms: 30, id: WORLD }]);
  for (let round = 0; round < 3; round++) await client.confirmSession();
  await client.create('/last');
  await client.close();
  await untilLogged(server, 'znode=/last');
  return count() - before;
}

async function untilLogged(server: TestServer, text: string): Promise<void> {
  const end = performance.now() + PATIENCE_MS;
  while (!server.log().includes(text)) {
    ok(performance.now() < end, `the audit log is complete:\n${server.log()}`);
    await delay(50);
  }
}

const skip = skipWithoutOkapi() || skipWithoutApache();

test('Okapi writes the audit lines of Apache ZooKeeper when a client uses each operation', {
  skip,
}, async (t: TestContext) => {
  const start = async (run: (options: ServerOptions) => Promise<TestServer>) => {
    const server = await run({ config: CONFIG });
    t.after(() => server.stop());
    await operate(server);
    return server;
  };
  const javaProperties = { 'zookeeper.extendedTypesEnabled': 'true' };
  const apache = await start((options) => startApache({ ...options, javaProperties }));
  const okapi = await start(startOkapi);
  const expected = await auditLines(apache, /Slf4jAuditLogger (.*)/g);
  // Apache's server does not name the mode of a sequential node of a multi; there is none here.
  deepEqual(await auditLines(okapi, /"logger":"audit","msg":"(.*)"\}/g), expected);

  for (const server of [apache, okapi]) {
    const failures = await failuresOfRenewals(server);
    equal(failures, 0, 'the renewals of a lease are not audited, also if / is unreadable');
  }
});

test('Okapi writes the audit log to the directory of log.dir in the format of Apache ZooKeeper', {
  skip: skipWithoutOkapi(),
}, async (t: TestContext) => {
  const temp = await makeTempDir('audit');
  t.after(() => temp.remove());
  const directory = path.join(temp.path, 'logs');
  const server = await startOkapi({ config: { ...CONFIG, 'log.dir': directory } });
  t.after(() => server.stop());
  await operate(server);
  await server.kill('SIGTERM');
  const lines = (await readFile(path.join(directory, 'zookeeper_audit.log'), 'utf8')).split('\n');
  const time = String.raw`\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}`;
  const logger = String.raw`o\.a\.z\.a\.Slf4jAuditLogger: `;
  match(lines[0]!, new RegExp(`^${time} INFO ${logger}user=\\S+\toperation=serverStart\t`));
  match(lines[2]!, new RegExp(`^${time} ERROR ${logger}session=0x\\w+\tuser=.*\tresult=failure$`));
  match(lines.at(-2)!, /\toperation=serverStop\tresult=invoked$/);
  await writeFile(path.join(temp.path, 'file'), '');
  const inTheWay = { ...CONFIG, 'log.dir': path.join(temp.path, 'file', 'logs') };
  await rejects(startOkapi({ config: inTheWay }), /cannot write the audit log: .*; make log\.dir/);
});
