/**
 * Backups of a server that runs, is killed and restarts. The backup processes are killed too. A
 * restore to a zxid must contain what clients were told at that zxid, with Okapi and with Apache
 * ZooKeeper.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../client/io/connect.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { Random } from '../../support/random.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';
import { OkapiRun } from './okapi-run.ts';

/** Number of runs of the server. Each ends with kill -9. */
const LIVES = 3;
const BACKUPS_PER_LIFE = 3;
/** Number of zxids that are restored, of all recorded ones. */
const SAMPLES = 6;
/** The values are small, so that logs are rolled and purged while backups are made. */
const CONFIG = { snapCount: '300', snapSizeLimitInKb: '64', 'autopurge.snapRetainCount': '3' };

/** A reply to a client: the counter had this value after this txn. */
type Noted = { readonly zxid: { hi: number; lo: number }; readonly value: number };

type ToolEnd = { readonly exitCode: number | null; readonly output: string };

/** An `okapi` process. */
class ToolProcess {
  readonly child: ChildProcess;
  readonly end: Promise<ToolEnd>;
  #output = '';

  constructor(t: TestContext, args: readonly string[]) {
    this.child = spawn(process.execPath, [OKAPI_MAIN, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.setEncoding('utf8');
      stream?.on('data', (text: string) => {
        this.#output += text;
      });
    }
    this.end = once(this.child, 'close').then(() => ({
      exitCode: this.child.exitCode,
      output: this.#output,
    }));
    t.after(async () => {
      this.child.kill('SIGKILL');
      await this.end;
    });
  }

  get output(): string {
    return this.#output;
  }
}

async function runFine(t: TestContext, ...args: readonly string[]): Promise<string> {
  const { exitCode, output } = await new ToolProcess(t, args).end;
  assert.equal(exitCode, 0, `okapi ${args.join(' ')}:\n${output}`);
  return output;
}

/** Increments a counter and records the replies, until it is stopped or the server has ended. */
class Counter {
  readonly noted: Noted[] = [];
  #value = 0;
  #isStopped = false;
  #done: Promise<void> = Promise.resolve();

