import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { MAVEN_JARS, mavenJars, REFERENCE_VERSION } from './maven-jars.ts';
import { type ServerOptions, startServer, type TestServer } from './test-server.ts';

/** Options of an Apache ZooKeeper server; `javaProperties` become `-Dkey=value`. */
export type ApacheOptions = ServerOptions & {
  readonly javaProperties?: Readonly<Record<string, string>>;
  /** Defaults to the result of `findApache`. */
  readonly installation?: ApacheInstallation;
  /** Maximum size of the Java heap, in MiB. Defaults to 256. */
  readonly heapMb?: number;
};

/**
 * Command and classpath to run Apache ZooKeeper's classes, or the reason for which they are
 * unavailable.
 */
export type ApacheInstallation =
  | { readonly kind: 'found'; readonly java: string; readonly classpath: string }
  | { readonly kind: 'missing'; readonly reason: string };

/** Root of the repository, relative to dist/test/support. */
const DEBIAN_JARS = '/usr/share/java';
const LOGBACK_FILE = 'logback.xml';
/** Without this configuration, logback writes the debug messages of every library. */
const LOGBACK = `<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="OUT"/></root>
</configuration>
`;

/**
 * Finds java and the jars of the reference: the classpath in ZOOKEEPER_CLASSPATH, or the jars of
 * the Maven project test/compat/java. Debian's 3.8 is no substitute, because its replies, metrics
 * and logs differ.
 */
export function findApache(): ApacheInstallation {
  const { ZOOKEEPER_CLASSPATH } = process.env;
  const java = findJava();
  if (java === null) return NO_JAVA;
  if (ZOOKEEPER_CLASSPATH !== undefined && ZOOKEEPER_CLASSPATH !== '') {
    return { kind: 'found', java, classpath: completed(ZOOKEEPER_CLASSPATH) };
  }
  if (mavenJars().some((jar) => isZooKeeperJar(jar))) {
    return { kind: 'found', java, classpath: completed(path.join(MAVEN_JARS, '*')) };
  }
  return {
    kind: 'missing',
    reason: `there are no jars of Apache ZooKeeper ${REFERENCE_VERSION} here: run \`mvn -f test/compat/java/pom.xml package\`, or set ZOOKEEPER_CLASSPATH`,
  };
}

/** Finds only Debian's package, which contains an older ZooKeeper. */
export function findDebianApache(): ApacheInstallation {
  const java = findJava();
  if (java === null) return NO_JAVA;
  const jar = path.join(DEBIAN_JARS, 'zookeeper.jar');
  // The package contains no logger, and ZooKeeper logs nothing without one.
  const logger = path.join(DEBIAN_JARS, 'slf4j-jdk14.jar');
  if (existsSync(jar)) {
    return { kind: 'found', java, classpath: completed([jar, logger].join(path.delimiter)) };
  }
  return { kind: 'missing', reason: 'the Debian package libzookeeper-java is not installed' };
}

const NO_JAVA: ApacheInstallation = {
  kind: 'missing',
  reason: 'there is no java here (JAVA_HOME, or in the PATH)',
};

/** Returns the java command; null if there is none. */
export function findJava(): string | null {
  const { JAVA_HOME, PATH = '' } = process.env;
  const java = JAVA_HOME === undefined ? 'java' : path.join(JAVA_HOME, 'bin/java');
  // macOS has this command also without Java. Elsewhere, the start of a JVM can be saved.
  const isFound =
    process.platform === 'linux'
      ? PATH.split(path.delimiter).some((folder) => existsSync(path.resolve(folder, java)))
      : spawnSync(java, ['-version'], { stdio: 'ignore' }).status === 0;
  return isFound ? java : null;
}

/**
 * Returns the `skip` option of a test that needs Apache ZooKeeper: false if it is installed. With
 * CI=true, it is always false, so that a missing installation fails the test there.
 */
export function skipWithoutApache(): string | false {
  return skipWithout(findApache());
}

