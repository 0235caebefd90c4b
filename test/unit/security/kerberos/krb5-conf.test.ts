import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { KRB5_CONF_FILES } from '../../../../security/kerberos/io/krb5-conf-files.ts';
import {
  EMPTY_KRB5_CONF,
  type Krb5Conf,
  Krb5ConfError,
  MAX_KRB5_CONF_CHARS,
  readKrb5Conf,
  realmOfHost,
} from '../../../../security/kerberos/krb5-conf.ts';
import { Random } from '../../../support/random.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

/** Reads `/main`, with these other files. */
async function read(main: string, others: Record<string, string> = {}): Promise<Krb5Conf> {
  const files = new Map(Object.entries({ '/main': main, ...others }));
  const conf = await readKrb5Conf(['/absent', '/main'], {
    readText: async (path) => files.get(path) ?? null,
    list: async (directory) => {
      const paths = [...files.keys()].filter((path) => path.startsWith(directory));
      return paths.length === 0 ? null : paths.map((path) => path.slice(directory.length));
    },
  });
  return conf!;
}

const REAL = `# To opt out of the system crypto-policies, remove the symlink.
includedir /conf.d/
includedir /var/lib/sss/pubconf/krb5.include.d/

[logging]
    default = FILE:/var/log/krb5libs.log
[libdefaults]
\tdefault_realm = EXAMPLE.COM   # ours
    dns_lookup_kdc = false
    ticket_lifetime = 10h 30m
    clockskew = 120
    default_ccache_name = "KEYRING:persistent:%{uid}"
    default_tkt_enctypes = rc4-hmac, aes128-cts aes256-sha2
    OTHER.COM = {
        clockskew = 1
    }
[realms]
 EXAMPLE.COM = {
  kdc = a.example.com:88
  ; kdc = old.example.com
  kdc = [::1]:750
  auth_to_local = RULE:[2:$1@$0](zk@.*)s/.*/zk/
  auth_to_local_names = {
    kdc = nobody
  }
 }
 OTHER.COM =
 {
  kdc=b c
 }*
[domain_realm]
 .Example.com = EXAMPLE.COM
 odd.example.com = OTHER.COM
`;

for (const newline of ['\n', '\r\n']) {
  test(`a krb5.conf is read with its includes, with ${JSON.stringify(newline)}`, async () => {
    const conf = await read(REAL.replaceAll('\n', newline), {
      '/conf.d/crypto-policies': '[libdefaults]\npermitted_enctypes = DEFAULT -aes128-cts -des3',
      '/conf.d/old.rpmsave': '[libdefaults]\ndefault_realm = OLD',
    });
    assert.deepEqual(conf, {
      defaultRealm: 'EXAMPLE.COM',
      clockSkewMs: 120_000,
      permittedEnctypes: [18, 20, 19],
      loginEnctypes: [20],
      serviceEnctypes: [18, 20, 19],
      kdcs: new Map([
        ['EXAMPLE.COM', ['a.example.com:88', '[::1]:750']],
        ['OTHER.COM', ['b', 'c']],
      ]),
      looksUpKdcs: false,
      domainRealms: conf.domainRealms,
      defaultCacheName: 'KEYRING:persistent:%{uid}',
      defaultKeytabName: null,
      ticketLifetimeMs: 37_800_000,
    });
    assert.deepEqual(
      ['ZK.a.example.com.', 'odd.example.com', 'example.com'].map((h) => realmOfHost(conf, h)),
      ['EXAMPLE.COM', 'OTHER.COM', null],
    );
  });
}

test('an empty krb5.conf has the defaults of MIT', async () => {
  assert.deepEqual(await read(''), EMPTY_KRB5_CONF);
  assert.deepEqual(EMPTY_KRB5_CONF.permittedEnctypes, [18, 17, 20, 19]);
  assert.equal(EMPTY_KRB5_CONF.clockSkewMs, 300_000);
});

