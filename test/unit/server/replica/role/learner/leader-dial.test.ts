import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { LinkEvents, Network, PeerEndpoint } from '../../../../../../election/ports.ts';
import {
  LeaderDial,
  type LeaderDialOptions,
} from '../../../../../../server/replica/role/learner/leader-dial.ts';
import { SimClock } from '../../../../../sim/clock.ts';

const LEADER = { host: 'zk1', port: 2888 };

type Conditions = {
  /** Time from which the leader listens. */
  readonly fromMs?: number;
  /** Returns whether the packets of an attempt that starts at this time are dropped. */
  readonly drops?: (host: string, nowMs: number) => boolean;
  readonly lookUpMs?: number;
};

/** A network with one leader. Records each dial with its time. */
class LateLeader implements Network {
  readonly clock: SimClock = new SimClock({ monotonicMs: 0 });
  readonly dials: string[] = [];
  readonly #conditions: Conditions;

  constructor(conditions: Conditions | number) {
    this.#conditions = typeof conditions === 'number' ? { fromMs: conditions } : conditions;
  }

  addressesOf(host: string): Promise<string[]> {
    return new Promise((resolve) => this.#afterLookUp(() => resolve([host])));
  }

  #afterLookUp(run: () => void): void {
    const { lookUpMs } = this.#conditions;
    if (lookUpMs === undefined) this.clock.afterTurn(run);
    else this.clock.setTimer(lookUpMs, run);
  }

  dial(
    { host }: PeerEndpoint,
    _timeoutMs: number,
    events: LinkEvents,
  ): ReturnType<Network['dial']> {
    const { fromMs = 0, drops } = this.#conditions;
    const nowMs = this.clock.monotonicMs();
    this.dials.push(`${host} ${nowMs}`);
    this.#afterLookUp(() => {
      if (drops?.(host, nowMs) === true) return;
      if (nowMs >= fromMs) events.onOpen();
      else events.onClosed('refused');
    });
    const nothing = (): void => {};
    const link = { write: nothing, pause: nothing, resume: nothing, end: nothing };
    return { ...link, destroy: nothing, unsentBytes: 0 };
  }

  listen(): never {
    throw new Error('nobody listens here');
  }
}

/** Dials until the connection succeeds or fails. Returns the result and its time. */
async function dial(
  network: LateLeader,
  options: Partial<LeaderDialOptions> = {},
): Promise<string> {
  const { clock } = network;
  const ends: string[] = [];
  const limits = { limitMs: 10_000, lookUpLimitMs: 20_000, retryDelayMs: 100 };
  const handler = { onBytes: () => {}, onDrain: () => {}, onClosed: () => {} };
  new LeaderDial(
    { endpoints: [LEADER], ...limits, ...options },
    { network, clock },
    {
      accept: () => {
        ends.push(`connected at ${clock.monotonicMs()}`);
        return handler;
      },
      onFailed: (reason, isSilent) =>
        ends.push(`${isSilent ? 'silent' : 'given up'} at ${clock.monotonicMs()}: ${reason}`),
    },
  ).start();
  // All timers run out, so that one which outlives its attempt is found.
  for (;;) {
    while (clock.endTurn());
    await setImmediate();
    if (clock.nextTimerMs === undefined) return ends.join(', then ');
    clock.pass(clock.nextTimerMs - clock.monotonicMs());
    clock.fireTimers();
  }
}

test('a learner connects within milliseconds when the leader listens shortly after its election', async () => {
  assert.equal(await dial(new LateLeader(3)), 'connected at 5');
  assert.equal(await dial(new LateLeader(30)), 'connected at 30');
});

test('a learner stops connecting after the same time as Apache’s when the leader never listens', async () => {
  const network = new LateLeader(Number.POSITIVE_INFINITY);
  assert.match(await dial(network), /^given up at 4\d\d: zk1:2888: refused$/);
  assert.deepEqual(network.dials.slice(0, 4), ['zk1 0', 'zk1 5', 'zk1 10', 'zk1 15']);
});

test('a learner tries longer when the leader may be a JVM that has just started', async () => {
  assert.match(await dial(new LateLeader(1800), { isSlow: true }), /^connected at (?:18|19)\d\d$/);
  const never = new LateLeader(Number.POSITIVE_INFINITY);
  assert.match(await dial(never, { isSlow: true }), /^given up at 2\d\d\d: /);
});

test('a learner tries the addresses of a leader without a pause between them', async () => {
  const network = new LateLeader(12);
  const endpoints = [LEADER, { host: 'zk1b', port: 2888 }];
  assert.equal(await dial(network, { endpoints }), 'connected at 15');
  assert.deepEqual(network.dials, [
    'zk1 0',
    'zk1b 0',
    'zk1 5',
    'zk1b 5',
    'zk1 10',
    'zk1b 10',
    'zk1 15',
  ]);
});

test('a learner tries the next address of a leader after half a second when one is unreachable', async () => {
  const network = new LateLeader({ drops: (host) => host === 'far' });
  assert.equal(
    await dial(network, { endpoints: [{ host: 'far', port: 2888 }, LEADER] }),
    'connected at 500',
  );
});

test('a learner tries each address of a leader, however short the time limit is', async () => {
  const network = new LateLeader({ drops: (host) => host === 'far' });
  const endpoints = [...Array(4).fill({ host: 'far', port: 2888 }), LEADER];
  assert.equal(await dial(network, { endpoints, limitMs: 1667 }), 'connected at 2000');
});

test('a learner looks the name up again when its leader does not answer, and then gives up', async () => {
  assert.equal(
    await dial(new LateLeader({ drops: (_, nowMs) => nowMs < 1000 }), { isSlow: true }),
    'connected at 2005',
  );
  assert.match(
    await dial(new LateLeader({ drops: () => true }), { limitMs: 1667 }),
    /^silent at 1667: zk1:2888: no connection within 1667 ms$/,
  );
});

test('a slow name server does not count as silence of the leader', async () => {
  assert.equal(
    await dial(new LateLeader({ lookUpMs: 5000 }), { limitMs: 1667 }),
    'connected at 5000',
  );
});

test('a learner stops connecting at the time limit when the pauses are longer than it', async () => {
  const end = await dial(new LateLeader(Number.POSITIVE_INFINITY), {
    limitMs: 200,
    retryDelayMs: 1000,
  });
  assert.match(end, /^given up at 205/);
});