/** Returns the same for one installation. */
export function skipWithout(found: ApacheInstallation): string | false {
  const { CI } = process.env;
  if (CI === 'true') return false;
  return found.kind === 'found' ? false : found.reason;
}

/**
 * Returns the `skip` option of a test that needs Apache's AdminServer. Its libraries are in the
 * Maven project only.
 */
export function skipWithoutAdminServer(): string | false {
  const { CI } = process.env;
  const jars = mavenJars();
  if (CI === 'true' || jars.some((jar) => jar.startsWith('jetty-server-'))) return false;
  return 'the AdminServer needs jetty: run `mvn -f test/compat/java/pom.xml package`';
}

/**
 * Starts Apache ZooKeeper, and resolves when it serves clients. Rejects if it is not installed.
 *
 * With `server.N` lines in its configuration, it is a member of an ensemble and serves clients only
 * together with others. Start the members concurrently. Each dataDir must contain a `myid`.
 */
export function startApache(options: ApacheOptions = {}): Promise<TestServer> {
  const found = options.installation ?? findApache();
  if (found.kind === 'missing') return Promise.reject(new Error(found.reason));
  const properties = Object.entries(options.javaProperties ?? {});
  const keys = Object.keys(options.config ?? {});
  const isMember = keys.some((key) => key.startsWith('server.') || key === 'dynamicConfigFile');
  const mainClass = isMember ? 'quorum.QuorumPeerMain' : 'ZooKeeperServerMain';
  return startServer(
    {
      name: 'Apache ZooKeeper',
      program: found.java,
      args: (configFile) => [
        ...jvmOptions(path.dirname(configFile), options.heapMb),
        ...properties.map(([key, value]) => `-D${key}=${value}`),
        '-cp',
        found.classpath,
        `org.apache.zookeeper.server.${mainClass}`,
        configFile,
      ],
      files: LOG_FILES,
      portTaken: /Address already in use/,
    },
    options,
  );
}

/** Files that a server needs beside its zoo.cfg: content by name. */
const LOG_FILES: Readonly<Record<string, string>> = { [LOGBACK_FILE]: LOGBACK };

/**
 * Options of a JVM that runs for seconds and on few cores. It uses only the fast compiler, and not
 * for code that runs only at the start. It does not read the certificates of the system, which
 * ZooKeeper would do at each start.
 */
export const QUICK_JVM: readonly string[] = [
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  '-XX:CompileThresholdScaling=8',
  '-Djavax.net.ssl.trustStore=NONE',
];

/** Returns the options of a server's JVM. */
function jvmOptions(folder: string, heapMb = 256): readonly string[] {
  return [
    `-Xmx${heapMb}m`,
    ...QUICK_JVM,
    '-Dzookeeper.jmx.log4j.disable=true',
    `-Dlogback.configurationFile=${path.join(folder, LOGBACK_FILE)}`,
  ];
}

/**
 * Returns the command of a member of an ensemble, for tests that start it themselves. Writes the
 * configuration of its log beside `configFile`.
 */
export function apacheMemberCommand(configFile: string): readonly string[] {
  const found = findApache();
  assert(found.kind === 'found');
  const folder = path.dirname(configFile);
  for (const [name, text] of Object.entries(LOG_FILES))
    writeFileSync(path.join(folder, name), text);
  const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
  return [found.java, ...jvmOptions(folder), '-cp', found.classpath, main, configFile];
}

function isZooKeeperJar(fileName: string): boolean {
  return /^zookeeper-\d.*\.jar$/.test(fileName);
}

/**
 * Adds missing jars to a classpath. ZooKeeper's pom marks metrics-core and snappy-java as provided,
 * so a copy of its dependencies lacks them, and the server does not start. Debian's copies are last
 * on the path, and are used only if no other jar contains the class.
 */
function completed(classpath: string): string {
  const extras = ['metrics-core.jar', 'snappy-java.jar']
    .map((jar) => path.join(DEBIAN_JARS, jar))
    .filter((jar) => existsSync(jar));
  return [classpath, ...extras].join(path.delimiter);
}
