import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { digestId } from '../../../../../client/index.ts';
import type { ACL } from '../../../../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../../../protocol/permission.ts';
import { subjectOf } from '../../../../../security/tls/distinguished-name.ts';
import type { HttpListenerKind } from '../../../../../server/ops/admin/access.ts';
import {
  API_ROUTES,
  COMMAND_ROUTES,
  PATH_ROUTES,
} from '../../../../../server/ops/http/access-table.ts';
import { ADMIN_COMMANDS } from '../../../../../server/ops/http/commands/admin-commands.ts';
import type { HttpRequest } from '../../../../../server/ops/http/http-message.ts';
import { openRoutes } from '../../../../../server/ops/http/open-routes.ts';
import { request } from './http-request.ts';
import { configWith, simRouter, TOKEN } from './sim-router.ts';

// The expectations of this file are written without the table, so that a change of a row fails.

/** Status commands of Apache's AdminServer, with the word that each needs on a client port. */
const STATUS: Readonly<Record<string, string>> = {
  dirs: 'dirs',
  get_trace_mask: 'gtmk',
  is_read_only: 'isro',
  last_snapshot: 'srvr',
  leader: 'memb',
  monitor: 'mntr',
  ruok: 'ruok',
  server_stats: 'srvr',
  stats: 'stat',
  voting_view: 'memb',
  watch_summary: 'wchs',
  zabstate: 'memb',
};
/** Those that need admin credentials there, or the word and a ticket or `http.anonymous`. */
const DETAILS: Readonly<Record<string, string>> = {
  configuration: 'conf',
  connections: 'cons',
  dump: 'dump',
  environment: 'envi',
  hash: 'hash',
  observers: 'cons',
  watches: 'wchc',
  watches_by_path: 'wchp',
};
/** Those that always need admin credentials there. */
const GUARDED = [
  'connection_stat_reset',
  'initial_configuration',
  'observer_connection_stat_reset',
  'set_trace_mask',
  'stat_reset',
  'system_properties',
];
const ALL_DATA = ['GET snapshot', 'POST restore', 'POST shed_connections'];
const MAINTENANCE = ['drain', 'end_session', 'handover', 'rebalance', 'rotate_token', 'undrain'];
const BACKUP = ['survey', 'read', 'snapshot', 'report'].map((it) => `/backup/v1/${it}`);
const PATHS = [
  '/',
  '/ui/',
  '/livez',
  '/readyz',
  '/metrics',
  '/log-level',
  '/vitals',
  '/settings',
  '/blame',
  '/top',
  '/explain',
  ...BACKUP,
];
/**
 * What each request to the API needs. 'login': what a client needs, and a header.
 * 'members': a proof if the server hides its members. 'clients': a proof, unless `http.anonymous`.
 * 'action': a proof, and a header.
 */
const API_NEEDS: Readonly<
  Record<
    string,
    'nothing' | 'client' | 'login' | 'admin' | 'members' | 'clients' | 'me' | 'action' | 'ticket'
  >
> = {
  'GET history': 'client',
  'GET changes': 'client',
  'GET node': 'client',
  'GET children': 'client',
  'GET export': 'client',
  'GET subtree': 'ticket',
  'GET me': 'me',
  'GET authors': 'admin',
  'POST login': 'nothing',
  'POST logout': 'nothing',

  'GET table': 'client',
  'GET search': 'client',
  'GET sizes': 'client',
  'GET download': 'client',
  'GET events': 'client',
  'POST changes': 'login',
  'POST import': 'login',
  'POST copy': 'login',

  'GET rows': 'client',
  'GET activity': 'client',
  'POST undo/plan': 'client',
  'POST undo': 'login',

  'GET ensemble': 'members',
  'GET series': 'members',
  'GET advice': 'members',
  'GET top': 'clients',
  'GET sessions': 'clients',
  'GET session': 'clients',
  'GET blame': 'client',
  'POST drain': 'action',
  'POST undrain': 'action',
  'POST handover': 'action',
  'POST end-session': 'action',
};
const API = [...new Set(Object.keys(API_NEEDS).map((key) => `/api/v1/${key.split(' ')[1]}`))];
const COMMANDS = [
  ...Object.keys({ ...STATUS, ...DETAILS }),
  ...GUARDED,
  ...ALL_DATA.map((it) => it.split(' ')[1]!),
  ...MAINTENANCE,
];

const LISTENERS: readonly HttpListenerKind[] = ['client', 'secureClient', 'admin', 'metrics'];
const METHODS = ['GET', 'POST', 'PUT', 'TRACE'];

// Any certificates will do: the connection has verified them.
const [SUPER_CERTIFICATE, USER_CERTIFICATE] = rootCertificates
  .map((pem) => new X509Certificate(pem).raw)
  .filter((der) => /^[\w ,=]+$/.test(subjectOf(der))) as [Buffer, Buffer];

