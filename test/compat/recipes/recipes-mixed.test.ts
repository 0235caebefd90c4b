/**
 * The recipes of Okapi's client, Curator and kazoo on the same paths of three Okapi servers. The
 * clients have the settings that docs/reference/recipes.md names.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { connect, int64ToHex, type OkapiClient } from '../../../client/index.ts';
import {
  Election,
  Lock,
  type LockOptions,
  Queue,
  ReadWriteLock,
  ServiceRegistry,
} from '../../../client/recipes/index.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { SKIP_LOCK, startLock } from '../../support/lock-run.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { until } from '../../support/until.ts';
import { SMALL_JVM } from '../java-side.ts';
import { RecipeProcess, type ServiceFields, skipWithoutCuratorAndKazoo } from './recipe-process.ts';

/** Sessions outlive the test, because Curator and kazoo keep a lock whose session has expired. */
const SESSION_MS = 120_000;
/** How often each client holds the lock before and after the kill. */
const TURN_COUNT = 5;

type Release = () => Promise<unknown>;

/** One recipe of one client. */
type Contender = {
  readonly name: string;
  /** In hex, as in the output of `wchc`. */
  readonly sessionId: string;
  acquire(path: string): Promise<Release>;
};

describe('recipes shared with Curator and kazoo', {
  skip: skipWithoutOkapi() || skipWithoutCuratorAndKazoo(),
}, () => {
  let ensemble: Ensemble;
  let client: OkapiClient;
  let curator: RecipeProcess;
  let kazoo: RecipeProcess;
  const sessionIds = new Map<RecipeProcess, string>();
  let nameCount = 0;

  before(async () => {
    const okapi = { kind: 'okapi' } as const;
    ensemble = await Ensemble.make({ 1: okapi, 2: okapi, 3: okapi });
    const servers = ensemble.connectString;
    curator = RecipeProcess.curator(servers, [...SMALL_JVM, '-Dokapi.log.level=OFF']);
    kazoo = RecipeProcess.kazoo(servers);
    await ensemble.startAll();
    client = await connect({ servers, sessionTimeoutMs: SESSION_MS });
    for (const each of [curator, kazoo]) {
      sessionIds.set(each, (await each.call('open', { count: 1 })) ?? '');
    }
  });

  after(async () => {
    await Promise.all([curator?.stop(), kazoo?.stop(), client?.close()]);
    await ensemble?.remove();
  });

  function foreign(program: RecipeProcess, recipe: string): Contender {
    return {
      name: `${program.name}'s ${recipe}`,
      sessionId: sessionIds.get(program) ?? '',
      async acquire(path) {
        const key = `key-${nameCount++}`;
        await program.call('acquire', { key, recipe, path });
        return () => program.call('release', { key });
      },
    };
  }

  function ours(
    recipe: string,
    acquire: (path: string) => Promise<{ readonly signal: AbortSignal; release: Release }>,
  ): Contender {
    return {
      name: `Okapi's ${recipe}`,
      sessionId: `0x${int64ToHex(client.session?.id ?? assert.fail())}`,
      async acquire(path) {
        const held = await acquire(path);
        return () => {
          held.signal.throwIfAborted();
          return held.release();
        };
      },
    };
  }

  const ourLock = (options?: LockOptions): Contender =>
    ours('lock', (path) => new Lock(client, path, options).acquire());

  function newPath(): Promise<string> {
    return client.create(`/path-${nameCount++}`, null);
  }

  /** Returns the paths that a session watches. */
  async function watchedBy(sessionId: string): Promise<string[]> {
    const ports = ensemble.running.map((member) => member.ports.client);
    const texts = await Promise.all(ports.map((port) => fourLetterWord(port, 'wchc', 60_000)));
    const section = new RegExp(`^${sessionId}\n((?:\t.*\n)*)`, 'm');
    return texts.flatMap((text) => section.exec(text)?.[1]?.trim().split(/\s+/) ?? []);
  }

  /**
   * Returns whether `second` waits while `first` holds: it watches the znode of `first`, and
   * acquires after the release. Calls `meanwhile` when `second` has begun to wait or to hold.
   */
  async function excludes(
    first: Contender,
    second: Contender,
    meanwhile?: (path: string) => Promise<void>,
  ): Promise<boolean> {
    const path = await newPath();
    const releaseFirst = await first.acquire(path);
    await client.sync(path);
    const [name] = await client.getChildren(path);
    let isDecided = false;
    const acquired = second.acquire(path);
    const decide = (): void => {
      isDecided = true;
    };
    acquired.then(decide, decide);
    await until(
      async () => isDecided || (await watchedBy(second.sessionId)).includes(`${path}/${name}`),
      () => `${second.name} neither acquires nor waits for ${first.name}`,
    );
    await meanwhile?.(path);
    const hasWaited = !isDecided;
    await releaseFirst();
    await (await acquired)();
    return hasWaited;
  }

  /** Returns all ordered pairs. */
  function pairsOf(contenders: readonly Contender[]): [Contender, Contender][] {
    return contenders.flatMap((first) =>
      contenders.flatMap((second): [Contender, Contender][] =>
        first.sessionId === second.sessionId ? [] : [[first, second]],
      ),
    );
  }

  /**
   * Lets the contenders acquire and release a lock until `run` resolves, and returns the witness's
   * list of holders that have met. The witness counts a holder from after its acquire until before
   * its release, so it reports only true overlaps.
   */
  async function contend(
    contenders: readonly Contender[],
    run: (untilTurns: () => Promise<void>, overlaps: readonly string[]) => Promise<void>,
  ): Promise<string[]> {
    const path = await newPath();
    const holders = new Set<string>();
    const overlaps: string[] = [];
    const turns = new Map<string, number>();
    let isOver = false;
    const isEveryoneInLine = async (): Promise<boolean> => {
      const names = await client.getChildren(path).catch(() => []);
      return isOver || holders.size > 1 || names.length >= contenders.length;
    };
    const loops = contenders.map(async ({ name, acquire }) => {
      while (!isOver) {
        const release = await acquire(path);
        holders.add(name);
        if (holders.size > 1) overlaps.push([...holders].sort().join(' and '));
        // Each turn gives the other contenders the opportunity to overlap with it.
        await until(isEveryoneInLine, () => `the line behind ${name} is incomplete`);
        turns.set(name, (turns.get(name) ?? 0) + 1);
        holders.delete(name);
        await release();
      }
    });
    const untilTurns = (): Promise<void> => {
      turns.clear();
      return until(
        () => contenders.every(({ name }) => (turns.get(name) ?? 0) >= TURN_COUNT),
        () => `too few turns: ${[...turns].join(' ')}`,
      );
    };
    try {
      await Promise.race([run(untilTurns, overlaps), ...loops]);
    } finally {
      isOver = true;
    }
    await Promise.all(loops);
    await client.sync(path);
    assert.deepEqual(await client.getChildren(path), []);
    return overlaps;
  }

  async function assertExclusion(
    writers: readonly Contender[],
    readers: readonly Contender[] = [],
  ): Promise<void> {
    for (const [first, second] of pairsOf([...writers, ...readers])) {
      const isExclusive = writers.includes(first) || writers.includes(second);
      assert.equal(await excludes(first, second), isExclusive, `${first.name}, ${second.name}`);
    }
  }

  const ourSide = (side: 'read' | 'write', options?: LockOptions): Contender =>
    ours(side, (path) => new ReadWriteLock(client, path, options)[side].acquire());

  test("the locks of all three exclude each other if kazoo uses Curator's names", async () => {
    await assertExclusion([ourLock(), foreign(curator, 'lock'), foreign(kazoo, 'CuratorLock')]);
    await assertExclusion(
      [ourSide('write'), foreign(curator, 'write'), foreign(kazoo, 'CuratorWriteLock')],
      [ourSide('read'), foreign(curator, 'read'), foreign(kazoo, 'CuratorReadLock')],
    );
  });

  test("kazoo's locks with extra_lock_patterns and ours exclude each other", async () => {
    await assertExclusion([ourLock(), foreign(kazoo, 'lock with patterns')]);
    await assertExclusion(
      [ourSide('write'), foreign(kazoo, 'write with patterns')],
      [ourSide('read'), foreign(kazoo, 'read with patterns')],
    );
  });

  test("kazoo's unchanged locks and ours with compatibleWith exclude each other", async () => {
    const options = { compatibleWith: 'kazoo' } as const;
    await assertExclusion([ourLock(options), foreign(kazoo, 'lock')]);
    await assertExclusion(
      [ourSide('write', options), foreign(kazoo, 'write')],
      [ourSide('read', options), foreign(kazoo, 'read')],
    );
  });

  test('the witness reports two holders if kazoo does not recognize the names', async () => {
    const overlaps = await contend([ourLock(), foreign(kazoo, 'lock')], (_, found) =>
      until(
        () => found.length > 0,
        () => 'the witness reports nothing',
      ),
    );
    assert.equal(overlaps[0], "Okapi's lock and kazoo's lock");
  });

  for (const [options, library, recipe, isRespected] of [
    ['-x', 'curator', 'lock', true],
    ['--shared', 'curator', 'write', true],
    ['-x --compatible-with kazoo', 'kazoo', 'lock', true],
    ['-x --compatible-with kazoo', 'kazoo', 'write', true],
    ['-x --compatible-with kazoo', 'kazoo', 'read', true],
    ['--shared --compatible-with kazoo', 'kazoo', 'write', true],
    ['-x', 'kazoo', 'lock', false],
    ['-x', 'curator', 'read', false],
    ['--shared', 'curator', 'lock', false],
    ['--shared --compatible-with kazoo', 'kazoo', 'lock', false],
  ] as const) {
    const title = `${library}'s ${recipe} ${isRespected ? 'respects' : 'ignores'} okapi lock ${options}`;
    test(`${title}, which waits for it`, { skip: SKIP_LOCK }, async (t) => {
      const port = ensemble.running[0]!.ports.client;
      const start = (...args: string[]) => startLock(t, port, [...options.split(' '), ...args]);
      const other = foreign(library === 'kazoo' ? kazoo : curator, recipe);
      const command: Contender = {
        name: 'okapi lock',
        sessionId: '',
        async acquire(path) {
          const run = start(path, '--', 'sh', '-c', 'echo held; cat');
          await run.printed(/held/);
          return async () => {
            run.child.stdin.end();
            assert.equal((await run.ended).code, 0);
          };
        },
      };
      assert.equal(await excludes(command, other), isRespected);

      const path = await newPath();
      const release = await other.acquire(path);
      assert.equal((await start('-n', '-E', '9', path, '--', 'true').ended).code, 9);
      await release();
    });
  }

  test("Curator ignores kazoo's names, even if kazoo recognizes Curator's", async () => {
    // Curator sorts such a name as a whole. Its random digits are before 0000000001 once in 2^40.
    const [first, second] = [foreign(kazoo, 'lock with patterns'), foreign(curator, 'lock')];
    assert.equal(await excludes(first, second), false);
  });

  for (const [compatibleWith, recipe] of [
    ['LeaderLatch', 'latch'],
    ['LeaderSelector', 'selector'],
    ['kazoo', 'election'],
  ] as const) {
    test(`an election for ${compatibleWith} has one leader, whose id all clients read`, async () => {
      const programs = compatibleWith === 'kazoo' ? [kazoo] : [curator, kazoo];
      const election = (path: string): Election =>
        new Election(client, path, { data: 'Okapi', compatibleWith });
      const ourElection = ours('election', (path) => election(path).campaign());
      const candidates = [ourElection, ...programs.map((program) => foreign(program, recipe))];
      if (compatibleWith !== 'kazoo') {
        await assertExclusion([ourElection, foreign(kazoo, `${recipe} with patterns`)]);
      }
      for (const [first, second] of pairsOf(candidates)) {
        const readLeader = async (path: string): Promise<void> => {
          const [id] = first.name.split("'");
          assert.equal((await election(path).leader())?.data.toString(), id);
          for (const each of programs)
            assert.equal(await each.call('leader', { recipe, path }), id);
        };
        assert.ok(await excludes(first, second, readLeader), `${first.name}, ${second.name}`);
      }
    });
  }

  test('each client reads the service records of all', async (t) => {
    const path = await newPath();
    const registry = new ServiceRegistry(client, path);
    t.after(() => registry.close());
    const watch = await registry.watch('api');
    const record = (id: string, payload: unknown): ServiceFields => ({
      name: 'api',
      id,
      address: `${id}.example`,
      port: 8080,
      payload,
    });
    const fieldsOf = (instances: readonly { readonly id: string }[]): unknown[] =>
      (instances as ServiceFields[])
        .map(({ name, id, address, port, payload }) => ({ name, id, address, port, payload }))
        .sort((a, b) => (a.id < b.id ? -1 : 1));
    const records = [record('a', 'Zürich'), record('b', null), record('c', 'Genève')] as const;

    const registration = await registry.register(records[0]);
    await curator.call('register', { key: 'record', path, instance: records[2] });
    await kazoo.call('register', { key: 'record', path, instance: records[1] });
    await watch.sync();
    assert.deepEqual(fieldsOf(watch.instances), records);
    assert.deepEqual(fieldsOf(await registry.list('api')), records);
    for (const each of [curator, kazoo]) {
      assert.deepEqual(fieldsOf(await each.call('instances', { path, name: 'api' })), records);
    }

    await registration.unregister();
    assert.deepEqual(
      fieldsOf(await curator.call('instances', { path, name: 'api' })),
      records.slice(1),
    );
    for (const each of [curator, kazoo]) await each.call('release', { key: 'record' });
    await watch.sync();
    assert.deepEqual(watch.instances, []);
  });

  test('a queue has the priorities of kazoo, which takes no item during its delay', async () => {
    const path = '/queue';
    const queue = new Queue(client, path);
    await queue.put('delayed', { priority: 0, delayMs: 3_600_000 });
    await queue.put('was delayed', { priority: 200, delayMs: 1 });
    await (await queue.take()).release();
    await queue.put('usual');
    await kazoo.call('put', { path, text: 'urgent', priority: 5 });
    await kazoo.call('put', { path, text: 'soon', priority: 50 });
    await queue.put('sooner', { priority: 7 });
    const item = await queue.take();
    assert.equal(String(item.data), 'urgent');
    await item.release({ delayMs: 3_600_000 });
    assert.deepEqual(await kazoo.call('drain', { path }), [
      'sooner',
      'soon',
      'usual',
      'was delayed',
    ]);
  });

  test('the three locks exclude each other while the leader is killed', async () => {
    const locks = [ourLock(), foreign(curator, 'lock'), foreign(kazoo, 'CuratorLock')];
    const overlaps = await contend(locks, async (untilTurns) => {
      await untilTurns();
      await (await ensemble.leader()).end('SIGKILL');
      await ensemble.leader();
      await untilTurns();
    });
    assert.deepEqual(overlaps, []);
  });
});
