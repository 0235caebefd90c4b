/** Servers whose clients authenticate by SASL, and the JAAS file of both sides. */
import { writeFile } from 'node:fs/promises';
import type { TestContext } from 'node:test';
import { OTHER_WAY } from './socket-threads.ts';
import { APACHE, OKAPI, type Target } from './targets.ts';
import { makeTempDir } from './temp-dir.ts';
import type { TestServer } from './test-server.ts';

export const SASL_PROVIDER = 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
const LOGIN_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';

/** Passwords by user. */
export const USERS = {
  super: 'sup3r "secret"',
  bob: 'b0b',
  müller: 'straße',
  анна: 'пароль',
  'bob@REALM': 'r3alm',
} as const;

/** Sections of Java clients: user and password. */
const CLIENTS = {
  Bob: ['bob', USERS.bob],
  Super: ['super', USERS.super],
  Umlaut: ['müller', USERS.müller],
  WrongPassword: ['bob', 'bobo'],
  UnknownUser: ['eve', USERS.bob],
} as const;

/** Apache ZooKeeper and Okapi, with and without socket threads. */
export const SASL_TARGETS: readonly Target[] = [
  APACHE,
  OKAPI,
  {
    ...OKAPI,
    name: OTHER_WAY.name,
    start: (t, options = {}) =>
      OKAPI.start(t, {
        ...options,
        config: { ...options.config, socketThreads: OTHER_WAY.socketThreads },
      }),
  },
];

/** Writes a JAAS file for servers and clients, and removes it at the end of the test. */
export async function writeJaasFile(t: TestContext): Promise<string> {
  const directory = await makeTempDir('sasl');
  t.after(() => directory.remove());
  const quoted = (text: string): string => `"${text.replaceAll('"', '\\"')}"`;
  const users = Object.entries(USERS).map(
    ([user, password]) => `  ${quoted(`user_${user}`)}=${quoted(password)}`,
  );
  const clients = Object.entries(CLIENTS).map(
    ([section, [user, password]]) =>
      `${section} { ${LOGIN_MODULE} username=${quoted(user)} password=${quoted(password)}; };`,
  );
  const file = `${directory.path}/jaas.conf`;
  const server = `/* the users */ Server {\r\n  ${LOGIN_MODULE} // of clients\r\n${users.join('\r\n')};\r\n};`;
  await writeFile(file, [server, ...clients, ''].join('\n'));
  return file;
}

/** Returns the `-D` properties of a server with the users of a JAAS file. */
export function saslProperties(
  jaasFile: string,
  others: Readonly<Record<string, string>>,
): Record<string, string> {
  const all = { 'authProvider.sasl': SASL_PROVIDER, 'fips-mode': 'false', ...others };
  return {
    'java.security.auth.login.config': jaasFile,
    ...Object.fromEntries(Object.entries(all).map(([key, value]) => [`zookeeper.${key}`, value])),
  };
}

/** Starts a server with the users of a JAAS file. */
export function startWithSasl(
  t: TestContext,
  target: Target,
  jaasFile: string,
  properties: Readonly<Record<string, string>> = {},
): Promise<TestServer> {
  return target.start(t, { properties: saslProperties(jaasFile, properties) });
}
