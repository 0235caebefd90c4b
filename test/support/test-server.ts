/**
 * A ZooKeeper server as a child process of a test, either Apache's or Okapi. It has its own
 * loopback port and data directory, and ends with the test at the latest.
 */
import { spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path/posix';
import { ChildHandle } from './child-handle.ts';
import { fourLetterWord } from './four-letter-word.ts';
import { freePort } from './free-port.ts';
import { pauseBetweenProbes } from './probe-pause.ts';
import { makeTempDir } from './temp-dir.ts';

/** Lines of zoo.cfg: values by key. */
export type Config = Readonly<Record<string, string>>;

/** A running server. The test must call `stop`. The server also ends with the test process. */
export interface TestServer {
  readonly host: '127.0.0.1';
  readonly port: number;
  /** `dataDir` in its zoo.cfg. `stop` removes it unless the caller has provided it. */
  readonly dataDir: string;
  /** Path of its zoo.cfg. */
  readonly configFile: string;
  readonly pid: number;
  /** The version that the server reports, such as `3.9.5`. */
  readonly version: string;
  /** Returns the last 1 MiB of the process's output to stdout and stderr. */
  log(): string;
  /**
   * Stops the process (SIGTERM, then SIGKILL after 10 s), waits until it has ended, and removes its
   * files. If these include its data, it gets SIGKILL at once, which saves a third of the CPU time
   * of a short run. Can be called repeatedly.
   */
  stop(): Promise<void>;
  /**
   * Sends a signal. After SIGKILL or SIGTERM, also waits until the process has ended. Does not
   * remove files.
   */
  kill(signal: NodeJS.Signals): Promise<void>;
}

/** Options of a test server. */
export type ServerOptions = {
  /** Lines of zoo.cfg. They override the defaults of `writeConfig`. */
  readonly config?: Readonly<Record<string, string>>;
  /** Omits the default of the tests, which allows all four-letter words. */
  readonly hasDefaultWords?: boolean;
  /** Environment variables, in addition to those of the test. */
  readonly env?: Readonly<Record<string, string>>;
  /** An existing data directory, to restart a server. It is not removed. */
  readonly dataDir?: string;
  /** The port to listen on, to restart a server. Defaults to a free port. */
  readonly port?: number;
  /** Time limit for the start, in ms. Defaults to 120,000, for loaded machines. */
  readonly readyTimeoutMs?: number;
  /**
   * Condition for a started server: it serves clients (the default), or it answers four-letter
   * words, as a member without a quorum does.
   */
  readonly ready?: 'serving' | 'answering';
};

/** Command line of one kind of server for a given zoo.cfg. */
export type ServerCommand = {
  readonly name: string;
  readonly program: string;
  args(configFile: string): readonly string[];
  /** Additional files in the directory of zoo.cfg: content by name. */
  readonly files?: Readonly<Record<string, string>>;
  /** Matches the log if the start has failed because another process has taken the port. */
  readonly portTaken: RegExp;
};

/** Another process may take a free port before the server uses it. */
const START_ATTEMPTS = 3;

/**
 * Writes zoo.cfg, starts the process, and resolves when `srvr` reports that it serves clients.
 * Rejects with the log of the process if it exits or is not ready in time.
 */
export async function startServer(
  command: ServerCommand,
  options: ServerOptions,
): Promise<TestServer> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await startOnce(command, options);
    } catch (error) {
      const retry =
        error instanceof StartError &&
        command.portTaken.test(error.log) &&
        options.port === undefined;
      if (!retry || attempt === START_ATTEMPTS) throw error;
    }
  }
}

class StartError extends Error {
  readonly log: string;
  constructor(message: string, log: string) {
    super(`${message}\n${log}`);
    this.log = log;
  }
}

async function startOnce(command: ServerCommand, options: ServerOptions): Promise<TestServer> {
  const temp = await makeTempDir('server');
  const port = options.port ?? (await freePort());
  const dataDir = options.dataDir ?? path.join(temp.path, 'data');
  await mkdir(dataDir, { recursive: true });
  const configFile = path.join(temp.path, 'zoo.cfg');
  await writeFile(
    configFile,
    configText({ ...options, dataDir, port, config: options.config ?? {} }),
  );

  for (const [name, content] of Object.entries(command.files ?? {})) {
    await writeFile(path.join(temp.path, name), content);
  }

  const child = spawn(command.program, command.args(configFile), {
    cwd: temp.path,
    env: { ...process.env, ...options.env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const handle = new ChildHandle(child);
  let version: string;
  try {
    version = await untilReady(command.name, handle, port, options);
  } catch (error) {
    await handle.end();
    await temp.remove();
    throw error;
  }
  return {
    host: '127.0.0.1',
    port,
    dataDir,
    configFile,
    pid: handle.pid,
    version,
    log: () => handle.log,
    stop: async () => {
      await (options.dataDir === undefined ? handle.kill('SIGKILL') : handle.end());
      await temp.remove();
    },
    kill: (signal) => handle.kill(signal),
  };
}

function configText(facts: {
  readonly dataDir: string;
  readonly port: number;
  readonly config: Readonly<Record<string, string>>;
  readonly hasDefaultWords?: boolean;
}): string {
  const lines: Record<string, string> = {
    dataDir: facts.dataDir,
    clientPort: String(facts.port),
    clientPortAddress: '127.0.0.1',
    // Disables port 8080 and JMX, and enables all four-letter words, because tests observe servers
    // from outside.
    'admin.enableServer': 'false',
    ...(facts.hasDefaultWords !== true && { '4lw.commands.whitelist': '*' }),
    ...facts.config,
  };
  return zooCfgOf(lines);
}

/** Returns the text of a zoo.cfg. */
export function zooCfgOf(config: Config): string {
  return Object.entries(config)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('');
}

/**
 * Resolves with the version that the server reports when it is ready. A server without a quorum
 * reports none.
 */
async function untilReady(
  name: string,
  child: ChildHandle,
  port: number,
  { ready = 'serving', readyTimeoutMs: timeoutMs = 120_000 }: ServerOptions,
): Promise<string> {
  const isReady = ready === 'serving' ? /^Mode: /m : /./;
  const startMs = performance.now();
  for (;;) {
    if (child.ended)
      throw new StartError(`${name} ended (${child.exitText}) before it served`, child.log);
    const answer = await fourLetterWord(port, 'srvr', 1000).catch(() => '');
    if (isReady.test(answer)) return /version: (\d+(?:\.\d+)*)/.exec(answer)?.[1] ?? '';
    if (performance.now() - startMs > timeoutMs) {
      throw new StartError(`${name} does not serve port ${port} after ${timeoutMs} ms`, child.log);
    }
    await pauseBetweenProbes(startMs);
  }
}
