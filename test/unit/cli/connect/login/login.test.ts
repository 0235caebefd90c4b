import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chosenServers } from '../../../../../cli/connect/login/chosen-servers.ts';
import { type Login, resolveLogin } from '../../../../../cli/connect/login/login.ts';
import { parseClientConfiguration } from '../../../../../cli/connect/tls/client-configuration.ts';

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const JAAS = 'java.security.auth.login.config';
const FILES: Readonly<Record<string, string>> = {
  '/c/auth': 'digest:file:pass word \r\n',
  '/c/token': 'of-file\n',
  '/c/jaas': `Client { ${MODULE} username="bob" password="hush"; };
    Other { ${MODULE} username="eve" password="hush"; };`,
  '/c/krb': `Client { x.Krb5LoginModule required useKeyTab=true keyTab="/k" principal="a"; };
    Cache { x.Krb5LoginModule required useTicketCache=true; };
    Prompt { x.Krb5LoginModule required; };`,
  '/server-jaas': `Server { ${MODULE} user_bob="hush"; };`,
  '/broken-jaas': 'Client { hush',
  '/option': 'digest:option:hush',
  '/lone': 'hush\n',
  '/two': 'digest:a:hush\ndigest:b:hush\n',
  '/empty': '\n',
  '/latin1': 'digest:a:h\ufffdsh\n',
};

type Given = {
  readonly options?: Readonly<Record<string, string>>;
  readonly variables?: Readonly<Record<string, string>>;
  readonly properties?: Readonly<Record<string, string>>;
  /** Text of /c/client.cfg. */
  readonly file?: string;
  /** What is entered on the terminal; absent without a terminal. */
  readonly typed?: string;
};

function login({ options, variables, properties = {}, file = '', typed }: Given): Promise<Login> {
  return resolveLogin(
    {
      option: (name) => options?.[name] ?? null,
      variable: (name) => variables?.[name],
      systemProperties: new Map(Object.entries(properties)),
      defaults: parseClientConfiguration(file, '/c/client.cfg').defaults,
    },
    {
      readText: async (path) => FILES[path] ?? Promise.reject(new Error('no such file')),
      askPassword: async () => typed ?? null,
    },
  );
}

test('options have precedence over variables, and variables over the file', async () => {
  const file = 'okapi.authFile=auth\nokapi.tokenFile=/c/token';
  const variables = { OKAPI_AUTH: 'digest:variable:x' };
  const table: readonly (readonly [Given, id: string | undefined, header: string | null])[] = [
    [{}, undefined, null],
    [{ variables: { OKAPI_AUTH: '' } }, undefined, null],
    [{ file: 'okapi.authFile=auth' }, 'file:pass word ', 'digest file:pass word '],
    [{ file }, 'file:pass word ', 'Bearer of-file'],
    [{ file, variables }, 'variable:x', 'digest variable:x'],
    [{ file, variables: { OKAPI_TOKEN: 't' } }, 'file:pass word ', 'Bearer t'],
    [{ file, variables, options: { 'auth-file': '/option' } }, 'option:hush', 'digest option:hush'],
    [{ options: { auth: 'digest:a:b:c', 'token-file': '/c/token' } }, 'a:b:c', 'Bearer of-file'],
    [{ file, options: { auth: 'sasl:a:b' } }, undefined, 'Bearer of-file'],
    [{ options: { auth: 'digest:bob' }, typed: 'x:y' }, 'bob:x:y', 'digest bob:x:y'],
    [{ options: { auth: 'digest:bob:' }, typed: 'x' }, 'bob:', 'digest bob:'],
    [{ variables: { OKAPI_AUTH: 'digest:bob' } }, 'bob', 'digest bob'],
    [{ options: { auth: 'ip:any' }, typed: 'x' }, 'any', 'ip any'],
    [{ options: { auth: 'digest:a:€' } }, 'a:€', 'Basic YTrigqw='],
  ];
  for (const [given, id, header] of table) {
    const found = await login(given);
    assert.deepEqual([found.identity?.id, await found.authorization()], [id, header]);
  }
});

test('--auth with only a user is refused if there is no terminal for the password', async () => {
  await assert.rejects(login({ options: { auth: 'digest:bob' } }), {
    message: /^--auth digest needs a user and a password; .* --auth-file/,
  });
});

test('the user for SASL comes from auth or from a JAAS file', async () => {
  const table: readonly (readonly [Given, string | undefined])[] = [
    [{ options: { auth: 'sasl:ann' }, typed: 'hush', file: `${JAAS}=jaas` }, 'ann'],
    [{ options: { auth: 'digest:a:b' }, file: `${JAAS}=jaas` }, 'bob'],
    [{ file: `${JAAS}=jaas\nzookeeper.sasl.clientconfig=Other` }, 'eve'],
    [{ file: `${JAAS}=jaas\nzookeeper.sasl.client=false` }, undefined],
    [{ properties: { [JAAS]: '=file:/c/jaas' } }, 'bob'],
    [{ variables: { CLIENT_JVMFLAGS: `-Xmx1g -D${JAAS}=/c/jaas` } }, 'bob'],
    [{ variables: { CLIENT_JVMFLAGS: `-D${JAAS}=/server-jaas` } }, undefined],
  ];
  for (const [given, username] of table) {
    const expected = username === undefined ? null : { username, password: 'hush' };
    assert.deepEqual((await login(given)).sasl, expected);
  }
});

