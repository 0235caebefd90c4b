import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestId } from '../../../../../client/index.ts';
import type { ACL } from '../../../../../protocol/generated/data.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import type { HttpListenerKind } from '../../../../../server/ops/admin/access.ts';
import { SimLog } from '../../../../sim/in-process-server.ts';
import { request } from './http-request.ts';
import { SimCommandHost } from './sim-command-host.ts';
import { type SimRouterOptions, simRouter, TOKEN } from './sim-router.ts';

const ANN = { scheme: 'digest', id: digestId('ann', 'secret') };
const WITH_TOKEN = ['http.tokenFile=/token'];
const SUPER = `DigestAuthenticationProvider.superDigest=${digestId('super', 'secret')}`;

/** Asks for a snapshot. Returns `permitted`, or the status and the reason of the refusal. */
async function snapshot(
  headers: Readonly<Record<string, string>>,
  options: SimRouterOptions = {},
  listener: HttpListenerKind = 'admin',
): Promise<string> {
  const asked = request('/commands/snapshot', { headers });
  const { status, body } = await simRouter(options).answer(asked, listener);
  // The host of the tests takes no snapshots.
  return status === 501 ? 'permitted' : `${status} ${JSON.parse(String(body)).error}`;
}

const onlyFor = (id: ACL['id']): readonly ACL[] => [{ perms: Permission.ALL, id }];

test('the AdminServer needs each permission on the root znode (CVE-2025-58457)', async () => {
  const headers = { authorization: 'digest ann:secret' };
  for (const lacking of [1, 2, 4, 8, 16]) {
    const rootAcl = [{ perms: Permission.ALL & ~lacking, id: ANN }];
    assert.match(await snapshot(headers, { rootAcl }), /^403 the user lacks permissions/);
  }
  assert.equal(await snapshot(headers, { rootAcl: onlyFor(ANN) }), 'permitted');
});

test('the scheme ip believes X-Forwarded-For only if a key says so (CVE-2024-51504)', async () => {
  const rootAcl = onlyFor({ scheme: 'ip', id: '10.1.0.0/16' });
  const lines = ['IPAuthenticationProvider.usexforwardedfor=true'];
  const from = (list: string) => ({ authorization: 'ip', 'x-forwarded-for': list });
  assert.match(await snapshot(from('10.1.2.3'), { rootAcl }), /^403/);
  assert.match(await snapshot({ authorization: 'ip 10.1.2.3' }, { rootAcl, lines }), /^403/);
  assert.equal(await snapshot(from('10.9.9.9, 10.1.2.3'), { rootAcl, lines }), 'permitted');
  assert.match(await snapshot(from('10.1.2.3, 10.9.9.9'), { rootAcl, lines }), /^403/);
  assert.match(await snapshot(from('10.1.2.3'), { rootAcl, lines }, 'client'), /^403/);
});

test('an ACL on / that everybody may change authorizes nobody, and neither does skipACL', async () => {
  const headers = { authorization: 'digest ann:secret' };
  const withWorld = (perms: number): readonly ACL[] => [
    ...onlyFor(ANN),
    { perms, id: { scheme: 'world', id: 'anyone' } },
  ];
  const refusal =
    /^403 the ACL of \/ authorizes nobody, because .*; authorize with the admin token/;
  assert.match(await snapshot(headers), refusal);
  assert.match(await snapshot(headers, { rootAcl: withWorld(Permission.ADMIN) }), refusal);
  assert.match(await snapshot(headers, { rootAcl: onlyFor(ANN), lines: ['skipACL=yes'] }), refusal);
  const rootAcl = withWorld(Permission.ALL & ~Permission.ADMIN);
  assert.equal(await snapshot(headers, { rootAcl }), 'permitted');
  assert.match(await snapshot({ authorization: 'digest made:up' }, { rootAcl }), /^403/);
});

test('each setting that restricts the AdminServer keeps its commands from the client port', async () => {
  const headers = { authorization: `Bearer ${TOKEN}` };
  const ask = (line: string, listener: HttpListenerKind): Promise<string> =>
    snapshot(headers, { lines: [...WITH_TOKEN, line] }, listener);
  for (const line of [
    'admin.enableServer=false',
    'admin.serverAddress=127.0.0.1',
    'admin.needClientAuth=true',
  ]) {
    assert.match(await ask(line, 'client'), new RegExp(`^403 .* the server has ${line}; `));
    assert.match(await ask(line, 'secureClient'), /^403/);
  }
  for (const line of [
    'admin.serverPort=8081',
    'admin.serverAddress=0.0.0.0',
    'admin.serverAddress=::',
    'admin.portUnification=true',
  ]) {
    assert.equal(await ask(line, 'client'), 'permitted', line);
  }
});