  async begin(port: number): Promise<void> {
    this.#isStopped = false;
    const client = await connect(`127.0.0.1:${port}`);
    if (this.#value === 0) await client.create('/counter', Buffer.from('0'));
    this.#done = this.#count(client);
  }

  whenServerHasEnded(): Promise<void> {
    return this.#done;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #count(client: Awaited<ReturnType<typeof connect>>): Promise<void> {
    try {
      while (!this.#isStopped) {
        const value = this.#value + 1;
        // Even if there is no reply, no other write has this value.
        this.#value = value;
        const { mzxid } = await client.setData('/counter', Buffer.from(`${value}`));
        this.noted.push({ zxid: mzxid, value });
        if (value % 5 === 0) await client.create(`/n-${value}`, Buffer.alloc(200, value));
      }
    } catch (error) {
      // The server was killed.
      if (this.#isStopped) throw error;
    } finally {
      await client.close().catch(() => {});
    }
  }
}

/** Restorable zxids. Those of a standalone server are small. */
type Piece = { readonly from: number; readonly to: number };

function piecesOf(output: string): Piece[] {
  const lines = [...output.matchAll(/every zxid from (\w+) to (\w+)/g)];
  return lines.map(([, from, to]) => ({ from: Number(from), to: Number(to) }));
}

async function oldestLoggedZxid(dataDir: string): Promise<number> {
  const names = await readdir(path.join(dataDir, 'version-2'));
  const logs = names.filter((name) => /^log\.[0-9a-f]+$/.test(name));
  return Math.min(...logs.map((name) => Number(name.replace('log.', '0x'))));
}

async function valueAt(server: TestServer): Promise<number> {
  const client = await connect(`127.0.0.1:${server.port}`);
  const { data } = await client.getData('/counter');
  await client.close();
  return Number(Buffer.from(data ?? []).toString());
}

test('okapi backup makes backups that both servers can restore when it and the server are killed', {
  skip: skipWithoutOkapi() || skipWithoutApache(),
}, async (t) => {
  const temp = await makeTempDir('backup');
  t.after(() => temp.remove());
  const dataDir = path.join(temp.path, 'server');
  const folder = path.join(temp.path, 'backup');
  const random = new Random(Number(process.env['OKAPI_KILL_SEED'] ?? 1));
  const place = { dataDir, port: await freePort(), config: CONFIG };
  const counter = new Counter();
  let pieces: Piece[] = [];
  // The server can purge txns between two runs. No other gap is allowed.
  const backUp = async (...options: string[]): Promise<void> => {
    const knownCount = Math.max(1, pieces.length);
    pieces = piecesOf(await runFine(t, 'backup', dataDir, folder, ...options));
    const oldest = await oldestLoggedZxid(dataDir);
    for (const { to } of pieces.slice(knownCount - 1, -1))
      assert.ok(to + 1 < oldest, `a gap after ${to}, but the server has all from ${oldest} on`);
  };
  for (let life = 0; life < LIVES; life++) {
    const run = await OkapiRun.start(t, place);
    await run.whenServing();
    await counter.begin(place.port);
    for (let round = 0; round < BACKUPS_PER_LIFE; round++) {
      await delay(random.between(100, 500));
      const killed = new ToolProcess(t, ['backup', dataDir, folder]);
      await delay(random.between(150, 700));
      killed.child.kill('SIGKILL');
      await killed.end;
      await backUp();
    }
    await until(() => counter.noted.length > 170 * (life + 1));
    await run.end('SIGKILL');
    await counter.whenServerHasEnded();
  }
  // No process runs after the kill.
  await backUp('--allow-stale');
  assert.match(await runFine(t, 'backup', '--verify', folder), /no problems found/);
  const holds = (await readdir(path.join(dataDir, 'version-2'))).filter((it) =>
    it.startsWith('hold.'),
  );
  assert.ok(
    holds.length <= LIVES * BACKUPS_PER_LIFE,
    'those of processes that were killed run out',
  );

  const within = counter.noted.filter(({ zxid }) =>
    pieces.some(({ from, to }) => from <= zxid.lo && zxid.lo <= to),
  );
  assert.deepEqual(within.at(-1), counter.noted.at(-1), 'the backup has the newest');
  const samples = [within[0]!, within.at(-1)!];
  while (samples.length < SAMPLES) samples.push(random.pick(within));
  for (const [index, { zxid, value }] of samples.entries()) {
    const restored = path.join(temp.path, `restored-${index}`);
    const said = await runFine(
      t,
      'restore',
      folder,
      restored,
      '--to',
      `0x${int64ToHex(zxid)}`,
      '--clients-stopped',
    );
    // Only a snapshot has the first state of a piece.
    const isLogged = pieces.every(({ from }) => from !== zxid.lo);
    assert.match(said, isLogged ? /the digest matches that in the log/ : /and 0 txns after it/);
    for (const start of [startOkapi, startApache]) {
      const server = await start({ dataDir: restored });
      try {
        assert.equal(await valueAt(server), value, `${index} at 0x${int64ToHex(zxid)}`);
      } finally {
        await server.stop();
      }
    }
  }
  t.diagnostic(
    `${counter.noted.length} writes, ${LIVES} kills, ${within.length} in ${pieces.length} pieces of the backup`,
  );
});

test('okapi backup --every runs until SIGTERM, and then exits cleanly', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const temp = await makeTempDir('backup-every');
  t.after(() => temp.remove());
  const dataDir = path.join(temp.path, 'server');
  const folder = path.join(temp.path, 'backup');
  const place = { dataDir, port: await freePort() };
  const run = await OkapiRun.start(t, place);
  await run.whenServing();
  const counter = new Counter();
  await counter.begin(place.port);
  const service = new ToolProcess(t, ['backup', dataDir, folder, '--every', '1']);
  await until(
    () => (service.output.match(/^backed up to zxid/gm) ?? []).length >= 3,
    () => service.output,
  );
  service.child.kill('SIGTERM');
  const { exitCode, output } = await service.end;
  assert.equal(exitCode, 0, output);
  await counter.stop();
  await run.end('SIGTERM');
  await runFine(t, 'backup', '--verify', folder);
  const manifest = JSON.parse(await readFile(path.join(folder, 'okapi-backup.json'), 'utf8')) as {
    readonly finished: string;
  };
  assert.ok(!Number.isNaN(Date.parse(manifest.finished)));
  const names = await readdir(path.join(dataDir, 'version-2'));
  assert.deepEqual(
    names.filter((name) => name.startsWith('hold.')),
    [],
  );
});
