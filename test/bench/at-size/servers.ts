import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, rmSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { findApache } from '../../support/apache-server.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { zooCfgOf } from '../../support/test-server.ts';
import { WireSession } from '../../support/wire-client.ts';
import { nodePath, RequestEncoder } from './tree.ts';

/** What the bench needs to know of a kind of server. */
export type ServerKind = {
  readonly name: 'Okapi' | 'Apache ZooKeeper';
  readonly program: string;
  /** `directory` is where zoo.cfg and `files` are. */
  args(directory: string): readonly string[];
  readonly files: Readonly<Record<string, string>>;
  /** Additional environment variables. */
  readonly env?: Readonly<Record<string, string>>;
};

export const OKAPI: ServerKind = {
  name: 'Okapi',
  program: process.execPath,
  args: (directory) => [OKAPI_MAIN, 'server', path.join(directory, 'zoo.cfg')],
  files: {},
};

/** Okapi, with lines of `pause-monitor.ts` in its log. */
export const WATCHED_OKAPI: ServerKind = {
  ...OKAPI,
  args: (directory) => [
    '--import',
    new URL('./pause-monitor.js', import.meta.url).href,
    ...OKAPI.args(directory),
  ],
};

/** Logback's default would be every debug line; these have the time in UTC to the millisecond. */
const LOGBACK = `<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSS'Z',UTC} %-5level %logger{0} %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="OUT"/></root>
</configuration>
`;

/**
 * Apache ZooKeeper with the JVM's own choice of a garbage collector; or why it is not here.
 *
 * @param mainClass `quorum.QuorumPeerMain` for a member of an ensemble
 */
export function apache(
  heapMb: number,
  mainClass = 'ZooKeeperServerMain',
): ServerKind | { readonly missing: string } {
  const found = findApache();
  if (found.kind === 'missing') return { missing: found.reason };
  return {
    name: 'Apache ZooKeeper',
    program: found.java,
    args: (directory) => [
      `-Xmx${heapMb}m`,
      '-Dzookeeper.jmx.log4j.disable=true',
      `-Dlogback.configurationFile=${path.join(directory, 'logback.xml')}`,
      '-cp',
      found.classpath,
      `org.apache.zookeeper.server.${mainClass}`,
      path.join(directory, 'zoo.cfg'),
    ],
    files: { 'logback.xml': LOGBACK },
  };
}

/** A heap in which Apache's server holds `nodes` znodes of the bench; at least its default. */
export function apacheHeapMb(nodes: number): number {
  return Math.max(1000, Math.ceil((800 * nodes) / 1e6));
}

const LOG_LIMIT_CHARS = 4 << 20;
const START_TIMEOUT_MS = 600_000;
const STOP_TIMEOUT_MS = 300_000;
/**
 * Between two attempts to read from a server that starts: what the time to the first read is
 * rounded up to.
 */
const PROBE_PAUSE_MS = 2;
/** In a long start, the pause is this share of the time so far, so that attempts cost little. */
const PROBE_PAUSE_SHARE = 0.01;
const PROBE_TIMEOUT_MS = 1000;

/** A server of the bench, on a directory of its own that stays from start to start. */
export class BenchServer {
  readonly kind: ServerKind;
  readonly port: number;
  readonly pid: number;
  /**
   * From before the process was made until a session of a new connection had its answer to getData.
   */
  readonly firstReadMs: number;
  readonly #child: ChildProcess;
  readonly #output: Output;

  private constructor(
    kind: ServerKind,
    facts: { readonly port: number; readonly firstReadMs: number },
    child: ChildProcess,
    output: Output,
  ) {
    this.kind = kind;
    this.port = facts.port;
    this.firstReadMs = facts.firstReadMs;
    this.pid = child.pid ?? -1;
    this.#child = child;
    this.#output = output;
  }

