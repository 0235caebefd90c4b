import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { LiveHeap } from '../../../../../server/clients/memory/live-heap.ts';
import { MemoryGuard, type TreeMemory } from '../../../../../server/clients/memory/memory-guard.ts';
import type { MemoryLevel } from '../../../../../server/clients/memory/memory-levels.ts';
import { ServerMetrics } from '../../../../../server/metrics/server-metrics.ts';
import { SimClock } from '../../../../sim/clock.ts';

const MIB = 1 << 20;
const LIMIT_MIB = 1024;

/** A guard in a container of 1 GiB with a mark of 100 MiB, and a heap of 256 MiB. */
class Member {
  treeMib = 0;
  /** Memory of a tree that is being loaded. */
  loadingMib = 0;
  heapMib = 20;
  service: object | null = null;
  readonly guard: MemoryGuard;
  readonly #clock = new SimClock();

  constructor() {
    const source = {
      totalBytes: LIMIT_MIB * MIB,
      levels: async () => this.#levels(),
      collectGarbage: () => {},
    };
    const ignore = (): void => {};
    this.guard = new MemoryGuard(
      { lowWaterBytes: 100 * MIB },
      {
        source,
        clock: this.#clock,
        log: { debug: ignore, info: ignore, warn: ignore, error: ignore },
        metrics: new ServerMetrics(),
        tree: () => this.#tree(),
        service: () => this.service,
        releaseCaches: () => 0,
      },
    );
    this.guard.start();
  }

  /** Lets a second pass, in which the guard reads the memory. */
  async tick(): Promise<void> {
    await new Promise(setImmediate);
    this.#clock.pass(1000);
    this.#clock.fireTimers();
    await new Promise(setImmediate);
  }

  #tree(): TreeMemory {
    return {
      reservedBytes: this.treeMib * MIB,
      reclaimableBytes: 0,
      freedBytes: 0,
      compact: () => true,
      memory: { arenaSlabCount: 0, arenaSpareBytes: 0 } as TreeMemory['memory'],
    };
  }

  #levels(): MemoryLevel[] {
    const availableBytes = (LIMIT_MIB - this.treeMib - this.loadingMib) * MIB;
    return [
      new LiveHeap().level(256 * MIB, this.heapMib * MIB),
      { limitedBy: 'cgroup', limitBytes: LIMIT_MIB * MIB, availableBytes, lowWaterBytes: null },
    ];
  }
}

async function serving(): Promise<Member> {
  const member = new Member();
  member.service = {};
  await member.tick();
  return member;
}

/** Ways in which a member without a service gets a tree of 600 MiB. */
const LOADS: Readonly<Record<string, (member: Member) => Promise<void>>> = {
  'a snapshot between two readings': async (member) => {
    member.treeMib = 600;
  },
  'a snapshot that a reading has counted': async (member) => {
    member.loadingMib = 600;
    await member.tick();
    member.loadingMib = 0;
    member.treeMib = 600;
  },
  'a DIFF over several readings': async (member) => {
    for (const mib of [200, 400, 600]) {
      member.treeMib = mib;
      await member.tick();
      equal(member.guard.isLowSoon, false, `at ${mib} MiB`);
    }
  },
};

for (const [name, load] of Object.entries(LOADS)) {
  test(`memory is not reported as low after ${name}`, async () => {
    const member = await serving();
    member.service = null;
    await load(member);
    equal(member.guard.isLowSoon, false, 'before the service');
    member.service = {};
    for (let reading = 0; reading < 3; reading++) {
      equal(member.guard.isLowSoon, false, `after ${reading} readings`);
      await member.tick();
    }
  });
}

test('memory is reported as low after a snapshot that does not fit', async () => {
  const member = new Member();
  member.treeMib = 950;
  await member.tick();
  equal(member.guard.isLow, true);
});

test('the last reading limits the tree of a new service', async () => {
  const member = new Member();
  member.treeMib = 900;
  await member.tick();
  member.service = {};
  equal(member.guard.isLow, false);
  member.treeMib = 930;
  equal(member.guard.isLow, true);
});

test('a tree that grows towards its limit is reported three readings early', async () => {
  const member = await serving();
  while (!member.guard.isLowSoon) {
    member.treeMib += 100;
    await member.tick();
  }
  equal(member.treeMib, 700);
  equal(member.guard.isLow, false);
  await member.tick();
  equal(member.guard.isLowSoon, false, 'the growth has ended');
});

test('the free part of the heap does not limit the tree', async () => {
  const member = await serving();
  member.heapMib = 200;
  member.treeMib = 10;
  await member.tick();
  equal(member.guard.tightest?.limitBytes, 256 * MIB);
  equal(member.guard.isLowSoon, false);
  equal(member.guard.hasSpaceForSecondTree, true);
  member.treeMib = 500;
  equal(member.guard.isLow, false);
});
