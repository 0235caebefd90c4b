/** A standalone server does not serve without writes that it has acknowledged. */
import assert from 'node:assert/strict';
import { mkdir, rename, rm, utimes, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { dataFiles, removeFiles, untilRecorded } from '../../support/damage.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';

const MISSING = /acknowledged writes are missing.*remove the file \S+\/version-2\/committed/;
const UNMOUNTED = /does not exist, although this server was writing its log there/;

/** A server with a separate `dataLogDir`. */
class Standalone {
  readonly dataDir = makeFolder('data');
  readonly dataLogDir = makeFolder('datalog');
  readonly logs = `${this.dataLogDir}/version-2`;
  readonly #t: TestContext;
  #server: TestServer | null = null;

  constructor(t: TestContext) {
    this.#t = t;
  }

  async start(config: Readonly<Record<string, string>> = {}): Promise<void> {
    const { dataDir, dataLogDir } = this;
    const server = await startOkapi({ dataDir, config: { dataLogDir, ...config } });
    this.#t.after(() => server.stop());
    this.#server = server;
  }

  async write(path: string): Promise<void> {
    const client = await connect(`127.0.0.1:${this.#server!.port}`);
    await client.create(path);
    await untilRecorded(this.dataDir, client.lastZxidSeen);
    await client.close();
  }

  end(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    return this.#server!.kill(signal);
  }

  /** Leaves the logs as the only copy of the writes. */
  async crash(): Promise<void> {
    await this.end();
    for (const file of dataFiles(`${this.dataDir}/version-2`, 'snapshot')) {
      if (!file.endsWith('.0')) await rm(file);
    }
  }

  async backUp(): Promise<number | null> {
    return (await runOkapi(['backup', this.#server!.configFile, makeFolder('backup')])).exitCode;
  }

  async assertRefused(why: RegExp): Promise<void> {
    const { exitCode, stdout } = await runOkapi(['doctor', this.#server!.configFile]);
    assert.match(stdout.replace(/\s+/g, ' '), why);
    assert.notEqual(exitCode, 0);
    await assert.rejects(this.start(), why);
  }
}

test('a server refuses to start without the disk of its logs, until that is back', async (t) => {
  const server = new Standalone(t);
  const away = `${makeFolder('away')}/logs`;
  await server.start();
  await server.write('/a');
  await server.crash();
  await rename(server.logs, away);
  await server.assertRefused(MISSING);
  await assert.rejects(server.start({ forceSync: 'no' }), MISSING);
  await rename(away, server.logs);
  await server.start();
  await assert.rejects(server.write('/a'), { code: ErrorCode.NODEEXISTS });
});

test('a server without its newest log continues once the commit record is removed', async (t) => {
  const server = new Standalone(t);
  for (const path of ['/a', '/b']) {
    await server.start();
    await server.write(path);
    await server.crash();
  }
  await rm(dataFiles(server.logs, 'log').at(-1)!);
  await rm(`${server.dataDir}/version-2/checkpoint`, { recursive: true, force: true });
  await server.assertRefused(MISSING);
  await rm(`${server.dataDir}/version-2/committed`);
  await server.start();
  await server.write('/b');
});

test('a missing log disk is refused before the first record of a write, unless the server stopped in order', async (t) => {
  const server = new Standalone(t);
  await server.start();
  await server.end();
  await rm(server.logs, { recursive: true });
  await server.assertRefused(UNMOUNTED);
  await mkdir(server.logs);
  await server.start();
  await server.end('SIGTERM');
  await rm(server.logs, { recursive: true });
  await server.start();
});

for (const way of ['forceSync=no', 'use-checkpoint']) {
  test(`${way} accepts the loss of the last writes, once`, async (t) => {
    const server = new Standalone(t);
    await server.start();
    await server.write('/a');
    await server.crash();
    removeFiles(server.logs);
    if (way === 'use-checkpoint') await writeFile(`${server.dataDir}/version-2/${way}`, '');
    await server.start(way === 'forceSync=no' ? { forceSync: 'no' } : {});
    await server.end();
    await server.start();
  });
}

test('a backup of a server that has stopped succeeds only for a moment', async (t) => {
  const server = new Standalone(t);
  await server.start();
  await server.write('/a');
  await server.end('SIGTERM');
  assert.equal(await server.backUp(), 0);
  const anHourAgo = new Date(Date.now() - 3_600_000);
  await utimes(`${server.dataDir}/version-2/committed`, anHourAgo, anHourAgo);
  assert.equal(await server.backUp(), 1);
});