test('a block can have its first line after the brace, and can be in one line', async () => {
  for (const block of [
    'R =\n{ kdc = a\n}',
    'R = { kdc = a }',
    'R = {kdc = a\n}',
    'R = {#\nkdc = a\n}',
  ]) {
    const { kdcs } = await read(`[realms]\n${block}\nS = { }\nT = {\nkdc = b\n}`);
    assert.deepEqual(Object.fromEntries(kdcs), { R: ['a'], T: ['b'] }, block);
  }
});

test('a duration can have words, and the life of tickets never prevents a start', async () => {
  for (const [text, hours] of [
    ['10 hours', 10],
    ['2 days', 48],
    ['1 day 2hrs', 26],
    ['120 min', 2],
    ['1 week', 24],
    ['999999999d', 365 * 24],
  ] as const) {
    const conf = await read(`[libdefaults]\nticket_lifetime = ${text}`);
    assert.equal(conf.ticketLifetimeMs, hours * 3_600_000, text);
  }
});

test('a mistake in a krb5.conf is reported with its place', async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['[libdefaults]\ndefault_realm A', /\/main:2: the line has no =/],
    ['[libdefaults]\nclockskew = soon', /\/main:2: clockskew = soon is no duration/],
    ['[realms]\n}', /\/main:2: } closes no block/],
    ['include /other', /\/main:1: \/other does not exist/],
    ['include /main', /includes itself/],
    [`[realms]\n${'a = {\n'.repeat(20)}`, /too many open blocks/],
    [' '.repeat(MAX_KRB5_CONF_CHARS + 1), /more than \d+ characters/],
  ];
  for (const [text, message] of cases) await assert.rejects(read(text), message);
});

test('a damaged krb5.conf is read, or fails with a Krb5ConfError', async () => {
  const random = new Random(1);
  const pieces = '{}[]="\'#;*\n\r \0';
  for (let i = 0; i < 1000; i += 1) {
    const characters = [...REAL];
    for (let count = 1 + random.below(8); count > 0; count -= 1) {
      characters[random.below(characters.length)] = pieces[random.below(pieces.length)]!;
    }
    await read(characters.join('')).then(
      (conf) => assert(Number.isSafeInteger(conf.clockSkewMs)),
      (error) => assert(error instanceof Krb5ConfError, `${error}`),
    );
  }
});

test('included files are read from the disk, and an unreadable one is named', async (t) => {
  const { path: dir, remove } = await makeTempDir('krb5-conf');
  t.after(remove);
  mkdirSync(`${dir}/conf.d/folder`, { recursive: true });
  writeFileSync(`${dir}/conf.d/realm`, '[libdefaults]\ndefault_realm = A\n');
  writeFileSync(`${dir}/skew`, '[libdefaults]\nclockskew = 7\n');
  const lines = [`include ${dir}/skew`, `includedir ${dir}/conf.d`, `includedir ${dir}/absent`];
  writeFileSync(`${dir}/main`, lines.join('\n'));
  const conf = await readKrb5Conf([`${dir}/main`], KRB5_CONF_FILES);
  assert.deepEqual([conf?.defaultRealm, conf?.clockSkewMs], ['A', 7000]);
  await assert.rejects(readKrb5Conf([`${dir}/conf.d`], KRB5_CONF_FILES), {
    name: 'Krb5ConfError',
    message: /^cannot read .+conf\.d: EISDIR.+; make it readable/,
  });
});

test('invalid bytes are refused with their line, but only in values that Okapi uses', async () => {
  const start = '# f\ufffdr\n[appdefaults]\nbanner = f\ufffdr\n[libdefaults]\n';
  assert.equal((await read(`${start}default_realm = A # f\ufffdr`)).defaultRealm, 'A');
  await assert.rejects(
    read(`${start}default_realm = \ufffd`),
    /main:5: the line is not valid UTF-8/,
  );
});
