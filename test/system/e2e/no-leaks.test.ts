/**
 * With the shipped defaults, a caller without a secret gets no more data or power than Apache
 * ZooKeeper gives it. Every kind of caller asks every route and word on every port. The routes and
 * words come from the server's own tables, so that a new one is included.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { connect as connectSocket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect, type OkapiClient } from '../../../client/index.ts';
import { ALL_WORDS, argumentBytesOf } from '../../../config/four-letter-words.ts';
import { API_ROUTES, COMMAND_ROUTES, PATH_ROUTES } from '../../../server/ops/http/access-table.ts';
import { ADMIN_COMMANDS } from '../../../server/ops/http/commands/admin-commands.ts';
import { adminHeaders, adminToken } from '../../support/admin-token.ts';
import { listeningPorts } from '../../support/listening-ports.ts';
import { inRepository } from '../../support/repository.ts';
import { HOST, INSTALLATIONS, type Site, startSite } from './no-leaks/installations.ts';
import { bodiesOf, type Kind, OWNER, type Planted, plant, queriesOf } from './no-leaks/plant.ts';

type Headers = Readonly<Record<string, string>>;
type Caller = { readonly headers: Headers; readonly hasSession?: boolean };
type Call = { readonly method: string; readonly target: string; readonly body?: object };
type Reply = { readonly status: number; readonly text: string };

/** A login or logout ends the ticket that it is sent with, so these come last. */
const ROUTES = [
  ...PATH_ROUTES.map((it) => ({ ...it, path: it.name })),
  ...COMMAND_ROUTES.map((it) => ({ ...it, path: `/commands${it.name && `/${it.name}`}` })),
  ...API_ROUTES.map((it) => ({ ...it, path: it.name })),
].sort((a, b) => Number(/log(in|out)$/.test(a.path)) - Number(/log(in|out)$/.test(b.path)));

/** What every session can read. */
const OF_SESSION: readonly Kind[] = ['open value', 'open name'];
/** What Apache's whitelisted words and its AdminServer show, regardless of ACLs. */
const OF_REPORTS: readonly Kind[] = ['open name', 'protected name', 'client', 'configuration'];

/** Returns what Apache's server with the same keys shows to a caller that reaches this port. */
function shownByApache({ keys, ports }: Site, port: number, hasSession: boolean): readonly Kind[] {
  if (port === ports.admin && keys['admin.enableServer'] === 'true') return OF_REPORTS;
  if (port !== ports.client || !hasSession) return [];
  return [...OF_SESSION, ...(keys['4lw.commands.whitelist'] === '*' ? OF_REPORTS : [])];
}

async function sessionOf(t: TestContext, { ports }: Site, login?: string): Promise<OkapiClient> {
  const client = await connect({ servers: `${HOST}:${ports.client}`, connectTimeoutMs: 60_000 });
  t.after(() => client.close());
  if (login !== undefined) await client.addAuth('digest', login);
  return client;
}

async function callersOf(t: TestContext, site: Site): Promise<Record<string, Caller>> {
  const ofSession = async (login?: string): Promise<Caller> => ({
    headers: { 'okapi-ticket': (await (await sessionOf(t, site, login)).httpTicket())! },
    hasSession: true,
  });
  const logIn = { method: 'POST', target: '/api/v1/login', body: { user: 'made', password: 'up' } };
  const { ticket } = JSON.parse((await send(site.ports.client, logIn, {})).text);
  const basic = (login: string): string => `Basic ${btoa(login)}`;
  return {
    'a URL alone': { headers: {} },
    'a header without credentials': { headers: { 'okapi-request': '1' } },
    'a made-up password': { headers: { authorization: 'digest made:up' } },
    'a wrong password by Basic': {
      headers: { authorization: basic('ann:up'), 'okapi-request': '1' },
    },
    'a wrong password of super': { headers: { authorization: 'digest super:up' } },
    'its address': {
      headers: { authorization: 'ip', 'x-forwarded-for': HOST, 'okapi-request': '1' },
    },
    'a wrong token': { headers: { authorization: 'Bearer guess' } },
    'a wrong ticket': { headers: { 'okapi-ticket': '1.guess' } },
    'the login of a made-up password': { headers: { 'okapi-ticket': ticket } },
    'a foreign host name': { headers: { host: 'other.local', authorization: 'digest made:up' } },
    'a session without a login': await ofSession(),
    'a session with a made-up password': await ofSession('made:up'),
  };
}

