/** `run`, `Election.lead` and MultiLock. */
import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import type { OkapiClient } from '../../../../client/index.ts';
import {
  Election,
  Lock,
  MultiLock,
  Queue,
  ReadWriteLock,
  Semaphore,
} from '../../../../client/recipes/index.ts';
import type { SimConnection } from '../../../sim/network.ts';
import { type Stage, stageTest } from './stage.ts';

const FAILURE = new Error('the work has failed');
const isFailure = (error: unknown): boolean => error === FAILURE;

/** Returns a function that cuts off, for some time, all clients that connect from now on. */
function outages(stage: Stage): (ms: number) => Promise<void> {
  const connect = stage.server.connect.bind(stage.server);
  const links: SimConnection[] = [];
  let isDown = false;
  stage.server.connect = () => {
    const link = connect();
    if (isDown) link.reset();
    else links.push(link);
    return link;
  };
  return async (ms) => {
    isDown = true;
    for (const link of links.splice(0)) link.reset();
    await stage.pass(ms);
    isDown = false;
  };
}

/** Moves the client's clock past the session timeout, while no timer fires. */
function pause({ clock, sessionTimeoutMs }: OkapiClient): void {
  const read = clock.monotonicMs.bind(clock);
  clock.monotonicMs = () => read() + sessionTimeoutMs;
}

stageTest('every signal of a holder notices a pause by itself', async (stage) => {
  const options = { signal: new AbortController().signal };
  type Form = (client: OkapiClient, work: (it: { signal: AbortSignal }) => void) => Promise<void>;
  const forms: readonly Form[] = [
    (client, work) => new Lock(client, '/a').acquire().then(work),
    (client, work) => new Lock(client, '/b').run(work, options),
    (client, work) => new MultiLock(client, ['/c', '/d']).run(work, options),
    (client, work) => new Election(client, '/e').lead(work, options),
    (client, work) => new Queue(client, '/q').take().then(work),
  ];
  await new Queue(stage.client(), '/q').put('item');
  for (const form of forms) {
    const client = stage.client();
    const seen: boolean[] = [];
    await form(client, ({ signal }) => {
      seen.push(signal.aborted);
      pause(client);
      seen.push(signal.aborted);
      void client.close();
    }).catch((error) => assert.equal(error.reason, 'unconfirmed'));
    assert.deepEqual(seen, [false, true]);
  }
  assert.deepEqual(getEventListeners(options.signal, 'abort'), []);
});

stageTest('`run` reports a loss that the work ignores, but prefers its error', async (stage) => {
  const client = stage.client();
  const lock = new Lock(client, '/a');
  const failing = lock.run(async ({ sequencer }) => {
    await client.delete(sequencer);
    throw FAILURE;
  });
  await assert.rejects(failing, isFailure);
  await assert.rejects(
    lock.run(() => pause(client)),
    { name: 'LockLostError', reason: 'unconfirmed' },
  );
});

stageTest('`run` holds the lock until the work ends, also after an abort', async (stage) => {
  const lock = new Lock(stage.client(), '/a');
  const stop = new AbortController();
  const result = await lock.run(async ({ signal, token }) => {
    stop.abort(FAILURE);
    assert.equal(signal.reason, FAILURE);
    await stage.pass(60_000);
    assert.equal((await lock.holder())?.fencingToken, token);
    return 'done';
  }, stop);
  assert.deepEqual([result, await lock.holder()], ['done', null]);
});

stageTest(
  '`run` learns from its release that another client has ended the session',
  async (stage) => {
    const client = stage.client();
    const running = new Lock(client, '/a').run(async ({ signal }) => {
      await stage.pass(1);
      const twin = stage.client({ resume: client.session! });
      await twin.whenConnected();
      await twin.close();
      assert(!signal.aborted);
    });
    await assert.rejects(running, { name: 'LockLostError', reason: 'sessionEnded' });
  },
);

stageTest('`run` succeeds if the session expires only after the work', async (stage) => {
  const cutOff = outages(stage);
  await new Lock(stage.client(), '/a').run(() => void cutOff(600_000));
});

stageTest(
  'with `reopenSession`, all waits outlast a long outage, in their order',
  async (stage) => {
    const cutOff = outages(stage);
    const client = stage.client({ reopenSession: true });
    const { read, write } = new ReadWriteLock(client, '/rw');
    const [lock, pool] = [new Lock(client, '/a'), new Semaphore(client, '/s', 1)];
    const multi = new MultiLock(client, ['/m', '/n']);
    await new MultiLock(client, [lock, pool, write, '/n']).acquire();
    const order: number[] = [];
    const numbers = [...Array(20).keys()];
    const waits: Promise<unknown>[] = numbers.map((at) => lock.run(() => order.push(at)));
    const others = [read, write, pool, multi];
    waits.push(...others.map((it) => it.run(() => {})));
    await stage.pass(100);
    const outage = cutOff(600_000);
    waits.push(
      lock.holder(),
      lock.contenders(),
      pool.holders(),
      new Lock(client, '/t').tryAcquire(),
    );
    await stage.pass(300_000);
    waits.push(...others.map((it) => it.run(() => {})));
    await Promise.all([outage, ...waits]);
    assert.deepEqual(order, numbers);
  },
);