type Caller = {
  readonly name: string;
  readonly header?: string;
  readonly certificate?: Buffer;
  /** `admin`: configured by the operator; `owner`: in OWNED_ROOT; `stranger`: any identity. */
  readonly is: 'admin' | 'owner' | 'stranger' | 'nobody';
};

const CALLERS: readonly Caller[] = [
  { name: 'no header', is: 'nobody' },
  { name: 'a certificate without a header', certificate: SUPER_CERTIFICATE, is: 'nobody' },
  { name: 'x509 without a certificate', header: 'x509', is: 'nobody' },
  { name: 'a wrong token', header: 'Bearer guess', is: 'nobody' },
  { name: 'an invented password', header: 'digest made:up', is: 'stranger' },
  { name: 'a wrong password of super', header: `Basic ${btoa('super:guess')}`, is: 'stranger' },
  { name: 'the password of an owner', header: 'digest ann:secret', is: 'owner' },
  {
    name: 'the certificate of an owner',
    header: 'x509',
    certificate: USER_CERTIFICATE,
    is: 'owner',
  },
  { name: 'the address of an owner', header: 'ip', is: 'owner' },
  { name: 'the token', header: `Bearer ${TOKEN}`, is: 'admin' },
  { name: 'the password of super', header: 'digest super:secret', is: 'admin' },
  { name: 'the certificate of super', header: 'x509', certificate: SUPER_CERTIFICATE, is: 'admin' },
];

const OWNED_ROOT: readonly ACL[] = [
  { scheme: 'digest', id: digestId('ann', 'secret') },
  { scheme: 'x509', id: subjectOf(USER_CERTIFICATE) },
  { scheme: 'ip', id: '127.0.0.1' },
].map((id) => ({ perms: Permission.ALL, id }));

const COMMON_LINES = [
  'http.tokenFile=/token',
  `DigestAuthenticationProvider.superDigest=${digestId('super', 'secret')}`,
  `X509AuthenticationProvider.superUser=${subjectOf(SUPER_CERTIFICATE)}`,
  'authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider',
];
const ANONYMOUS = 'http.anonymous=true';
const ENABLED = 'admin.enableServer=true';
const ALLOW_BACKUPS = 'admin.snapshot.enabled=true';
const REQUIRE_SASL = [
  'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  'sessionRequireClientSASLAuth=true',
];

type Server = {
  readonly lines: readonly string[];
  /** Its whitelist. */
  readonly words: string;
  readonly rootAcl: readonly ACL[];
  /** Who passes the ACL of / on the port of the AdminServer, besides a proof. */
  readonly admits: readonly Caller['is'][];
  /** Client ports that have the commands of the AdminServer. */
  readonly commandsOn: readonly HttpListenerKind[];
};

const OPEN: Server = {
  lines: [],
  words: '*',
  rootAcl: OPEN_ACL_UNSAFE,
  admits: [],
  commandsOn: ['client', 'secureClient'],
};

const SERVERS: Readonly<Record<string, Server>> = {
  'a new server': OPEN,
  'admin.enableServer': { ...OPEN, lines: [ENABLED], words: 'srvr' },
  'http.anonymous': { ...OPEN, lines: [ANONYMOUS], words: 'srvr,conf,dump' },
  'an open ACL on / that names users': { ...OPEN, rootAcl: [...OWNED_ROOT, ...OPEN_ACL_UNSAFE] },
  'an ACL on /, and few words': { ...OPEN, words: 'srvr', rootAcl: OWNED_ROOT, admits: ['owner'] },
  skipACL: { ...OPEN, lines: ['skipACL=yes'], words: 'srvr,mntr,dump', rootAcl: OWNED_ROOT },
  'required SASL': { ...OPEN, lines: REQUIRE_SASL, words: 'srvr,cons,crst' },
  'no AdminServer': { ...OPEN, lines: ['admin.enableServer=false'], commandsOn: [] },
  'only backups': { ...OPEN, lines: ['admin.enableServer=false', ALLOW_BACKUPS], commandsOn: [] },
  'admin.forceHttps': { ...OPEN, lines: ['admin.forceHttps=true'], commandsOn: ['secureClient'] },
};

type Call = {
  readonly method: string;
  /** A path, or the name of a command. */
  readonly route: string;
  readonly listener: HttpListenerKind;
  readonly caller: Caller;
};

