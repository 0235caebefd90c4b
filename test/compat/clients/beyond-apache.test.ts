/**
 * Okapi replaces Apache's server, with the same files and ports. The same callers try every port,
 * word and route of both. What Okapi gives beyond Apache must be status information.
 */

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { connect as connectPlain } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { NO_TARGET } from '../../../cli/command/context.ts';
import { openTarget } from '../../../cli/connect/io/open-target.ts';
import { digestId, type OkapiClient } from '../../../client/index.ts';
import { FOUR_LETTER_WORDS } from '../../../config/four-letter-words.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { Permission, READ_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { API_ROUTES, COMMAND_ROUTES, PATH_ROUTES } from '../../../server/ops/http/access-table.ts';
import { findApache39 } from '../../support/apache-releases.ts';
import { skipWithout, startApache } from '../../support/apache-server.ts';
import { makeCertificates } from '../../support/certificates.ts';
import { freePort } from '../../support/free-port.ts';
import { listeningPorts } from '../../support/listening-ports.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { SASL_PROVIDER, USERS, writeJaasFile } from '../../support/sasl-servers.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

type Installation = {
  readonly config?: Readonly<Record<string, string>>;
  /** Ports beside the one for clients. */
  readonly ports: readonly ('admin' | 'metrics' | 'secure')[];
  /** Login of the application, and the id that its ACLs name; by default its own. */
  readonly auth?: string;
  readonly id?: ACL['id'];
};

const ANN = 'digest:ann:secret';
const INSTALLATIONS: Readonly<Record<string, Installation>> = {
  'no protection': { ports: ['admin', 'metrics'], id: { scheme: 'world', id: 'anyone' } },
  'ACLs for an address': {
    ports: ['admin'],
    id: { scheme: 'ip', id: '127.0.0.1' },
    config: { '4lw.commands.whitelist': '*' },
  },
  'digest, and a super user': {
    ports: ['admin'],
    auth: ANN,
    config: {
      '4lw.commands.whitelist': 'ruok,mntr',
      'admin.serverAddress': '127.0.0.1',
      'DigestAuthenticationProvider.superDigest': digestId('super', 'unknown to the callers'),
    },
  },
  'required SASL': {
    ports: ['admin'],
    auth: `sasl:bob:${USERS.bob}`,
    config: {
      'authProvider.1': SASL_PROVIDER,
      sessionRequireClientSASLAuth: 'true',
      'fips-mode': 'false',
    },
  },
  TLS: { ports: ['secure'] },
  'no AdminServer, console or history': {
    ports: [],
    auth: ANN,
    config: {
      '4lw.commands.whitelist': 'srvr',
      'http.console': 'false',
      'http.history': 'false',
    },
  },
};

const ROUTES = [
  ...PATH_ROUTES,
  ...API_ROUTES,
  ...COMMAND_ROUTES.map((it) => ({ ...it, name: `/commands${it.name && `/${it.name}`}` })),
];
const QUERIES: Readonly<Record<string, string>> = {
  history: 'path=/&recursive=true',
  changes: 'path=/&recursive=true',
  rows: 'path=/&recursive=true',
  search: 'path=/&text=VALUE',
  node: 'path=/own',
};

/** What docs/migration.md names as additional exposure. */
const STATUS = [
  ...['ruok', 'stat', 'mntr', 'isro', 'wchs', 'dirs', 'load', 'zxid', 'memb'],
  ...['/', '/ui/', '/livez', '/readyz', '/metrics', '/log-level', '/vitals', '/commands'],
  ...['me', 'login', 'logout', 'ensemble', 'series', 'advice'].map((it) => `/api/v1/${it}`),
  ...['dirs', 'get_trace_mask', 'is_read_only', 'last_snapshot', 'leader', 'monitor', 'ruok']
    .concat('server_stats', 'stats', 'voting_view', 'watch_summary', 'zabstate')
    .map((it) => `/commands/${it}`),
];

type Site = {
  readonly ports: { client: number; admin?: number; metrics?: number; secure?: number };
  /** Options of the application's commands. */
  readonly login: Readonly<Record<string, string>>;
  readonly tls: { readonly ca: Buffer; readonly own: Buffer } | null;
};

type Caller = { readonly headers: string; readonly hasKey?: boolean; readonly speaksZk?: boolean };

async function connect(options: Site['login']): Promise<OkapiClient> {
  const args = { ...NO_TARGET, ...options, systemProperties: new Map() };
  return (await openTarget(args, {}, () => {})).connect();
}