test('a refusal tells the cause, and the credentials that this server accepts', async () => {
  const cases: readonly [header: string, lines: readonly string[], reply: RegExp][] = [
    ['digest a:b', [], /^403 .* super user.*; authorize with the admin token .* member's machine$/],
    ['Bearer x', [SUPER], /^401 .* the admin token .*, or the password of the super user/],
    [`Bearer ${TOKEN.slice(0, -1)}`, WITH_TOKEN, /^401 the token is invalid; /],
    ['x509', [], /^401 the scheme x509 is not enabled/],
    [
      'digest super:secret',
      [SUPER, 'DigestAuthenticationProvider.enabled=false'],
      /^401 the scheme/,
    ],
    ['sasl super:secret', [SUPER], /^401 the credentials are invalid/],
  ];
  for (const [authorization, lines, reply] of cases) {
    assert.match(await snapshot({ authorization }, { lines }, 'client'), reply);
  }
});

test('refused credentials are logged with the address and without the secret', async () => {
  const log = new SimLog();
  const options = { lines: [...WITH_TOKEN, SUPER], log };
  await snapshot({}, options, 'client');
  await snapshot({ authorization: `Bearer ${TOKEN}` }, options, 'client');
  assert.equal(log.lines.length, 0);
  for (const authorization of ['Bearer guess', 'digest super:guess', 'guess']) {
    await snapshot({ authorization }, options, 'client');
  }
  assert.equal(log.lines.length, 3);
  assert.match(JSON.stringify(log.lines), /127\.0\.0\.1/);
  assert.doesNotMatch(JSON.stringify(log.lines), /guess/);
});

test('while the data is loaded, only the token authorizes', async () => {
  const router = simRouter({ lines: [...WITH_TOKEN, SUPER], backend: { authorization: null } });
  const status = async (authorization: string): Promise<number> => {
    const asked = request('/log-level?level=debug', { method: 'POST', headers: { authorization } });
    return (await router.answer(asked, 'client')).status;
  };
  assert.deepEqual(
    [await status('digest super:secret'), await status(`Bearer ${TOKEN}`)],
    [503, 200],
  );
});

test('a command that is refused is not executed', async () => {
  const commands = new SimCommandHost();
  const router = simRouter({ lines: ['4lw.commands.whitelist=*'], backend: { commands } });
  const headers = { authorization: 'digest made:up' };
  await router.answer(request('/commands/srst', { headers }), 'client');
  await router.answer(request('/commands/srst', { method: 'POST' }), 'admin');
  await router.answer(request('/commands/drain', { method: 'POST', headers }), 'admin');
  assert.deepEqual(commands.done, []);
});

test('admin.commandURL moves all commands, and those of Okapi also stay below /commands', async () => {
  const router = simRouter({ lines: [...WITH_TOKEN, 'admin.commandURL=/zk'] });
  const headers = { authorization: `Bearer ${TOKEN}` };
  const statuses: number[] = [];
  for (const path of ['/zk/undrain', '/commands/undrain', '/zk/restore', '/commands/restore']) {
    statuses.push(
      (await router.answer(request(path, { method: 'POST', headers }), 'client')).status,
    );
  }
  assert.deepEqual(statuses, [200, 200, 501, 404]);
});

test('the API refuses malformed credentials, instead of taking them for none', async () => {
  const ask = async (headers: Readonly<Record<string, string>>): Promise<number> =>
    (await simRouter().answer(request('/api/v1/me', { headers }), 'client')).status;
  assert.deepEqual([await ask({}), await ask({ authorization: 'guess' })], [200, 401]);
});

test('end_session with an invalid force is a bad request', async () => {
  const headers = { authorization: `Bearer ${TOKEN}` };
  const asked = request('/commands/end_session?session=0x1&force=yes', { method: 'POST', headers });
  const { status, body } = await simRouter({ lines: WITH_TOKEN }).answer(asked, 'client');
  assert.deepEqual([status, JSON.parse(String(body)).error], [400, 'force is true or false']);
});

test('a refusal suggests a four-letter word only if adding it to the whitelist is enough', async () => {
  const refusal = async (...lines: string[]): Promise<string> => {
    const asked = request('/commands/conf', { headers: { 'okapi-request': '1' } });
    const { status, body } = await simRouter({ lines }).answer(asked, 'client');
    return `${status} ${JSON.parse(String(body)).error}`;
  };
  const [whitelist, anonymous] = ['4lw.commands.whitelist=srvr', 'http.anonymous=true'];
  const onlyToken = /^403 .* needs authorization .*; authorize with the admin token .* machine$/;
  for (const lines of [[], [whitelist], [anonymous]])
    assert.match(await refusal(...lines), onlyToken);
  assert.match(await refusal(whitelist, anonymous), /, or add conf to 4lw.commands.whitelist$/);
});