function isPermitted({ method, route, listener, caller }: Call, server: Server): boolean {
  const isClient = listener === 'client' || listener === 'secureClient';
  const isAdmin = caller.is === 'admin';
  const allows = (word: string): boolean =>
    !isClient || server.words === '*' || server.words.split(',').includes(word);
  if (API.includes(route))
    return isClient && usesApi(`${method} ${route.slice(8)}`, caller, server);
  if (BACKUP.includes(route)) {
    const isOn = server.commandsOn.includes(listener) || server.lines.includes(ALLOW_BACKUPS);
    return method === 'POST' && isClient && isAdmin && (isOn || route.endsWith('/report'));
  }
  switch (`${method} ${route}`) {
    case 'GET /livez':
    case 'GET /readyz':
      return true;
    case 'GET /':
      return listener !== 'metrics';
    case 'GET /ui/':
    case 'GET /vitals':
      return isClient;
    case 'GET /settings':
      return isClient && isAdmin;
    case 'GET /metrics':
    case 'GET /log-level':
      return allows('mntr') || isAdmin;
    case 'POST /log-level':
    case 'GET /blame':
    case 'GET /top':
    case 'GET /explain':
      return isAdmin;
  }
  if (listener === 'metrics') return false;
  if (MAINTENANCE.includes(route)) return method === 'POST' && isAdmin;
  if (isClient && !server.commandsOn.includes(listener)) return false;
  if (route === '/commands') return method === 'GET' || method === 'POST';
  if (ALL_DATA.includes(`${method} ${route}`)) {
    return isAdmin || (!isClient && server.admits.includes(caller.is));
  }
  if (method !== 'GET') return false;
  if (STATUS[route] === 'memb') return allows(server.lines === REQUIRE_SASL ? 'conf' : 'srvr');
  if (route in STATUS) return allows(STATUS[route]!);
  if (!(route in DETAILS) && !GUARDED.includes(route)) return false;
  if (isAdmin || !isClient) return isAdmin || `${server.lines}`.includes('admin.enableServer');
  return route in DETAILS && allows(DETAILS[route]!) && server.lines.includes(ANONYMOUS);
}

function usesApi(key: string, { is, header, certificate }: Caller, server: Server): boolean {
  const need = API_NEEDS[key];
  if (need === undefined || need === 'nothing') return need === 'nothing';
  // No caller here has a ZooKeeper connection.
  if (need === 'ticket') return false;
  if (is === 'nobody' && header !== undefined) return false;
  if ((need === 'login' || need === 'action') && header === undefined) return false;
  const isAnonymous = server.lines.includes(ANONYMOUS);
  if (need === 'me' || need === 'client' || need === 'login') {
    // The handlers apply the ACLs to a caller with an identity. An address is none.
    const hasIdentity = certificate !== undefined || (header !== undefined && header !== 'ip');
    return server.lines !== REQUIRE_SASL && (need === 'me' || hasIdentity || isAnonymous);
  }
  if (need === 'clients' && isAnonymous) return true;
  if (need === 'members' && server.lines !== REQUIRE_SASL) return true;
  // As on a ZooKeeper connection, a certificate counts without a header.
  return is === 'admin' || certificate === SUPER_CERTIFICATE;
}

function requestOf({ method, route, caller }: Call): HttpRequest {
  return request(route.startsWith('/') ? route : `/commands/${route}`, {
    method,
    headers: { host: 'localhost', 'okapi-request': '1', authorization: caller.header },
    certificate: caller.certificate ?? null,
  });
}

function linesOf({ lines, words }: Server): readonly string[] {
  return [...COMMON_LINES, ...lines, `4lw.commands.whitelist=${words}`];
}

/** Statuses of refusals. No handler replies with one of them. */
const REFUSED = [401, 403, 404, 405];

test('the table, the commands and the expectations have the same routes', () => {
  const names = (list: Iterable<string>): string[] => [...new Set(list)].sort();
  assert.deepEqual(names(PATH_ROUTES.map(({ name }) => name)), names(PATHS));
  assert.deepEqual(names(API_ROUTES.map(({ name }) => name)), names(API));
  assert.deepEqual(names(COMMAND_ROUTES.map(({ name }) => name)), names(['', ...COMMANDS]));
  assert.deepEqual(names([...ADMIN_COMMANDS.values()].map((it) => it.names[0])), names(COMMANDS));
});