/** Resolves with the reply to some bytes; for a stream without an end, with its beginning. */
function exchange(
  { ports, tls }: Site,
  port: number,
  caller: Caller,
  sent: string,
): Promise<string> {
  const key = tls && caller.hasKey && { key: tls.own, cert: tls.own };
  const socket =
    port === ports.secure
      ? connectTls({ port, host: '127.0.0.1', ca: tls!.ca, ...key })
      : connectPlain(port, '127.0.0.1');
  let reply = '';
  socket.setEncoding('latin1').write(sent);
  socket.on('error', () => {});
  socket.on('data', (text) => {
    reply += text;
    if (sent.includes('/events')) socket.destroy();
  });
  return new Promise((resolve) => socket.on('close', () => resolve(reply)));
}

/** Returns what each caller gets, as `CALLER|PORT NAME`, `CALLER|writes PATH` or `CALLER|VALUE`. */
async function survey(site: Site, kind: 'apache' | 'okapi'): Promise<Set<string>> {
  const { ports } = site;
  const got = new Set<string>();
  const user = await connect(site.login);
  const stranger = await connect({ server: `127.0.0.1:${ports.client}` });
  for (const [name, client] of Object.entries({ user, stranger })) {
    for (const path of ['/open', '/own', '/other']) {
      const read = await client.getData(path).catch(() => null);
      if (read !== null) got.add(`${name}|${read.data}`);
      const stat = await client.setData(path, read?.data ?? '').catch(() => null);
      if (stat !== null) got.add(`${name}|writes ${path}`);
    }
  }
  await stranger.close();
  const ticket = kind === 'okapi' ? await user.httpTicket() : '';
  const callers: Readonly<Record<string, Caller>> = {
    user: { headers: `Okapi-Ticket: ${ticket}`, hasKey: true, speaksZk: true },
    stranger: { headers: 'Authorization: digest made:up', speaksZk: true },
    ofRoot: { headers: 'Authorization: digest root:secret' },
    proxy: { headers: 'Authorization: ip\r\nOkapi-Request: 1' },
    fetcher: { headers: `Authorization: Basic ${btoa('in:url')}`, hasKey: true },
  };
  for (const [name, caller] of Object.entries(callers)) {
    for (const port of Object.values(ports)) {
      if (name === 'ofRoot' && port !== ports.admin) continue;
      const isForClients = port === ports.client || port === ports.secure;
      for (const word of isForClients && caller.speaksZk ? FOUR_LETTER_WORDS : []) {
        const reply = await exchange(
          site,
          port,
          caller,
          word.padEnd(word === 'stmk' ? 12 : 4, '\0'),
        );
        if (!/not in the whitelist|^$/.test(reply)) got.add(`${name}|${port} ${word}`);
      }
      for (const route of ROUTES) {
        const { method, name: path } = route;
        if (name === 'fetcher' && method !== 'GET') continue;
        const head = `${method} ${path}?${QUERIES[path.slice(8)] ?? 'path=/'} HTTP/1.0`;
        const lines = [head, 'Host: 127.0.0.1', 'Content-Length: 0', caller.headers, '\r\n'];
        const reply = await exchange(site, port, caller, lines.join('\r\n'));
        // Apache's client ports have closed the connection, without reading the path.
        if (reply === '' && route === ROUTES[0]) break;
        const isRefused = /^HTTP\S+ 40[1345]|Unknown command/.test(reply);
        if (isRefused && !reply.includes('"NO_AUTH"')) continue;
        got.add(`${name}|${port} ${'isChange' in route && route.isChange ? 'POST ' : ''}${path}`);
        // The snapshots of the AdminServer have all values, and must not excuse another port.
        const where = isForClients ? '' : `${path} with `;
        for (const value of reply.match(/VALUE-[A-Z]+/g) ?? []) got.add(`${name}|${where}${value}`);
      }
    }
  }
  // The replies to Okapi's own words are empty on a standalone server.
  for (const port of kind === 'okapi' ? [ports.client, ports.secure ?? []].flat() : []) {
    for (const word of ['load', 'zxid', 'memb']) {
      if ((await exchange(site, port, callers['user']!, word)) === '')
        got.add(`user|${port} ${word}`);
    }
  }
  await user.close();
  return got;
}

