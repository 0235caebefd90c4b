/** ClickHouse's client: a process of chdb, which is ClickHouse as a library. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { ChildHandle } from '../../support/child-handle.ts';
import { skipUnless } from '../../support/program.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { assertLoopbackOnly } from './loopback-only.ts';

const SOURCES = path.resolve(import.meta.dirname, '../../../../test/compat/apps/python');

/** Releases of ClickHouse. The first is the default. */
export const CHDB_RELEASES = ['26.11', '25.8'] as const;
type Release = (typeof CHDB_RELEASES)[number];

function pythonOf(release: Release = '26.11'): string {
  return path.join(SOURCES, release === '26.11' ? '' : release, 'target/venv/bin/python');
}

/** If it were `config.xml`, the import of the library would also start on it. */
const CONFIG_FILE = 'chdb.xml';

/** The znode above all KeeperMap tables. */
export const MAPS = '/maps';

export type ChdbOptions = {
  readonly release?: Release;
  readonly connectString: string;
  /** Further elements of `<zookeeper>`: text by name. */
  readonly settings?: Readonly<Record<string, string>>;
  /** Further elements of `<clickhouse>`, as XML. */
  readonly xml?: string;
};

type Result = { readonly ms: number } & ({ readonly rows: string } | { readonly error: string });

/** Returns the `skip` option of a test that needs chdb. */
export function skipWithoutChdb(release?: Release): string | false {
  return skipUnless(
    existsSync(pythonOf(release)),
    'chdb is not installed: see docs/internals/testing.md',
  );
}

/** Runs one query at a time. It connects at the first query that needs the ensemble. */
export class Chdb {
  readonly child: ChildHandle;
  readonly #folder = makeFolder('chdb');
  readonly #queries: Writable;
  readonly #results: AsyncIterator<string>;

  /** The test file must have called `enterLoopbackOnly`. */
  constructor(options: ChdbOptions) {
    assertLoopbackOnly();
    writeFileSync(path.join(this.#folder, CONFIG_FILE), configOf(options));
    const args = [path.join(SOURCES, 'queries.py'), 'data', CONFIG_FILE];
    const env = { ...process.env, AWS_EC2_METADATA_DISABLED: 'true', no_proxy: '*' };
    const child = spawn(pythonOf(options.release), args, { cwd: this.#folder, env });
    this.child = new ChildHandle(child);
    // If the process has ended, the missing result reports it.
    this.#queries = child.stdin.on('error', () => undefined);
    this.#results = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  }

  /** ClickHouse's own log. */
  get log(): string {
    const file = path.join(this.#folder, 'clickhouse.log');
    return existsSync(file) ? readFileSync(file, 'utf8') : '';
  }

  /** Resolves with the rows, as lines of values that tabs separate. Rejects with the error. */
  async query(sql: string): Promise<string> {
    return (await this.measure(sql)).rows;
  }

  /** As `query`, and also resolves with the time that it took inside the process. */
  async measure(sql: string): Promise<{ readonly rows: string; readonly ms: number }> {
    this.#queries.write(`${JSON.stringify(sql)}\n`);
    const line = await this.#results.next();
    if (line.done === true) throw new Error(`chdb has ended:\n${this.child.log.slice(-4000)}`);
    const result = JSON.parse(line.value) as Result;
    if ('error' in result) throw new Error(`${sql.slice(0, 200)}: ${result.error}`);
    return { rows: result.rows.trimEnd(), ms: result.ms };
  }

  /** The feature flags that it has last found on a server that has any. */
  get flags(): readonly string[] {
    const lines = this.log.matchAll(/Keeper feature flag (\w+): (enabled|disabled)/g);
    const last = new Map([...lines].map(([, name = '', state]) => [name, state]));
    return [...last].filter(([, state]) => state === 'enabled').map(([name]) => name);
  }

  stop(): Promise<void> {
    return this.child.kill('SIGKILL');
  }
}

function configOf({ connectString, settings = {}, xml = '' }: ChdbOptions): string {
  const nodes = connectString.split(',').map((address) => {
    const [host, port] = address.split(':');
    return `<node><host>${host}</host><port>${port}</port></node>`;
  });
  const all = {
    // All processes have the same server id. With one path, each would end the others' sessions.
    sessions_path: `/sessions/${randomUUID()}`,
    // The defaults, 1 s and 10 s, are too short for a busy machine.
    connection_timeout_ms: '30000',
    operation_timeout_ms: '30000',
    ...settings,
  };
  const elements = Object.entries(all).map(([name, text]) => `<${name}>${text}</${name}>`);
  return `<clickhouse>
  <logger><level>debug</level><log>clickhouse.log</log><async>false</async></logger>
  <send_crash_reports><enabled>false</enabled></send_crash_reports>
  <database_catalog_drop_error_cooldown_sec>1</database_catalog_drop_error_cooldown_sec>
  <keeper_map_path_prefix>${MAPS}</keeper_map_path_prefix>
  <zookeeper>${[...nodes, ...elements].join('')}</zookeeper>
  ${xml}
</clickhouse>
`;
}