for (const [title, server] of Object.entries(SERVERS)) {
  test(`each route, port, method and caller gets what is expected with ${title}`, async () => {
    const router = simRouter({ lines: linesOf(server), rootAcl: server.rootAcl });
    const calls = [...PATHS, ...API, '/commands', '/other', ...COMMANDS].flatMap((route) =>
      LISTENERS.flatMap((listener) =>
        METHODS.flatMap((method) => CALLERS.map((caller) => ({ method, route, listener, caller }))),
      ),
    );
    const wrong: string[] = [];
    for (const call of calls) {
      const { method, route, listener, caller } = call;
      const { status } = await router.answer(requestOf(call), listener);
      const expected = isPermitted(call, server);
      const isRight = expected
        ? !REFUSED.includes(status) && status !== 500
        : REFUSED.includes(status);
      if (!isRight || (method === 'TRACE' && status !== 403)) {
        wrong.push(`${method} ${route} on ${listener} with ${caller.name}: ${status}`);
      }
    }
    assert.deepEqual(wrong, []);
  });

  test(`openRoutes lists what needs no secret with ${title}`, () => {
    const ports = ['admin.serverPort=8080', 'metricsProvider.httpPort=7000'];
    const caller = CALLERS.find((it) => it.is === 'stranger')!;
    for (const { listener, paths, commands } of openRoutes(
      configWith([...linesOf(server), ...ports]),
    )) {
      const permitted = [...PATHS, '/commands', ...COMMANDS]
        .filter((route) =>
          METHODS.some((method) => isPermitted({ method, route, listener, caller }, server)),
        )
        .map((route) => (route.startsWith('/') ? route : `/commands/${route}`));
      assert.deepEqual([...paths, ...commands].sort(), permitted.sort(), listener);
    }
  });
}

test('with http.anonymous, a URL alone, also with a password in it, gets no znode', async () => {
  const router = simRouter({ lines: [...linesOf(OPEN), ANONYMOUS, ENABLED] });
  const targets = [...API, '/commands/dump', '/commands/wchc', '/commands/watches_by_path'];
  const answered = async (headers: HttpRequest['headers']): Promise<string[]> => {
    const found: string[] = [];
    for (const target of targets) {
      const sent = request(target, { headers, certificate: USER_CERTIFICATE });
      if (!REFUSED.includes((await router.answer(sent, 'secureClient')).status)) found.push(target);
    }
    return found;
  };
  const ofStatus = ['me', 'ensemble', 'series', 'advice'].map((it) => `/api/v1/${it}`);
  assert.deepEqual(await answered({}), ofStatus);
  assert.deepEqual(await answered({ authorization: `Basic ${btoa('ann:secret')}` }), ofStatus);
  for (const headers of [
    { 'okapi-request': '1' },
    { 'okapi-origin': 'http://localhost' },
    { authorization: 'digest ann:secret' },
    { authorization: `Bearer ${TOKEN}` },
    { authorization: `Basic ${btoa('super:secret')}` },
  ]) {
    const found = await answered(headers);
    assert(found.includes('/api/v1/export') && found.includes('/commands/dump'), `${found}`);
  }
  assert.equal((await router.answer(request('/commands/dump'), 'admin')).status, 200);
});

test('all routes but those about the status need an address in Host, or a known name', async () => {
  const router = simRouter({ lines: [...linesOf(OPEN), ENABLED, 'http.allowedHosts=zk,.zk.svc'] });
  const named = ['127.0.0.1:2181', '[::1]', 'localhost:1', 'ZK:2181', 'a.zk.svc.'];
  const ofStatus = [
    '/',
    '/livez',
    '/readyz',
    '/metrics',
    '/log-level',
    '/vitals',
    '/commands',
    ...Object.keys(STATUS),
  ];
  for (const host of [...named, 'wpad', 'printer.local', 'b.svc', 'x.internal', 'evil.example']) {
    for (const route of [...PATHS, ...API, '/commands', ...COMMANDS]) {
      for (const listener of LISTENERS) {
        const sent = requestOf({ method: 'GET', route, listener, caller: CALLERS[0]! });
        const headers = { host, authorization: `Bearer ${TOKEN}` };
        const { body } = await router.answer({ ...sent, headers }, listener);
        const isRefused = !named.includes(host) && !ofStatus.includes(route);
        assert.equal(
          /add the name to http\.allowedHosts/.test(String(body)),
          isRefused,
          `${route} ${host}`,
        );
      }
    }
  }
});

test('an alias of a command has the row of the command', async () => {
  const router = simRouter({ lines: ['4lw.commands.whitelist=srvr,conf,srst'] });
  for (const [alias, { names }] of ADMIN_COMMANDS) {
    for (const listener of LISTENERS) {
      const status = async (name: string): Promise<number> =>
        (await router.answer(request(`/commands/${name}`), listener)).status;
      assert.equal(await status(alias), await status(names[0]), `${alias} on ${listener}`);
    }
  }
});

test('openRoutes has each port that answers HTTP', () => {
  const ports = (...lines: string[]): string[] =>
    openRoutes(configWith(lines)).map((it) => `${it.listener} ${it.port} ${it.needsCertificate}`);
  assert.deepEqual(ports('http.enabled=false'), []);
  assert.deepEqual(
    ports(
      'secureClientPort=2281',
      'ssl.keyStore.location=/server.pem',
      'ssl.trustStore.location=/ca.pem',
      'admin.serverPort=8081',
      'metricsProvider.httpPort=7001',
    ),
    ['client 2181 false', 'secureClient 2281 true', 'admin 8081 false', 'metrics 7001 false'],
  );
});