async function prepare(t: TestContext, { ports: kinds, auth, config: more }: Installation) {
  const temp = await makeTempDir('beyond');
  const ports: Site['ports'] = { client: await freePort() };
  for (const kind of kinds) ports[kind] = await freePort();
  const { admin, metrics, secure, client } = ports;
  const keys = secure && (await makeCertificates(temp.path, { formats: 'pem' }));
  const config = {
    ...(admin && {
      'admin.enableServer': 'true',
      'admin.serverPort': `${admin}`,
      'admin.rateLimiterIntervalInMS': '0',
      'admin.restore.enabled': 'false',
    }),
    ...(metrics && {
      'metricsProvider.className':
        'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
      'metricsProvider.httpPort': `${metrics}`,
    }),
    ...(keys && {
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      secureClientPort: `${secure}`,
      'ssl.keyStore.location': keys.server.pem,
      'ssl.trustStore.location': keys.ca.pem,
    }),
    ...more,
  };
  const file = `${temp.path}/client.properties`;
  if (keys) {
    const stores = [`keyStore.location=${keys.client.pem}`, `trustStore.location=${keys.ca.pem}`];
    await writeFile(file, ['zookeeper.client.secure=true', ...stores].join('\nzookeeper.ssl.'));
  }
  const site: Site = {
    ports,
    login: {
      server: `127.0.0.1:${secure ?? client}`,
      ...(auth && { auth }),
      ...(keys && { 'client-configuration': file }),
    },
    tls: keys ? { ca: await readFile(keys.ca.pem), own: await readFile(keys.client.pem) } : null,
  };
  const properties = auth?.startsWith('sasl')
    ? { 'java.security.auth.login.config': await writeJaasFile(t) }
    : {};
  const options = { config, port: client, dataDir: `${temp.path}/data`, hasDefaultWords: true };
  return { temp, site, options: { ...options, properties, javaProperties: properties } };
}

const skip = process.platform === 'linux' ? skipWithout(findApache39()) : 'needs /proc';

for (const [title, installation] of Object.entries(INSTALLATIONS)) {
  test(`Okapi gives only status information beyond Apache, with ${title}`, { skip }, async (t) => {
    const { temp, site, options } = await prepare(t, installation);
    const configured = Object.values(site.ports).sort();
    // 3.10 serves the same, and `shed_connections`.
    let server = await startApache({ ...options, installation: findApache39() });
    t.after(() => server.stop().then(() => temp.remove()));
    await until(async () => `${await listeningPorts(server)}` === `${configured}`, server.log);
    const acl = [{ perms: Permission.ALL, id: installation.id ?? { scheme: 'auth', id: '' } }];
    const leave = async (app: OkapiClient, value: string): Promise<void> => {
      await app.create('/gone', value, { acl });
      await app.delete('/gone');
      await app.close();
    };
    const app = await connect(site.login);
    await app.create('/open', 'VALUE-OPEN');
    await app.create('/own', 'VALUE-OWN', { acl });
    const other = [{ perms: Permission.ALL, id: { scheme: 'ip', id: '192.0.2.1' } }];
    await app.create('/other', 'VALUE-OTHER', { acl: other });
    const root = { scheme: 'digest', id: digestId('root', 'secret') };
    await app.setACL('/', [{ perms: Permission.ALL, id: root }, ...acl, ...READ_ACL_UNSAFE]);
    await leave(app, 'VALUE-APACHE');
    const ofApache = await survey(site, 'apache');
    await server.stop();

    server = await startOkapi(options);
    await until(() => server.log().includes('"serving clients"'), server.log);
    assert.deepEqual(await listeningPorts(server), configured);
    await leave(await connect(site.login), 'VALUE-DELETED');
    const beyond = [...(await survey(site, 'okapi'))].filter((it) => !ofApache.has(it));

    // The application has its ticket. A password passes the table, and then meets the ACLs.
    const routes = beyond.filter((it) => !/VALUE|^user\||^stranger\|.*\/api\/v1\//.test(it));
    const others = routes.filter((it) => !STATUS.includes(it.split(' ').at(-1)!));
    // 3.10 has this command, too.
    assert.deepEqual(
      others,
      others.filter((it) => /^(ofRoot|proxy)\|.*shed_connections$/.test(it)),
    );

    // Old values go only to a user whom their ACL has named by a secret.
    assert(ofApache.has('user|VALUE-OWN'));
    const hasHistory = installation.config?.['http.history'] !== 'false';
    assert.deepEqual(
      beyond.filter((it) => it.includes('VALUE')),
      hasHistory && installation.id === undefined ? ['user|VALUE-DELETED'] : [],
    );
  });
}
