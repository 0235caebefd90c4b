import { deepEqual, equal, ok } from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Int64 } from 'jute-ts';
import {
  compareInt64,
  equalInt64,
  INT64_ZERO,
  incrementInt64,
  int64FromHex,
  int64ToHex,
} from '../../../protocol/int64.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { usualOrFull } from '../../support/full-run.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { Random } from '../../support/random.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';
import { KillWriter } from './kill-writer.ts';
import { OkapiRun } from './okapi-run.ts';

/**
 * OKAPI_KILL_ROUNDS: number of kills per server. OKAPI_KILL_SEED: seed of the writes and the times.
 * OKAPI_KILL_TARGET=apache: kills Apache ZooKeeper instead, which shows that the requirements can
 * be met.
 */
const { OKAPI_KILL_ROUNDS, OKAPI_KILL_SEED, OKAPI_KILL_TARGET } = process.env;
const ROUNDS = Number(OKAPI_KILL_ROUNDS ?? usualOrFull(10, 50));
const SEED = Number(OKAPI_KILL_SEED ?? 1);
const ON_APACHE = OKAPI_KILL_TARGET === 'apache';
const SKIP = ON_APACHE ? skipWithoutApache() : skipWithoutOkapi();

const WRITERS = 5;
/** Duration of the load before each kill. */
const LOAD_MS = { from: 100, to: 350 };
/** Number of old nodes that are checked after each restart. All are checked at the end. */
const SAMPLE = 40;

/** Configuration of a server that is killed. */
type Profile = {
  readonly name: string;
  readonly config: (round: number) => Readonly<Record<string, string>>;
  /**
   * Whether its snapshot files are sometimes removed, so that it writes one immediately after the
   * start.
   */
  readonly losesSnapshots: boolean;
};

const PROFILES: readonly Profile[] = [
  {
    name: 'a server',
    // In KiB. The value is small because the recovery after a kill reads the whole preallocated
    // space.
    config: () => ({ preAllocSize: '4096' }),
    losesSnapshots: false,
  },
  {
    name: 'a server that is always at a checkpoint, a snapshot, a roll of the log or a purge',
    config: (round) => ({
      preAllocSize: '1',
      snapCount: '50',
      snapSizeLimitInKb: '8',
      'autopurge.purgeInterval': '1',
      'autopurge.snapRetainCount': '3',
      'snapshot.compression.method': round % 2 === 0 ? 'gz' : 'snappy',
    }),
    losesSnapshots: true,
  },
];

for (const profile of PROFILES) {
  test(`${profile.name} keeps all acknowledged writes when it is killed ${ROUNDS} times under load`, {
    skip: SKIP,
  }, async (t) => {
    const killing = await Killing.begin(t, profile);
    for (let round = 1; round <= ROUNDS || !killing.hasMetAllWork; round++) {
      ok(round <= 3 * ROUNDS + 10, `it was not always at it: ${killing.work}`);
      try {
        await killing.round(round);
      } catch (error) {
        throw new Error(`seed ${SEED}, round ${round}; the server said:\n${killing.serverLog}`, {
          cause: error,
        });
      }
    }
    await killing.end();
  });
}

class Killing {
  readonly #test: TestContext;
  readonly #profile: Profile;
  readonly #random: Random = new Random(SEED);
  readonly #dataDir: string;
  readonly #port: number;
  readonly #writers: KillWriter[];
  #server: TestServer;
  #killedInRecovery = 0;
  /** Whether the server was started without a snapshot, so that it writes one. */
  #lacksSnapshot = false;
  /** Whether that snapshot makes a log superfluous. */
  #willPurge = false;
  /** Numbers of written checkpoints and snapshots, and of purged files. */
  readonly #done = { checkpoints: 0, snapshots: 0, purged: 0 };
  #unexpected: string[] = [];