function callsOf(planted: Planted, bodies: ReturnType<typeof bodiesOf>): readonly Call[] {
  return ROUTES.flatMap(({ method, name, path }) =>
    queriesOf(method === 'GET' ? name : `POST ${name}`, planted).flatMap((query): Call[] => {
      const target = query === '' ? path : `${path}?${query}`;
      if (method === 'GET') return [{ method, target }];
      return (bodies[name] ?? [{}]).map((body) => ({ method, target, body }));
    }),
  );
}

const agent = new Agent({ keepAlive: true });

/** Resolves with the reply; for a stream of events, with its first line. */
function send(port: number, { method, target, body }: Call, given: Headers): Promise<Reply> {
  const headers = { ...(body && { 'content-type': 'application/json' }), ...given };
  return new Promise((resolve, reject) => {
    const sent = request({ host: HOST, port, method, path: target, headers, agent }, (reply) => {
      let text = '';
      reply.setEncoding('latin1').on('data', (chunk) => {
        text += chunk;
        if (reply.statusCode === 200 && target.includes('/events?')) reply.destroy();
      });
      reply.on('error', () => {}).on('close', () => resolve({ status: reply.statusCode!, text }));
    });
    sent.on('error', reject).end(body && JSON.stringify(body));
  });
}

function sendWord(port: number, word: string): Promise<string> {
  let text = '';
  const socket = connectSocket(port, HOST).end(word + '\0'.repeat(argumentBytesOf(word)));
  socket.setEncoding('latin1').on('data', (chunk) => {
    text += chunk;
  });
  return new Promise((resolve) => socket.on('error', () => {}).on('close', () => resolve(text)));
}

/** Returns the kinds of secrets in a reply. It may repeat what the request has. */
function kindsIn(text: string, { patterns }: Planted, asked = ''): Kind[] {
  return (Object.keys(patterns) as Kind[]).filter((kind) => {
    const pattern = patterns[kind];
    const has = (it: string): boolean =>
      typeof pattern === 'string' ? it.includes(pattern) : pattern.test(it);
    return has(
      kind === 'client'
        ? text.replaceAll(/0x[0-9a-f]+/g, (id) => (asked.includes(id) ? '' : id))
        : text,
    );
  });
}

/** Returns everything that a request could change: znodes, the session, files and the server. */
async function stateOf(app: OkapiClient, { ports, dataDir }: Site): Promise<unknown> {
  const treeOf = async (path: string): Promise<unknown> => {
    const { data, stat } = await app.getData(path);
    const names = (await app.getChildren(path)).toSorted();
    const below = names.map((name) => treeOf(`${path === '/' ? '' : path}/${name}`));
    return [path, String(data), stat, await Promise.all(below)];
  };
  const headers = await adminHeaders(ports.client);
  const get = async (target: string): Promise<string> =>
    (await send(ports.client, { method: 'GET', target }, headers)).text;
  const { sessions } = JSON.parse(await get('/top?view=sessions'));
  return {
    tree: await treeOf('/'),
    connections: sessions.map((it: Record<string, unknown>) => [it['session'], it['address']]),
    snapshots: readdirSync(`${dataDir}/version-2`).filter((it) => it.startsWith('snapshot')),
    logLevel: await get('/log-level'),
    isDrained: (await get('/readyz?verbose')).includes('[-] clients'),
    backups: (await get('/metrics')).match(/^okapi_backup.*/gm),
  };
}