  /**
   * Starts a server on `directory`/data and resolves after the first answered read.
   *
   * @param probe the path that is read
   */
  static async start(
    kind: ServerKind,
    directory: string,
    config: Readonly<Record<string, string>>,
    probe = '/zookeeper',
  ): Promise<BenchServer> {
    const port = Number(config['clientPort'] ?? (await freePort()));
    await mkdir(path.join(directory, 'data'), { recursive: true });
    await writeFile(path.join(directory, 'zoo.cfg'), configText(directory, port, config));
    for (const [name, text] of Object.entries(kind.files)) {
      await writeFile(path.join(directory, name), text);
    }
    const startMs = performance.now();
    const child = spawn(kind.program, kind.args(directory), {
      cwd: directory,
      env: { ...process.env, ...kind.env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const output = new Output(child);
    const killNow = (): void => {
      child.kill('SIGKILL');
    };
    process.on('exit', killNow);
    child.on('exit', () => process.off('exit', killNow));
    while (!(await isRead(port, probe))) {
      const waitedMs = performance.now() - startMs;
      if (child.exitCode === null && child.signalCode === null && waitedMs < START_TIMEOUT_MS) {
        await delay(Math.max(PROBE_PAUSE_MS, PROBE_PAUSE_SHARE * waitedMs));
        continue;
      }
      child.kill('SIGKILL');
      throw new Error(`${kind.name} did not start in ${directory}:\n${output.text}`);
    }
    const firstReadMs = performance.now() - startMs;
    return new BenchServer(kind, { port, firstReadMs }, child, output);
  }

  /** What the process wrote to stdout and stderr, as far as it is kept. */
  get log(): string {
    return this.#output.text;
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** The signal or the exit code of a process that has ended. */
  get exitText(): string {
    return this.#child.signalCode ?? `exit code ${this.#child.exitCode}`;
  }

  /** Ends it cleanly. */
  async stop(): Promise<void> {
    const timer = setTimeout(() => this.#child.kill('SIGKILL'), STOP_TIMEOUT_MS);
    await this.kill('SIGTERM');
    clearTimeout(timer);
  }

  /** Resolves when the process is gone. */
  async kill(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (this.hasEnded) return;
    const ended = once(this.#child, 'exit');
    this.#child.kill(signal);
    await ended;
  }
}

/** Keeps the end of what a process writes. */
class Output {
  text = '';

  constructor(child: ChildProcess) {
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8');
      stream?.on('data', (text: string) => {
        this.text = (this.text + text).slice(-LOG_LIMIT_CHARS);
      });
    }
  }
}

/** Whether a new session can read a node now. */
async function isRead(port: number, probe: string): Promise<boolean> {
  let connection: WireSession | null = null;
  try {
    connection = await WireSession.open({ port }, {}, PROBE_TIMEOUT_MS);
    const frame = new RequestEncoder().getData(1, probe);
    const err = await connection.request(frame);
    // A server that requires a login serves, too, if it refuses this session.
    if (err === ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH) return true;
    if (err !== 0) throw new WrongTreeError(`${probe} can't be read: error ${err}`);
    return true;
  } catch (error) {
    if (error instanceof WrongTreeError) throw error;
    return false;
  } finally {
    connection?.disconnect();
  }
}

/** The server answers, but the tree is not the one that was expected. */
class WrongTreeError extends Error {}

function configText(
  directory: string,
  port: number,
  config: Readonly<Record<string, string>>,
): string {
  return zooCfgOf({
    dataDir: path.join(directory, 'data'),
    clientPort: String(port),
    clientPortAddress: '127.0.0.1',
    maxClientCnxns: '0',
    'admin.enableServer': 'false',
    '4lw.commands.whitelist': '*',
    'autopurge.purgeInterval': '0',
    ...config,
  });
}

/** The path that tells whether the whole tree is there. */
export function lastNodeOf(nodes: number): string {
  return nodePath(nodes - 1);
}

/** The names of a server's snapshot files. */
export function snapshotFiles(directory: string): readonly string[] {
  return [...listFiles(directory)].filter((name) => name.startsWith('snapshot.'));
}

/** Takes them away: a server that finds none makes one at once. */
export function removeSnapshotFiles(directory: string): void {
  for (const name of snapshotFiles(directory)) rmSync(path.join(directory, 'data/version-2', name));
}

/** Names of the files in a server's directory, for `forgetNewFiles`. */
export function listFiles(directory: string): ReadonlySet<string> {
  const root = path.join(directory, 'data/version-2');
  return new Set(readdirSync(root, { recursive: true, encoding: 'utf8' }));
}

/** Removes what a server has added since: it starts from the same files again. */
export function forgetNewFiles(directory: string, known: ReadonlySet<string>): void {
  for (const name of listFiles(directory)) {
    if (known.has(name)) continue;
    rmSync(path.join(directory, 'data/version-2', name), { recursive: true, force: true });
  }
}