  static async begin(t: TestContext, profile: Profile): Promise<Killing> {
    const temp = await makeTempDir('kill');
    t.after(() => temp.remove());
    const port = await freePort();
    const server = await startTarget({ dataDir: temp.path, port }, profile.config(0));
    const killing = new Killing(t, { profile, dataDir: temp.path, port, server });
    t.after(() => killing.#server.stop());
    t.after(() => Promise.all(killing.#writers.map((writer) => writer.client.close())));
    await Promise.all(killing.#writers.map((writer) => writer.begin()));
    return killing;
  }

  private constructor(
    t: TestContext,
    facts: { profile: Profile; dataDir: string; port: number; server: TestServer },
  ) {
    this.#test = t;
    this.#profile = facts.profile;
    this.#dataDir = facts.dataDir;
    this.#port = facts.port;
    this.#server = facts.server;
    const servers = `127.0.0.1:${facts.port}`;
    this.#writers = Array.from(
      { length: WRITERS },
      (_, i) => new KillWriter({ servers, name: `w${i}`, random: this.#random.fork() }),
    );
  }

  /** Runs one round: load, kill, restart, check. */
  async round(round: number): Promise<void> {
    const config = this.#profile.config(round);
    await this.#each((writer) => writer.beginRound());
    const writing = this.#each((writer) => writer.write());
    await this.#awaitDueWork(round);
    await delay(this.#random.between(LOAD_MS.from, LOAD_MS.to));
    for (const writer of this.#writers) writer.stop();
    await this.#server.kill('SIGKILL');
    await writing;
    await this.#server.stop();
    this.#noteLog();
    if (this.#profile.losesSnapshots && this.#random.chance(50)) await this.#removeSnapshots();
    if (!ON_APACHE && round % 5 === 2) await this.#killDuringRecovery(config);
    const names = await readdir(path.join(this.#dataDir, 'version-2'));
    this.#lacksSnapshot = !names.some((name) => name.startsWith('snapshot.'));
    // The last log can be empty, and then the one before it is needed.
    const logCount = names.filter((name) => name.startsWith('log.')).length;
    this.#willPurge = this.#lacksSnapshot && logCount > 2;

    this.#server = await startTarget({ dataDir: this.#dataDir, port: this.#port }, config);
    await this.#each((writer) => writer.client.whenConnected());
    const zxid = await this.#verifyZxid();
    await this.#each((writer) => writer.verifyRound());
    await this.#each((writer) => writer.verifySample(SAMPLE));
    await this.#verifyNextZxid(zxid);
  }

  get serverLog(): string {
    return this.#server.log();
  }

  get work(): string {
    const { checkpoints, snapshots, purged } = this.#done;
    return `${checkpoints} checkpoints, ${snapshots} snapshots, ${purged} purged`;
  }

  /** Whether the server has done as much in the background as its profile is meant to cause. */
  get hasMetAllWork(): boolean {
    if (ON_APACHE || !this.#profile.losesSnapshots) return true;
    const { checkpoints, snapshots, purged } = this.#done;
    return checkpoints > ROUNDS && snapshots > ROUNDS / 5 && purged > ROUNDS;
  }

  async end(): Promise<void> {
    await this.#each((writer) => writer.verifyAll());
    const acknowledged = sum(this.#writers.map((writer) => writer.acknowledgedCount));
    const unanswered = sum(this.#writers.map((writer) => writer.unansweredCount));
    this.#test.diagnostic(
      `${acknowledged} writes acknowledged, ${unanswered} unanswered, ${this.#killedInRecovery} kills during recovery`,
    );
    ok(unanswered > ROUNDS, 'the kills hit writes under way');
    this.#test.diagnostic(this.work);
    deepEqual(this.#unexpected, []);
  }

  /**
   * Lets a checkpoint or a snapshot complete, or a purge begin, if too few have. On a slow machine,
   * each kill would come before that.
   */
  async #awaitDueWork(round: number): Promise<void> {
    if (ON_APACHE || !this.#profile.losesSnapshots) return;
    const untilSaid = (message: string): Promise<void> =>
      until(
        () => this.serverLog.includes(`"msg":"${message}"`),
        () => `the server has not logged: ${message}`,
      );
    const { checkpoints, snapshots, purged } = this.#done;
    if (this.#lacksSnapshot && snapshots <= round / 5) await untilSaid('wrote a snapshot');
    if (checkpoints <= round) await untilSaid('wrote a checkpoint');
    if (this.#willPurge && purged <= round) await untilSaid('purged an old snapshot or log');
  }

  async #each(act: (writer: KillWriter) => Promise<unknown>): Promise<void> {
    await Promise.all(this.#writers.map(act));
  }

  /**
   * Checks that the zxid of the server belongs to a proposed txn, and is not lower than any
   * acknowledged one.
   */
  async #verifyZxid(): Promise<Int64> {
    const zxid = await this.#serverZxid();
    const seen = this.#writers
      .map((writer) => writer.lastZxid)
      .reduce((a, b) => (compareInt64(a, b) > 0 ? a : b), INT64_ZERO);
    ok(
      compareInt64(zxid, seen) >= 0,
      `zxid ${int64ToHex(seen)} was acknowledged, and ${int64ToHex(zxid)} is the last one`,
    );
    return zxid;
  }

  /**
   * Checks that reads and resumed sessions have used no zxid, and that the next write gets the next
   * one.
   */
  async #verifyNextZxid(last: Int64): Promise<void> {
    const [writer] = this.#writers;
    ok(writer !== undefined);
    ok(equalInt64(await this.#serverZxid(), last));
    const next = await writer.beginRound();
    equal(int64ToHex(next), int64ToHex(incrementInt64(last)), 'the next zxid');
  }

  async #serverZxid(): Promise<Int64> {
    const answer = await fourLetterWord(this.#port, 'srvr');
    const zxid = int64FromHex(/^Zxid: 0x([0-9a-f]+)$/m.exec(answer)?.[1] ?? '');
    ok(zxid !== undefined, answer);
    return zxid;
  }

  /** Starts the server, and kills it before or shortly after it serves. */
  async #killDuringRecovery(config: Readonly<Record<string, string>>): Promise<void> {
    const place = { dataDir: this.#dataDir, port: this.#port };
    const run = await OkapiRun.start(this.#test, { ...place, config });
    await delay(this.#random.between(50, 400));
    await run.end('SIGKILL');
    this.#killedInRecovery++;
  }

  /**
   * Removes the snapshots. The checkpoint and the logs have all data. Without a snapshot nothing is
   * purged, and a server first writes a new one.
   */
  async #removeSnapshots(): Promise<void> {
    const dir = path.join(this.#dataDir, 'version-2');
    const names = (await readdir(dir)).filter((name) => name.startsWith('snapshot.'));
    // Before its first checkpoint, a server has either all logs from the beginning or only a
    // snapshot.
    if (!(await readdir(dir)).includes('checkpoint')) return;
    await Promise.all(names.map((name) => rm(path.join(dir, name))));
  }

  /** Checks the log for messages that must never occur, and records the progress. */
  #noteLog(): void {
    const lines = this.#server.log().split('\n');
    this.#unexpected.push(...lines.filter((line) => /digest|"level":"(error|fatal)"/i.test(line)));
    const said = (message: string): number =>
      lines.filter((line) => line.includes(`"msg":"${message}"`)).length;
    this.#done.checkpoints += said('wrote a checkpoint');
    this.#done.snapshots += said('wrote a snapshot');
    this.#done.purged += said('purged an old snapshot or log');
  }
}

function startTarget(
  place: { dataDir: string; port: number },
  profile: Readonly<Record<string, string>>,
): Promise<TestServer> {
  const config = { tickTime: '2000', maxSessionTimeout: '60000', ...profile };
  return ON_APACHE ? startApache({ ...place, config }) : startOkapi({ ...place, config });
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}
