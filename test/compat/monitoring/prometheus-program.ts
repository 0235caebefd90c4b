/** Debian's prometheus and promtool, and the metrics of a server in their format. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

const isMissing = spawnSync('promtool', ['--version']).error !== undefined;

/** The `skip` option of a test that needs prometheus. With CI=true, it is always false. */
export const skipWithoutPrometheus: string | false =
  isMissing && process.env['CI'] !== 'true' ? 'prometheus is not installed' : false;

/** Repository, relative to dist/test/compat/monitoring. */
const DEPLOY = path.resolve(import.meta.dirname, '../../../../deploy');
export const RULES: string = path.join(DEPLOY, 'prometheus/okapi-alerts.yml');
export const DASHBOARD: string = path.join(DEPLOY, 'grafana/okapi-dashboard.json');

/** Runs promtool; returns its exit code, and everything that it has written. */
export function promtool(
  args: readonly string[],
  input = '',
): { readonly status: number | null; readonly output: string } {
  const { status, stdout, stderr } = spawnSync('promtool', args, { input, encoding: 'utf8' });
  return { status, output: stdout + stderr };
}

/** Returns the metrics of the server with this client port. */
export async function scrape(port: number): Promise<string> {
  const reply = await fetch(`http://127.0.0.1:${port}/metrics`);
  if (!reply.ok) throw new Error(`/metrics: ${reply.status} ${await reply.text()}`);
  return reply.text();
}

export type Series = {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [seconds: number, value: string];
};

/** A Prometheus server on the loopback interface that scrapes every half a second. */
export class Prometheus {
  readonly #child: ChildProcess;
  readonly #url: string;
  readonly #remove: () => Promise<void>;

  private constructor(child: ChildProcess, url: string, remove: () => Promise<void>) {
    this.#child = child;
    this.#url = url;
    this.#remove = remove;
  }

  /**
   * @param targets as `host:port`
   * @param token the admin token, with which the metrics have names
   */
  static async start(
    targets: readonly string[],
    rules: string,
    token?: string,
  ): Promise<Prometheus> {
    const temp = await makeTempDir('prometheus');
    const file = path.join(temp.path, 'prometheus.yml');
    const config = {
      global: { scrape_interval: '500ms', scrape_timeout: '500ms', evaluation_interval: '500ms' },
      rule_files: [rules],
      scrape_configs: [
        {
          job_name: 'okapi',
          static_configs: [{ targets }],
          ...(token && { authorization: { credentials: token } }),
        },
      ],
    };
    // JSON is YAML.
    await writeFile(file, JSON.stringify(config));
    const address = `127.0.0.1:${await freePort()}`;
    const child = spawn(
      'prometheus',
      [
        `--config.file=${file}`,
        `--storage.tsdb.path=${path.join(temp.path, 'data')}`,
        `--web.listen-address=${address}`,
      ],
      { stdio: 'ignore' },
    );
    return new Prometheus(child, `http://${address}`, () => temp.remove());
  }

  /** Returns the result of a query; empty while the server starts. */
  async query(expression: string): Promise<readonly Series[]> {
    const url = `${this.#url}/api/v1/query?query=${encodeURIComponent(expression)}`;
    const reply = await fetch(url).catch(() => null);
    if (reply === null || reply.status === 503) return [];
    const answer = (await reply.json()) as {
      readonly status: string;
      readonly error?: string;
      readonly data: { readonly result: readonly Series[] };
    };
    if (answer.status !== 'success') throw new Error(`${expression}: ${answer.error}`);
    return answer.data.result;
  }

  async stop(): Promise<void> {
    const ended = new Promise((resolve) => this.#child.once('exit', resolve));
    this.#child.kill('SIGKILL');
    await ended;
    await this.#remove();
  }
}
