import type { TestContext } from 'node:test';
import { skipWithoutApache, startApache } from './apache-server.ts';
import { skipWithoutOkapi, startOkapi } from './okapi-server.ts';
import type { TestServer } from './test-server.ts';

/**
 * A server for tests with real clients. Apache ZooKeeper comes first, which shows that the test
 * itself is correct, and then Okapi.
 */
export type Target = {
  readonly name: string;
  /** The `skip` of a test with this server. */
  readonly skip: string | false;
  /** Starts a new server, and stops it at the end of the test. */
  start(t: TestContext, options?: TargetOptions): Promise<TestServer>;
};

export type TargetOptions = {
  /** Lines of zoo.cfg that differ from `CLIENT_TEST_CONFIG`. */
  readonly config?: Readonly<Record<string, string>>;
  /** Java system properties for Apache, `-D` for Okapi. */
  readonly properties?: Readonly<Record<string, string>>;
};

/** Digest of `super:test`, the superuser in these tests. */
export const SUPER_DIGEST = 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=';

/**
 * The ticks are short, so that sessions of a second are allowed and expire soon. The number of
 * connections per address is not limited, because all clients have the same address.
 */
const CLIENT_TEST_CONFIG = { tickTime: '500', maxClientCnxns: '0' } as const;

const CLIENT_TEST_PROPERTIES = {
  'zookeeper.extendedTypesEnabled': 'true',
  'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
} as const;

async function stopAfter(t: TestContext, starting: Promise<TestServer>): Promise<TestServer> {
  const server = await starting;
  t.after(() => server.stop());
  return server;
}

export const APACHE: Target = {
  name: 'Apache ZooKeeper',
  skip: skipWithoutApache(),
  start: (t, options = {}) =>
    stopAfter(
      t,
      startApache({
        config: { ...CLIENT_TEST_CONFIG, ...options.config },
        javaProperties: { ...CLIENT_TEST_PROPERTIES, ...options.properties },
      }),
    ),
};

export const OKAPI: Target = {
  name: 'Okapi',
  skip: skipWithoutOkapi(),
  start: (t, options = {}) =>
    stopAfter(
      t,
      startOkapi({
        config: { ...CLIENT_TEST_CONFIG, ...options.config },
        properties: { ...CLIENT_TEST_PROPERTIES, ...options.properties },
      }),
    ),
};

export const TARGETS: readonly Target[] = [APACHE, OKAPI];
