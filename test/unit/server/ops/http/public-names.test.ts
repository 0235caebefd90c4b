import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Permission } from '../../../../../protocol/permission.ts';
import type { HttpListenerKind } from '../../../../../server/ops/admin/access.ts';
import { HttpRouter } from '../../../../../server/ops/http/http-router.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { create, setAcl } from '../../../../support/vectors/requests.ts';
import { request } from './http-request.ts';
import { configWith, consolePorts, EMPTY_HISTORY, TOKEN } from './sim-router.ts';

const REQUIRED = ['enforce.auth.enabled=true', 'enforce.auth.schemes=ip'];

type Case = {
  readonly lines: readonly string[];
  /** Whether only the client may read the root znode. */
  readonly isRootProtected?: boolean;
  readonly host?: string;
};

function answerTo(server: InProcessServer, word: string): string {
  const connection = server.connect();
  connection.send(Buffer.from(word));
  server.settle();
  return connection.take().toString();
}

/** Returns where a reader finds the name of a znode, and the address of a client. */
async function shown(
  { lines, isRootProtected, host }: Case,
  authorization?: string,
): Promise<string> {
  const config = configWith(['http.tokenFile=/token', 'preAllocSize=0', ...lines]);
  const server = await InProcessServer.start({ config });
  const router = new HttpRouter({
    config,
    hostNames: { own: [], allowed: [] },
    token: () => TOKEN,
    backend: () => server.ops.http,
    history: EMPTY_HISTORY,
    ...consolePorts(),
    log: server.log,
    logLevel: { level: 'info', setLevel: () => {} },
  });
  const get = async (path: string, listener: HttpListenerKind): Promise<string> =>
    String(
      (await router.answer(request(path, { headers: { authorization, host } }), listener)).body,
    );
  // The busiest clients are counted between two readings.
  await get('/metrics', 'admin');
  server.advance(10_000);
  const client = server.session();
  assert.equal(client.request(create('/payroll')).err, 0);
  if (isRootProtected === true) {
    const acl = [{ perms: Permission.ALL, id: { scheme: 'ip', id: '127.0.0.1' } }];
    assert.equal(client.request(setAcl('/', acl)).err, 0);
  }
  const texts = {
    mntr: answerTo(server, 'mntr'),
    cons: answerTo(server, 'cons'),
    stat: answerTo(server, 'stat'),
    stats: await get('/commands/stats', 'client'),
    monitor: await get('/commands/monitor', 'client'),
    client: await get('/metrics', 'client'),
    admin: await get('/metrics', 'admin'),
    metrics: await get('/metrics', 'metrics'),
  };
  const having = (name: string): string[] =>
    Object.entries(texts).flatMap(([where, text]) => (text.includes(name) ? [where] : []));
  return `znode: ${having('payroll')}; address: ${having('127.0.0.1')}`;
}

const AS_APACHE = [
  'admin.enableServer=true',
  'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
];

test('by default, only mntr has names: those that every session can list', async () => {
  assert.equal(await shown({ lines: [] }, 'digest made:up'), 'znode: mntr; address: ');
  assert.equal(await shown({ lines: [], isRootProtected: true }), 'znode: ; address: ');
  assert.equal(await shown({ lines: REQUIRED }), 'znode: ; address: ');
});

test('the ports that Apache ZooKeeper would open have its names, under a known host name', async () => {
  const lines = [...REQUIRED, ...AS_APACHE];
  assert.equal(await shown({ lines }), 'znode: admin,metrics; address: admin');
  assert.equal(await shown({ lines, host: 'evil.example' }), 'znode: ; address: ');
});

test('words that the whitelist names show what they show in Apache ZooKeeper, but not over HTTP', async () => {
  const lines = [...REQUIRED, '4lw.commands.whitelist=mntr,cons,stat'];
  assert.equal(await shown({ lines, isRootProtected: true }), 'znode: mntr; address: cons,stat');
});

test('with http.anonymous, HTTP has the names that the words have', async () => {
  assert.equal(
    await shown({ lines: ['http.anonymous=true', '4lw.commands.whitelist=mntr'] }),
    'znode: mntr,monitor,client,admin,metrics; address: ',
  );
});

test('an administrator gets all names', async () => {
  assert.equal(
    await shown({ lines: REQUIRED }, `Bearer ${TOKEN}`),
    'znode: monitor,client,admin,metrics; address: stats,client,admin,metrics',
  );
});

test('a whitelist must have conf for memb if authentication is required', async () => {
  const isRefused = async (...lines: readonly string[]): Promise<boolean> => {
    const server = await InProcessServer.start({
      config: configWith(['preAllocSize=0', ...lines]),
    });
    return answerTo(server, 'memb').includes('not in the whitelist');
  };
  assert.equal(await isRefused('4lw.commands.whitelist=srvr'), false);
  assert.equal(await isRefused(...REQUIRED), false);
  assert.equal(await isRefused(...REQUIRED, '4lw.commands.whitelist=srvr'), true);
  assert.equal(await isRefused(...REQUIRED, '4lw.commands.whitelist=conf'), false);
});