for (const [title, installation] of Object.entries(INSTALLATIONS)) {
  test(`nothing leaks or changes with ${title}`, { skip: installation.skip }, async (t) => {
    const site = await startSite(t, installation);
    const { client } = site.ports;
    const ports = Object.values(site.ports);
    const app = await sessionOf(t, site, OWNER);
    const planted = await plant(app, { ...site, token: await adminToken(client) });
    if (process.platform === 'linux') {
      assert.deepEqual(await listeningPorts(site), [...ports, ...site.memberPorts].sort());
    }
    const admin = await adminHeaders(client, OWNER);
    const plan = { method: 'POST', target: '/api/v1/undo/plan' };
    const planned = await send(
      client,
      { ...plan, body: { path: '/app', to: planted.then } },
      admin,
    );
    const { target, fingerprint } = JSON.parse(planned.text);
    const download = { method: 'GET', target: '/api/v1/download?path=/app/config' };
    const file = (await send(client, download, admin)).text;
    const prepared = { undo: { ...target, fingerprint }, file };

    const callers = await callersOf(t, site);
    const before = await stateOf(app, site);
    const leaks: string[] = [];
    for (const [name, { headers, hasSession = false }] of Object.entries(callers)) {
      // A session may change open znodes.
      const calls = callsOf(planted, bodiesOf(hasSession ? '/vault' : '/app', planted, prepared));
      for (const port of ports) {
        const shown = 'host' in headers ? [] : shownByApache(site, port, hasSession);
        for (const call of calls) {
          const { text } = await send(port, call, headers);
          const kinds = kindsIn(text, planted, JSON.stringify(call));
          const beyond = kinds.filter((it) => !shown.includes(it));
          if (beyond.length > 0) leaks.push(`${name}: ${call.target} on ${port} has ${beyond}`);
        }
      }
      assert.deepEqual(await stateOf(app, site), before, name);
    }
    for (const port of ports) {
      const shown = shownByApache(site, port, true);
      for (const word of ALL_WORDS) {
        const kinds = kindsIn(await sendWord(port, word), planted);
        const beyond = kinds.filter((it) => !shown.includes(it));
        if (beyond.length > 0) leaks.push(`${word} on ${port} has ${beyond}`);
      }
    }
    assert.deepEqual(leaks, []);
    assert.deepEqual(await stateOf(app, site), before);

    // The control: from an administrator, the same requests are valid, and have their effects.
    const token = await adminHeaders(client);
    const ticket = { 'okapi-ticket': (await app.httpTicket())! };
    const calls = callsOf(planted, bodiesOf('/app', planted, prepared));
    const seen = new Set<Kind>();
    for (const call of calls.filter(({ method }) => method === 'GET')) {
      const { status, text } = await send(client, call, { ...token, ...ticket });
      assert(status === 200 || /add \w+ to 4lw/.test(text), `${call.target}: ${text}`);
      for (const kind of kindsIn(text, planted)) seen.add(kind);
    }
    const unseen = Object.keys(planted.patterns).filter((it) => !seen.has(it as Kind));
    assert.deepEqual(unseen, ['token']);
    for (const name of ['undo', 'copy', 'import', 'changes']) {
      for (const call of calls.filter((it) => it.body && it.target === `/api/v1/${name}`)) {
        const earlier = await stateOf(app, site);
        const { text } = await send(client, call, admin);
        assert.notDeepEqual(await stateOf(app, site), earlier, `${call.target}: ${text}`);
      }
    }
  });
}

test('every handler has a row in the access table', () => {
  const sources = ['server/ops/http', 'server/io/http'].flatMap((folder) =>
    readdirSync(inRepository(folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .map((name) => readFileSync(inRepository(folder, name), 'utf8')),
  );
  const handlers = [
    ...[...sources.join().matchAll(/'(GET|POST) ([a-z/-]+)':/g)].map(
      ([, method, name]) => `${method} /api/v1/${name}`,
    ),
    ...[...sources.join().matchAll(/^ +\['(\/[a-z-]*)', \(/gm)].map(([, path]) => `GET ${path}`),
  ];
  assert(handlers.includes('POST /api/v1/undo') && handlers.includes('GET /metrics'));
  const rows = ROUTES.map(({ method, path }) => `${method} ${path}`);
  const commands = [...ADMIN_COMMANDS.values()].map(({ names }) => `/commands/${names[0]}`);
  assert.deepEqual(
    [
      ...handlers.filter((it) => !rows.includes(it)),
      ...commands.filter((it) => !ROUTES.some(({ path }) => path === it)),
    ],
    [],
  );
});
