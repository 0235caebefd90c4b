/** The servers that use a data directory one after the other, started with the same settings. */
import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { type ApacheOptions, startApache } from '../../support/apache-server.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { SUPER_DIGEST } from '../../support/targets.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { LONG_SESSION } from '../../support/wire-client.ts';

/** Directories of a server: snapshots, and logs if these are separate. */
export type Site = { readonly dataDir: string; readonly dataLogDir: string | null };

const SNAP_COUNT = 5000;

/** Settings for long sessions, no deletion of containers and TTL nodes, and frequent snapshots. */
function config(site: Site, snapCount: number = SNAP_COUNT): Record<string, string> {
  return {
    tickTime: '2000',
    maxSessionTimeout: String(LONG_SESSION.timeoutMs),
    maxClientCnxns: '0',
    snapCount: String(snapCount),
    ...(site.dataLogDir === null ? {} : { dataLogDir: site.dataLogDir }),
  };
}

const PROPERTIES = {
  'zookeeper.extendedTypesEnabled': 'true',
  'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
  'znode.container.checkIntervalMs': '3600000',
  // In KiB. The tests copy many log files, including preallocated zeros. Apache's server damages
  // its log with a longer txn; the longest here is the end of a session.
  'zookeeper.preAllocSize': '512',
} as const;

/** Without worker threads for its sockets, Apache's server needs a sixth less CPU time. */
const FEW_THREADS = { 'zookeeper.nio.numWorkerThreads': '0' } as const;

/** A start includes a replay, and the machine may be busy. */
const START_TIMEOUT_MS = 120_000;

/** A folder for the directories of a test, which is removed at its end. */
export class Sites {
  readonly #root: string;

  private constructor(root: string) {
    this.#root = root;
  }

  static async make(t: TestContext): Promise<Sites> {
    const folder = await makeTempDir('takeover');
    t.after(() => folder.remove());
    return new Sites(folder.path);
  }

  /** Returns a new directory, which does not exist yet. */
  fresh(name: string, { logsApart }: { readonly logsApart: boolean }): Site {
    const dataDir = path.join(this.#root, name, 'data');
    return { dataDir, dataLogDir: logsApart ? path.join(this.#root, name, 'logs') : null };
  }

  /** Copies the files of a directory. */
  async copy(site: Site, name: string): Promise<Site> {
    const copy = this.fresh(name, { logsApart: site.dataLogDir !== null });
    await cp(site.dataDir, copy.dataDir, { recursive: true });
    if (site.dataLogDir !== null && copy.dataLogDir !== null) {
      await cp(site.dataLogDir, copy.dataLogDir, { recursive: true });
    }
    return copy;
  }
}

/** A server and its directories. */
export type Station = { readonly server: TestServer; readonly site: Site };

export type StationOptions = Pick<ApacheOptions, 'javaProperties' | 'installation'> & {
  readonly snapCount?: number;
  /** Additional lines of zoo.cfg. */
  readonly config?: Readonly<Record<string, string>>;
};

/** Starts Apache ZooKeeper on a directory, and stops it at the end of the test. */
export async function apacheOn(
  t: TestContext,
  site: Site,
  options: StationOptions = {},
): Promise<Station> {
  const { snapCount, ...apacheOptions } = options;
  const server = await startApache({
    ...apacheOptions,
    dataDir: site.dataDir,
    config: { ...config(site, snapCount), ...apacheOptions.config },
    javaProperties: { ...PROPERTIES, ...FEW_THREADS, ...options.javaProperties },
    heapMb: 512,
    readyTimeoutMs: START_TIMEOUT_MS,
  });
  t.after(() => server.stop());
  return { server, site };
}

/** Starts Okapi on a directory, and stops it at the end of the test. */
export async function okapiOn(t: TestContext, site: Site): Promise<Station> {
  const server = await startOkapi({
    dataDir: site.dataDir,
    config: config(site),
    properties: PROPERTIES,
    readyTimeoutMs: START_TIMEOUT_MS,
  });
  t.after(() => server.stop());
  return { server, site };
}

/**
 * Runs `okapi snapshot export` on a directory, and writes the result to the data directory of
 * another server.
 */
export async function exportSnapshot(from: Site, to: Site): Promise<void> {
  const configFile = path.join(path.dirname(from.dataDir), 'export.cfg');
  const lines = Object.entries({ dataDir: from.dataDir, clientPort: '2181', ...config(from) });
  await writeFile(configFile, lines.map(([key, value]) => `${key}=${value}\n`).join(''));
  const result = await runOkapi(['snapshot', 'export', configFile, to.dataDir]);
  assert.equal(result.exitCode, 0, `${result.stdout}${result.stderr}`);
}
