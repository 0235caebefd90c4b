/** Servers with TLS for clients, and the settings of Java clients that connect to them. */
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { type Certificates, STORE_PASSWORD, type StoreFiles } from '../../support/certificates.ts';
import { freePort } from '../../support/free-port.ts';
import type { Program } from '../../support/program.ts';
import type { ServerKind } from '../../support/servers.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';
import { javaClasspath, SMALL_JVM } from '../java-side.ts';

const run = promisify(execFile);

export type SecureServer = {
  readonly server: TestServer;
  /** `host:port` for plain text. */
  readonly plain: string;
  /** `host:port` for TLS. */
  readonly secure: string;
  readonly securePort: number;
};

export type SecureServerOptions = {
  readonly certificates: Certificates;
  /** Lines of zoo.cfg. */
  readonly config?: Readonly<Record<string, string>>;
  /** As in ServerOptions. */
  readonly dataDir?: string;
  /** Ports of an earlier server. */
  readonly at?: SecureServer;
};

/** Starts a server that accepts TLS on a port of its own, and stops it at the end of the test. */
export async function startSecure(
  t: TestContext,
  kind: ServerKind,
  { certificates, config, dataDir, at }: SecureServerOptions,
): Promise<SecureServer> {
  const securePort = at?.securePort ?? (await freePort());
  const server = await kind.start({
    ...(dataDir === undefined ? {} : { dataDir }),
    ...(at === undefined ? {} : { port: at.server.port }),
    config: {
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      secureClientPort: String(securePort),
      secureClientPortAddress: '127.0.0.1',
      maxClientCnxns: '0',
      // Apache ZooKeeper accepts only the newest version otherwise.
      'ssl.enabledProtocols': 'TLSv1.2,TLSv1.3',
      ...storeSettings('key', certificates.server, 'jks'),
      ...storeSettings('trust', certificates.ca, 'pkcs12'),
      ...config,
    },
  });
  t.after(() => server.stop());
  // Apache's server opens this port after the plain one.
  await until(
    () => isListening(securePort),
    () => `${kind.name} does not open its port for TLS`,
  );
  const [plain, secure] = [server.port, securePort].map((port) => `127.0.0.1:${port}`);
  return { server, plain: plain!, secure: secure!, securePort };
}

type Format = keyof StoreFiles;

function storeSettings(
  kind: 'key' | 'trust',
  files: Pick<StoreFiles, Format>,
  format: Format,
): Record<string, string> {
  return {
    [`ssl.${kind}Store.location`]: files[format],
    [`ssl.${kind}Store.password`]: format === 'pem' ? '' : STORE_PASSWORD,
  };
}

/**
 * Returns the settings of a Java client that uses TLS, without the prefix `zookeeper.`.
 *
 * @param own key and certificate; null if the client has none
 */
export function javaSettings(
  ca: StoreFiles,
  own: Partial<StoreFiles> | null,
  format: Format = 'pem',
): Record<string, string> {
  return {
    'client.secure': 'true',
    clientCnxnSocket: 'org.apache.zookeeper.ClientCnxnSocketNetty',
    ...storeSettings('trust', ca, format),
    ...(own === null ? {} : storeSettings('key', own as StoreFiles, format)),
  };
}

/** Returns a Java program of the tests. */
export function javaProgram(
  mainClass: string,
  args: readonly string[],
  settings: Readonly<Record<string, string>> = {},
): Program {
  const properties = Object.entries(settings).map(([key, value]) => `-Dzookeeper.${key}=${value}`);
  // The client logs each connection that a test expects to fail.
  const quiet = '-Dokapi.log.level=OFF';
  return {
    command: 'java',
    args: [
      ...[...SMALL_JVM, quiet, ...properties, '-cp', javaClasspath()],
      ...[`okapi.${mainClass}`, ...args],
    ],
    timeoutMs: 240_000,
  };
}

/**
 * Makes a certificate of the authority of `ca` in PEM, with any subject.
 *
 * @param subject in the syntax of openssl: `/C=DE/CN=name`
 * @param days time until it expires; 0 if it has expired
 */
export async function issueTo(
  ca: StoreFiles,
  name: string,
  subject: string,
  days = 2,
): Promise<{ readonly pem: string }> {
  const directory = path.dirname(ca.pem);
  const at = (ending: string): string => path.join(directory, `${name}.${ending}`);
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  await run('openssl', [
    ...['req', '-new', ...key, '-utf8', '-subj', subject],
    ...['-keyout', at('key'), '-out', at('csr')],
  ]);
  await run('openssl', [
    ...['x509', '-req', '-in', at('csr'), '-CA', ca.pem, '-CAkey', path.join(directory, 'ca.key')],
    ...['-days', String(days), '-out', at('crt')],
  ]);
  await writeFile(at('pem'), (await readFile(at('key'), 'utf8')) + (await readFile(at('crt'))));
  return { pem: at('pem') };
}

/** Asks the kernel, because a connection would count in the server's metrics. */
async function isListening(port: number): Promise<boolean> {
  if (process.platform !== 'linux') return true;
  const read = (name: string): Promise<string> =>
    readFile(`/proc/net/${name}`, 'latin1').catch(() => '');
  const hex = port.toString(16).toUpperCase().padStart(4, '0');
  return new RegExp(`:${hex} 0+:0000 0A `).test((await read('tcp')) + (await read('tcp6')));
}
