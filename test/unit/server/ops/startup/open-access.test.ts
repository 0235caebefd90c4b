import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../../../config/config.ts';
import type { ACL } from '../../../../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE, READ_ACL_UNSAFE } from '../../../../../protocol/permission.ts';
import { openAccessText } from '../../../../../server/ops/startup/open-access.ts';

const PLAIN = ['clientPort=2181'];
const stores = (prefix: string): string[] =>
  ['key', 'trust'].map((store) => `${prefix}${store}Store.location=/${store}.pem`);
const TLS = ['secureClientPort=2281', ...stores('ssl.')];
const members = (host: string): string[] => [
  ...['initLimit=5', 'syncLimit=2'],
  ...[1, 2, 3].map((sid) => `server.${sid}=${host}:${2887 + sid}:${3887 + sid}`),
];
const PEER_TLS = [...members('zk'), 'sslQuorum=true', ...stores('ssl.quorum.')];
const required = (scheme: string): string[] => [
  'authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  'enforce.auth.enabled=true',
  `enforce.auth.schemes=${scheme}`,
];
const forNetwork = (id: string): ACL[] => [{ perms: 3, id: { scheme: 'ip', id } }];

/** @param rootAcl null if the data is unknown */
function textOf(lines: readonly string[], rootAcl: readonly ACL[] | null = OPEN_ACL_UNSAFE) {
  const systemProperties = new Map([['java.security.auth.login.config', '/jaas.conf']]);
  const text = ['dataDir=/data', 'tickTime=2000', ...lines].join('\n');
  const { config } = parseConfig(text, { file: 'zoo.cfg', systemProperties });
  const tree = rootAcl && {
    find: (path: string) => (path === '/' ? 0 : 1),
    acl: (node: number) => (node === 0 ? rootAcl : READ_ACL_UNSAFE),
  };
  return openAccessText(config.ensemble === null ? config : withMyid(config, '1'), tree);
}

test('a server with default settings lists sessions, the ACL of / and its status', () => {
  assert.equal(
    textOf([...PLAIN, 'admin.enableServer=false']),
    'port 2181 (sessions, all rights on /, status)',
  );
});

const ANONYMOUS = [...PLAIN, 'http.anonymous=true'];

const CASES: readonly (readonly [when: string, lines: string[], has: RegExp, lacks?: RegExp])[] = [
  ['all ports need certificates', [...TLS, ...PEER_TLS], /^nothing$/],
  ['certificates are optional', [...TLS, 'ssl.clientAuth=want'], /^port 2281 \(sess/],
  [
    'SASL is required',
    [...ANONYMOUS, ...required('sasl')],
    /\(status, the list of clients\)$/,
    /sessions|on \/|znodes|values/,
  ],
  ['digest is required', [...PLAIN, ...required('digest')], /with any digest password, all rights/],
  ['ip is required', [...PLAIN, ...required('ip')], /\(sessions, /],
  ['ACLs are skipped', [...PLAIN, 'skipACL=yes'], /all znodes because of skipACL/],
  ['stat is listed', [...PLAIN, '4lw.commands.whitelist=ruok,stat,mntr'], /words stat mntr\)$/],
  ['all words are allowed', [...PLAIN, '4lw.commands.whitelist=*'], /words \*/],
  [
    'HTTP is anonymous',
    ANONYMOUS,
    /reading old and deleted values of the last 24 h, reading znodes, changing znodes/,
  ],
  ['the history is off', [...ANONYMOUS, 'http.history=false'], /changing znodes/, /deleted values/],
  ['the console only reads', [...ANONYMOUS, 'http.console=readOnly'], /reading znodes/, /changing/],
  [
    'one word is listed',
    [...PLAIN, '4lw.commands.whitelist=srvr,cons'],
    /status, four-letter words cons/,
  ],
  [
    'HTTP and words are off',
    [...PLAIN, 'http.enabled=false', '4lw.commands.whitelist=dump'],
    /words dump\)$/,
    /znodes/,
  ],
  [
    'the AdminServer is enabled',
    [...TLS, 'admin.enableServer=true'],
    /^port 8080 \(status, \d+ admin commands\)$/,
  ],
  [
    'the client port is local',
    [...PLAIN, 'clientPortAddress=127.0.0.1'],
    /^on this machine only: port 2181/,
  ],
  ['the AdminServer runs', [...TLS, 'admin.serverPort=8080'], /^port 8080 \(status\)$/],
  ['metrics have a port', [...TLS, 'metricsProvider.httpPort=7000'], /^port 7000 \(status\)$/],
  [
    'peers are open',
    [...TLS, ...members('zk')],
    /^port 3888 \(votes\), port 2888 \(all data, writes\)$/,
  ],
  ['peers are local', [...TLS, ...members('127.0.0.1')], /^on this machine only: port 3888/],
  [
    'local peers listen everywhere',
    [...TLS, ...members('127.0.0.1'), 'quorumListenOnAllIPs=true'],
    /^port 3888/,
  ],
  ['peers accept plain text, too', [...TLS, ...PEER_TLS, 'portUnification=true'], /^port 3888/],
  ['peers may omit SASL', [...TLS, ...members('zk'), 'quorum.auth.enableSasl=true'], /^port 3888/],
  [
    'peers need SASL',
    [
      ...[...TLS, ...members('zk')],
      ...['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map(
        (key) => `quorum.auth.${key}=true`,
      ),
    ],
    /^nothing$/,
  ],
  ['reconfig has its ACL', [...PLAIN, ...PEER_TLS, 'reconfigEnabled=true'], /sess/, /reconfig/],
  [
    'reconfig has no check',
    [...PLAIN, ...PEER_TLS, 'reconfigEnabled=true', 'skipACL=yes'],
    /skipACL, reconfig/,
  ],
];

for (const [when, lines, has, lacks = /\n/] of CASES) {
  test(`openAccessText when ${when}`, () => {
    assert.match(textOf(lines), has);
    assert.doesNotMatch(textOf(lines), lacks);
  });
}

test('the ACL of / is listed as far as it is known and admits everybody', () => {
  const lines = [...PLAIN, 'admin.serverPort=8080'];
  assert.match(textOf(lines, READ_ACL_UNSAFE), /, read on \/,/);
  assert.match(textOf(lines, forNetwork('0.0.0.0/0')), /, read write on \/,/);
  assert.doesNotMatch(textOf(lines, forNetwork('10.0.0.0/8')), / on \/|command/);
  assert.doesNotMatch(textOf(lines, null), / on \//);
});