test('a login by Kerberos comes from options or from a JAAS file', async () => {
  const section = (name: string): string => `${JAAS}=krb\nzookeeper.sasl.clientconfig=${name}`;
  const options = { auth: 'kerberos' };
  const table: readonly (readonly [Given, object])[] = [
    [{ options, file: `${JAAS}=jaas` }, {}],
    [{ variables: { OKAPI_AUTH: 'kerberos:a/b@R' } }, { principal: 'a/b@R' }],
    [{ options: { keytab: '/k', auth: 'digest:a:b' } }, { keytab: '/k' }],
    [{ file: section('Client') }, { keytab: '/k', principal: 'a' }],
    [{ file: section('Cache') }, { ticketCache: true }],
    [
      { options, file: 'zookeeper.sasl.client.username=zk\nzookeeper.server.realm=R' },
      { serverPrincipal: 'zk/_HOST@R' },
    ],
    [
      {
        options,
        properties: { 'zookeeper.server.principal': 'a/b' },
        file: 'java.security.krb5.conf=k',
      },
      { serverPrincipal: 'a/b', krb5Conf: '/c/k' },
    ],
    [
      {
        options,
        variables: { CLIENT_JVMFLAGS: '-Dzookeeper.sasl.client.canonicalize.hostname=false' },
      },
      { canonicalizeHostNames: false },
    ],
  ];
  const usual = {
    mechanism: 'GSSAPI',
    serverPrincipal: 'zookeeper/_HOST',
    canonicalizeHostNames: true,
  };
  for (const [given, expected] of table) {
    assert.deepEqual((await login(given)).sasl, { ...usual, ...expected });
  }
  await assert.rejects(login({ file: section('Prompt') }), /names no keytab and no ticket cache/);
  await assert.rejects(
    login({ options: { auth: 'sasl:a:b', keytab: '/k' } }),
    /exclude each other/,
  );
  await assert.rejects(
    (await login({ options })).authorization(),
    /--auth kerberos is not possible/,
  );
});

test('an error names the source, and never the secret', async () => {
  const table: readonly (readonly [Given, RegExp])[] = [
    [{ options: { auth: 'hush' } }, /^--auth needs a scheme and an id/],
    [{ options: { auth: 'sasl:bob' } }, /^--auth sasl needs a user and a password/],
    [{ options: { auth: 'sasl:bob:hush' } }, /^--auth sasl is not possible/],
    [{ options: { auth: 'a:hush', 'auth-file': '/option' } }, /exclude each other/],
    [{ options: { 'auth-file': '/lone' } }, /^\/lone \(--auth-file\) needs a scheme/],
    [{ options: { 'auth-file': '/two' } }, /in one line/],
    [{ options: { 'token-file': '/empty' } }, /^\/empty \(--token-file\) is not a token/],
    [{ variables: { OKAPI_AUTH: 'hush' } }, /^\$OKAPI_AUTH needs a scheme/],
    [{ file: 'okapi.authFile=none' }, /^cannot read \/c\/none \(okapi.authFile\)/],
    [{ file: `${JAAS}=/server-jaas` }, /the section Client is missing/],
    [{ file: `${JAAS}=/broken-jaas` }, /^\/broken-jaas:1: /],
  ];
  for (const [given, expected] of table) {
    await assert.rejects(
      async () => (await login(given)).authorization(),
      ({ message }: Error) => expected.test(message) && !message.includes('hush'),
      String(expected),
    );
  }
});

test('a host without a port gets the port of the client configuration', () => {
  const listed = 'zk1:2281,[::1]:2282,one:1,one:2';
  assert.equal(chosenServers(null, listed), listed);
  assert.equal(chosenServers('zk1', null), 'zk1');
  assert.equal(
    chosenServers('ZK1,[::1],zk1:5,one,x/a', listed),
    'zk1:2281,[::1]:2282,zk1:5,one,x/a',
  );
  assert.throws(() => parseClientConfiguration('okapi.servers=a:b', 'f'), /f:1: okapi.servers/);
});

test('a password or token file that is not UTF-8 is refused without showing it', async () => {
  for (const option of ['auth-file', 'token-file']) {
    const header = login({ options: { [option]: '/latin1' } }).then((it) => it.authorization());
    await assert.rejects(header, {
      message: `/latin1:1 (--${option}): the secret is not valid UTF-8; save the file as UTF-8`,
    });
  }
});
