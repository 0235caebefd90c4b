import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Permission } from '../../../../protocol/permission.ts';
import type { HttpListenerKind } from '../../../../server/http/access-table.ts';
import { HttpRouter } from '../../../../server/http/http-router.ts';
import { InProcessServer } from '../../../sim/in-process-server.ts';
import { create, setAcl } from '../../../vectors/requests.ts';
import { request } from './http-request.ts';
import { configWith, consolePorts, EMPTY_HISTORY, TOKEN } from './sim-router.ts';

const REQUIRED = ['enforce.auth.enabled=true', 'enforce.auth.schemes=ip'];

type Case = {
  readonly lines: readonly string[];
  /** Whether only the client may read the root znode. */
  readonly isRootProtected?: boolean;
};

function answerTo(server: InProcessServer, word: string): string {
  const connection = server.connect();
  connection.send(Buffer.from(word));
  server.settle();
  return connection.take().toString();
}

/** Returns where a reader finds the name of a znode, and the address of a client. */
async function shown({ lines, isRootProtected }: Case, authorization?: string): Promise<string> {
  const config = configWith(['http.tokenFile=/token', 'preAllocSize=0', ...lines]);
  const server = await InProcessServer.start({ config });
  const router = new HttpRouter({
    config,
    hostNames: { own: [], allowed: [] },
    token: () => TOKEN,
    backend: () => server.peer.http,
    history: EMPTY_HISTORY,
    ...consolePorts(),
    log: server.log,
    logLevel: { level: 'info', setLevel: () => {} },
  });
  const get = async (path: string, listener: HttpListenerKind): Promise<string> =>
    String((await router.answer(request(path, { headers: { authorization } }), listener)).body);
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
    monitor: await get('/commands/monitor', 'client'),
    client: await get('/metrics', 'client'),
    admin: await get('/metrics', 'admin'),
    metrics: await get('/metrics', 'metrics'),
  };
  const having = (name: string): string[] =>
    Object.entries(texts).flatMap(([where, text]) => (text.includes(name) ? [where] : []));
  return `znode: ${having('payroll')}; address: ${having('127.0.0.1')}`;
}

const EVERYWHERE = 'znode: mntr,monitor,client,admin,metrics';

test('a server without protection shows the names of znodes and clients', async () => {
  assert.equal(
    await shown({ lines: [] }),
    `${EVERYWHERE}; address: cons,stat,client,admin,metrics`,
  );
});

test('the metrics name clients only where cons or stat do', async () => {
  const lines = ['4lw.commands.whitelist=mntr'];
  assert.equal(await shown({ lines }), `${EVERYWHERE}; address: admin`);
});

test('the default words do not name the children of a protected root znode', async () => {
  assert.equal(
    await shown({ lines: [], isRootProtected: true }),
    'znode: admin,metrics; address: cons,stat,client,admin,metrics',
  );
});

test('the default words name no znode and no client if authentication is required', async () => {
  assert.equal(await shown({ lines: REQUIRED }), 'znode: admin,metrics; address: admin');
  assert.equal(
    await shown({ lines: REQUIRED }, 'digest made:up'),
    'znode: admin,metrics; address: admin',
  );
});

test('words that the whitelist names show what they show in Apache ZooKeeper', async () => {
  const lines = [...REQUIRED, '4lw.commands.whitelist=mntr,cons'];
  assert.equal(
    await shown({ lines, isRootProtected: true }),
    `${EVERYWHERE}; address: cons,client,admin,metrics`,
  );
});

test('a request with a proof gets all names', async () => {
  assert.equal(
    await shown({ lines: REQUIRED }, `Bearer ${TOKEN}`),
    'znode: monitor,client,admin,metrics; address: client,admin,metrics',
  );
});

test('memb needs conf in the whitelist if authentication is required', async () => {
  const isRefused = async (...lines: readonly string[]): Promise<boolean> => {
    const server = await InProcessServer.start({
      config: configWith(['preAllocSize=0', ...lines]),
    });
    return answerTo(server, 'memb').includes('not in the whitelist');
  };
  assert.equal(await isRefused('4lw.commands.whitelist=srvr'), false);
  assert.equal(await isRefused(...REQUIRED, '4lw.commands.whitelist=srvr'), true);
  assert.equal(await isRefused(...REQUIRED, '4lw.commands.whitelist=conf'), false);
});