stageTest('`lead` begins a new term after each outage, until the client closes', async (stage) => {
  const cutOff = outages(stage);
  const client = stage.client({ reopenSession: true });
  const tokens: number[] = [];
  const outagesMs = [27_000, 40_000, 600_000];
  await new Election(client, '/e').lead(async ({ signal, token }) => {
    assert(token > (tokens.at(-1) ?? 0));
    const ms = outagesMs[tokens.push(token) - 1];
    await Promise.all([once(signal, 'abort'), ms === undefined ? client.close() : void cutOff(ms)]);
    throw FAILURE;
  });
  assert.equal(tokens.length, 4);
});

stageTest('`lead` names `reopenSession` when its only session expires', async (stage) => {
  const cutOff = outages(stage);
  const leading = new Election(stage.client(), '/e').lead(() => cutOff(60_000));
  await assert.rejects(leading, { name: 'SESSIONEXPIRED', message: /reopenSession: true/ });
});

stageTest('`lead` rests between short terms, and ends with an error of the work', async (stage) => {
  const election = new Election(stage.client(), '/e');
  const startsMs: number[] = [];
  const leading = election.lead(() => {
    if (startsMs.push(stage.nowMs) === 3) throw FAILURE;
  });
  await assert.rejects(leading, isFailure);
  assert(startsMs[2]! - startsMs[0]! >= 2000);
  assert.equal(await election.leader(), null);
});

stageTest('the terms of a client do not overlap, and an abort awaits the last', async (stage) => {
  const client = stage.client();
  const stop = new AbortController();
  const steps: string[] = [];
  const lead = (): Promise<void> =>
    new Election(client, '/e').lead(async ({ sequencer }) => {
      if (steps.push('begins') > 1) stop.abort(FAILURE);
      else await client.delete(sequencer);
      await stage.pass(5000);
      steps.push('ends');
    }, stop);
  await Promise.all([lead(), lead()].map((it) => assert.rejects(it, isFailure)));
  assert.deepEqual(steps, ['begins', 'ends', 'begins', 'ends']);
});

stageTest('MultiLocks with other orders and chroots do not deadlock', async (stage) => {
  const client = stage.client();
  await client.create('/app');
  const locks = [
    new MultiLock(client, ['/app/a/b', '/app/a-b', '/app/B', '/app']),
    new MultiLock(stage.client({}, '/app'), ['/', '/B', '/a-b', '/a/b']),
    new MultiLock(stage.client({}, '/app'), ['/a/b', '/B']),
  ];
  let holderCount = 0;
  const work = async (): Promise<void> => {
    assert.equal(++holderCount, 1);
    await stage.pass(10);
    holderCount--;
  };
  await Promise.all(Array.from({ length: 30 }, (_, at) => locks[at % 3]!.run(work)));
});

stageTest('a MultiLock takes a path once, and gives tokens in the given order', async (stage) => {
  const client = stage.client();
  const lock = new ReadWriteLock(client, '/b');
  await new MultiLock(client, [lock.read, '/a', lock.write, '/a']).run(
    async ({ tokens, fences }) => {
      const [a, [b]] = [await new Lock(client, '/a').holder(), await lock.contenders()];
      assert.equal(b?.isReader, false);
      assert.deepEqual(
        tokens,
        [b, a, b, a].map((it) => it?.fencingToken),
      );
      await client.multi(fences);
    },
  );
});

stageTest('a MultiLock gives all locks or none, also if it loses one', async (stage) => {
  const client = stage.client();
  const [a, b] = [new Lock(client, '/a'), new Lock(client, '/b')];
  const both = new MultiLock(client, [a, b]);
  const blocker = await b.acquire();
  assert.deepEqual([await both.tryAcquire(), await a.holder()], [null, null]);
  const stop = new AbortController();
  void stage.pass(100).then(() => stop.abort(FAILURE));
  await assert.rejects(both.acquire(stop), isFailure);
  assert.equal(await a.holder(), null);

  const running = both.run(async ({ signal, fences, sequencers }) => {
    await client.multi(fences);
    await client.delete(sequencers[0]!);
    await stage.pass(100);
    assert(signal.aborted);
    assert.equal((await b.holder())?.path, sequencers[1]);
    throw FAILURE;
  });
  await stage.pass(100);
  await client.delete((await a.holder())!.path);
  await blocker.release();
  await assert.rejects(running, isFailure);
  assert.equal(await b.holder(), null);
});

stageTest('a MultiLock sorts a semaphore by its path, after a lock of that path', async (stage) => {
  const client = stage.client();
  const locks = ['/db-x', new Semaphore(client, '/db', 1), '/db'];
  const { tokens } = await new MultiLock(client, locks).acquire();
  assert(tokens[0]! > tokens[1]! && tokens[1]! > tokens[2]!, `${tokens}`);
});

stageTest('a signal that is first read after the loss has its reason', async (stage) => {
  const client = stage.client();
  const held = await new Lock(client, '/a').acquire();
  await client.delete(held.sequencer);
  await held.release();
  assert(held.signal instanceof AbortSignal);
  assert.equal(held.signal.reason.reason, 'deleted');
});
