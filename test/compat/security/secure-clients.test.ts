/**
 * Unchanged Java clients that connect with TLS to Apache ZooKeeper, and to Okapi with and without
 * socket threads: whom the server accepts, and which identity each client has.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import {
  type Certificates,
  makeCertificates,
  type StoreFiles,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { runProgram } from '../../support/program.ts';
import { SERVERS } from '../../support/servers.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { skipWithoutJavaSide } from '../java-side.ts';
import { issueTo, javaProgram, javaSettings, startSecure } from './secure-servers.ts';

const skip = skipWithoutCertificates() || skipWithoutJavaSide();
const ANONYMOUS = 'ip:127.0.0.1';
const CLIENT = `${ANONYMOUS} x509:CN=client,O=Okapi`;
const REJECTED = 'rejected';
const TLS_1_2 = { 'ssl.enabledProtocols': 'TLSv1.2' };

/** Subjects in the syntax of openssl, and the text that Java makes of them. */
const SUBJECTS = [
  [
    '/C=DE/O=Müller, Söhne/OU=Büro/OU=Köln/CN=Jörg',
    'CN=Jörg,OU=Köln,OU=Büro,O=Müller\\, Söhne,C=DE',
  ],
  [
    '/DC=org/DC=example/CN=anna/emailAddress=anna@example.org',
    '1.2.840.113549.1.9.1=#1610616e6e61406578616d706c652e6f7267,CN=anna,DC=example,DC=org',
  ],
  ['/O=a "b" <c>;d#e/UID=u1+CN= x ', 'CN=\\ x\\ +UID=u1,O=a \\"b\\" \\<c\\>\\;d\\#e'],
] as const;

/** Configurations of servers: a value of `ssl.clientAuth`, or `enforced` for `enforce.auth`. */
const MODES = ['need', 'want', 'none', 'enforced'] as const;
type Mode = (typeof MODES)[number];

/** A client: its settings, and the expected result for each mode in which it is tried. */
type Client = { readonly settings: Readonly<Record<string, string>> } & {
  readonly [mode in Mode]?: string;
};

function configOf(mode: Mode): Record<string, string> {
  if (mode !== 'enforced') return { 'ssl.clientAuth': mode };
  return {
    'ssl.clientAuth': 'want',
    'enforce.auth.enabled': 'true',
    'enforce.auth.schemes': 'x509',
  };
}

let certificates: Certificates;
/** Clients by what is special about them. */
let clients: Readonly<Record<string, Client>>;
let directory: TempDir;

async function makeClients(): Promise<Record<string, Client>> {
  const { ca, client } = certificates;
  const others = await makeCertificates(`${directory.path}/others`, { formats: 'pem' });
  const expired = await issueTo(ca, 'expired', '/CN=expired', 0);
  const using = (own: Partial<StoreFiles> | null, more = {}): Client['settings'] => ({
    ...javaSettings(ca, own),
    'ssl.hostnameVerification': 'false',
    ...more,
  });
  const isKnown = { need: CLIENT, want: CLIENT };
  const isAnonymous = { need: REJECTED, want: ANONYMOUS, none: ANONYMOUS };
  const isUnknown = { need: REJECTED, want: REJECTED, none: ANONYMOUS };
  const subjects = await Promise.all(
    SUBJECTS.map(async ([subject, name], i): Promise<[string, Client]> => {
      const own = await issueTo(ca, `subject-${i}`, subject);
      return [subject, { settings: using(own), need: `${ANONYMOUS} x509:${name}` }];
    }),
  );
  return {
    JKS: { settings: javaSettings(ca, client, 'jks'), ...isKnown },
    PKCS12: { settings: javaSettings(ca, client, 'pkcs12'), ...isKnown },
    // The certificate of the server with `none` is for another host.
    PEM: { settings: javaSettings(ca, client), ...isKnown, none: REJECTED },
    'TLS 1.2': { settings: using(client, TLS_1_2), ...isKnown, none: ANONYMOUS, enforced: CLIENT },
    'no certificate': {
      settings: using(null),
      ...isAnonymous,
      enforced: 'SESSIONCLOSEDREQUIRESASLAUTH',
    },
    'no certificate, TLS 1.2': { settings: using(null, TLS_1_2), ...isAnonymous },
    'certificate of another authority': { settings: using(others.client), ...isUnknown },
    'the same, TLS 1.2': { settings: using(others.client, TLS_1_2), need: REJECTED },
    'expired certificate': { settings: using(expired), ...isUnknown },
    'trusts another authority': { settings: javaSettings(others.ca, client), need: REJECTED },
    'plain text': { settings: {}, need: REJECTED },
    ...Object.fromEntries(subjects),
  };
}

describe('Java clients with TLS', { skip }, () => {
  before(async () => {
    directory = await makeTempDir('secure-clients');
    certificates = await makeCertificates(`${directory.path}/ours`);
    clients = await makeClients();
  });
  after(() => directory.remove());

  for (const kind of SERVERS) {
    test(`${kind.name} accepts those that its configuration permits`, {
      skip: kind.skip,
    }, async (t) => {
      const elsewhere = await certificates.issue(`elsewhere-${kind.name}`, ['zk.example.org']);
      const servers = await Promise.all(
        MODES.map((mode) =>
          startSecure(t, kind, {
            certificates: mode === 'none' ? { ...certificates, server: elsewhere } : certificates,
            config: configOf(mode),
          }),
        ),
      );
      const cases = MODES.flatMap((mode, i) =>
        Object.entries(clients)
          .filter(([, client]) => client[mode] !== undefined)
          .map(([name, client]) => ({
            name: `${mode}: ${name}`,
            line: [servers[i]!.secure, ...settingLines(client.settings)].join('\t'),
            expected: client[mode],
          })),
      );
      const { stdout, stderr } = await runProgram({
        ...javaProgram('SecureClientsMain', []),
        input: cases.map(({ line }) => line).join('\n'),
      });
      const results = stdout.trimEnd().split('\n');
      assert.equal(results.length, cases.length, stderr);
      assert.deepEqual(
        Object.fromEntries(cases.map(({ name }, i) => [name, results[i]])),
        Object.fromEntries(cases.map(({ name, expected }) => [name, expected])),
      );
    });
  }
});

function settingLines(settings: Client['settings']): string[] {
  return Object.entries(settings).map((setting) => setting.join('='));
}
