import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LinkEvents, Network, PeerEndpoint } from '../../../../../../election/ports.ts';
import {
  LeaderDial,
  type LeaderDialOptions,
} from '../../../../../../server/replica/role/learner/leader-dial.ts';
import { SimClock } from '../../../../../sim/clock.ts';

const LEADER = { host: 'zk1', port: 2888 };

/**
 * A network on which a leader starts to listen at a given time. Records each dial with its time.
 */
class LateLeader implements Network {
  readonly clock: SimClock = new SimClock({ monotonicMs: 0 });
  readonly dials: string[] = [];
  readonly #fromMs: number;

  constructor(fromMs: number) {
    this.#fromMs = fromMs;
  }

  addressesOf(): never {
    assert.fail();
  }

  dial(
    { host }: PeerEndpoint,
    _timeoutMs: number,
    events: LinkEvents,
  ): ReturnType<Network['dial']> {
    const nowMs = this.clock.monotonicMs();
    this.dials.push(`${host} ${nowMs}`);
    this.clock.afterTurn(() => {
      if (nowMs >= this.#fromMs) events.onOpen();
      else events.onClosed('refused');
    });
    const nothing = (): void => {};
    const link = {
      write: nothing,
      pause: nothing,
      resume: nothing,
      end: nothing,
      destroy: nothing,
    };
    return { ...link, unsentBytes: 0 };
  }

  listen(): never {
    throw new Error('nobody listens here');
  }
}

/** Dials until the connection succeeds or fails. Returns the result and its time. */
function dial(network: LateLeader, options: Partial<LeaderDialOptions> = {}): string {
  const { clock } = network;
  let end: string | undefined;
  const settings = { endpoints: [LEADER], limitMs: 10_000, retryDelayMs: 100, ...options };
  const handler = { onBytes: () => {}, onDrain: () => {}, onClosed: () => {} };
  new LeaderDial(
    settings,
    { network, clock },
    {
      accept: () => {
        end = `connected at ${clock.monotonicMs()}`;
        return handler;
      },
      onFailed: (reason) => {
        end = `given up at ${clock.monotonicMs()}: ${reason}`;
      },
    },
  ).start();
  while (end === undefined) {
    while (clock.endTurn());
    if (end !== undefined || clock.nextTimerMs === undefined) break;
    clock.pass(clock.nextTimerMs - clock.monotonicMs());
    clock.fireTimers();
  }
  return end ?? 'nothing happens any more';
}

test('a learner connects within milliseconds when the leader listens shortly after its election', () => {
  assert.equal(dial(new LateLeader(3)), 'connected at 5');
  assert.equal(dial(new LateLeader(30)), 'connected at 30');
});

test('a learner stops connecting after the same time as Apache’s when the leader never listens', () => {
  const network = new LateLeader(Number.POSITIVE_INFINITY);
  assert.match(dial(network), /^given up at 4\d\d: zk1:2888: refused$/);
  assert.deepEqual(network.dials.slice(0, 4), ['zk1 0', 'zk1 5', 'zk1 10', 'zk1 15']);
});

test('a learner tries longer when the leader may be a JVM that has just started', () => {
  assert.match(dial(new LateLeader(1800), { isSlow: true }), /^connected at (?:18|19)\d\d$/);
  const never = new LateLeader(Number.POSITIVE_INFINITY);
  assert.match(dial(never, { isSlow: true }), /^given up at 2\d\d\d: /);
});

test('a learner tries the addresses of a leader without a pause between them', () => {
  const network = new LateLeader(12);
  const endpoints = [LEADER, { host: 'zk1b', port: 2888 }];
  assert.equal(dial(network, { endpoints }), 'connected at 15');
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

test('a learner tries the next address of a leader after half a second when one is unreachable', () => {
  const clock = new SimClock({ monotonicMs: 0 });
  const timeouts: string[] = [];
  let end = '';
  const nothing = (): void => {};
  const link = { write: nothing, pause: nothing, resume: nothing, end: nothing, destroy: nothing };
  const network: Network = {
    dial: ({ host }, timeoutMs, events) => {
      timeouts.push(`${host} ${timeoutMs}`);
      if (host === 'far') clock.setTimer(timeoutMs, () => events.onClosed('no connection'));
      else clock.afterTurn(() => events.onOpen());
      return { ...link, unsentBytes: 0 };
    },
    listen: () => assert.fail(),
    addressesOf: () => assert.fail(),
  };
  new LeaderDial(
    {
      endpoints: [{ host: 'far', port: 2888 }, LEADER],
      limitMs: 20_000,
      retryDelayMs: 100,
    },
    { network, clock },
    {
      accept: () => {
        end = `connected at ${clock.monotonicMs()}`;
        return { onBytes: nothing, onDrain: nothing, onClosed: nothing };
      },
      onFailed: (reason) => assert.fail(reason),
    },
  ).start();
  while (end === '') {
    while (clock.endTurn());
    if (end !== '' || clock.nextTimerMs === undefined) break;
    clock.pass(clock.nextTimerMs - clock.monotonicMs());
    clock.fireTimers();
  }
  assert.equal(end, 'connected at 500');
  assert.deepEqual(timeouts, ['far 500', 'zk1 500']);
});

test('a learner stops connecting at the time limit when the pauses are longer than it', () => {
  const end = dial(new LateLeader(Number.POSITIVE_INFINITY), { limitMs: 200, retryDelayMs: 1000 });
  assert.match(end, /^given up at 205/);
});
