import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { cpuMs, processMemory } from '../at-size/process-facts.ts';
import type { BenchEnsemble, BenchMember } from '../failover/bench-ensemble.ts';
import type { Figure } from '../failover/comparison.ts';
import { type Crowd, inParallel } from './crowd.ts';
import type { LoadClient } from './load-client.ts';
import { create, multi, NO_DATA, type Request, read, setData, sync } from './requests.ts';

export type StageOptions = {
  readonly ensemble: BenchEnsemble;
  readonly crowd: Crowd;
  /** Factor of the sizes of a shape. */
  readonly scale: number;
  /** Ends the run. A shape has failed if anything aborts it earlier. */
  readonly abort: AbortController;
};

/** What the measured part of a shape has cost. */
export type Cost = {
  /** NaN if it did not finish. */
  durationMs: number;
  /** Peak anonymous memory minus that before, of the member for which it is largest. */
  addedBytes: number;
  /** Of all members together. */
  cpuMs: number;
  longestBystanderWaitMs: number;
};

const SAMPLE_INTERVAL_MS = 20;
/** Between a bystander's reply and its next request. */
const BYSTANDER_PAUSE_MS = 50;
const BYSTANDER_PATH = '/bystanders';
const STEPS_PER_MULTI = 500;

/** What a shape works with. It watches the members and the bystanders during the measured part. */
export class Stage {
  readonly ensemble: BenchEnsemble;
  readonly crowd: Crowd;
  readonly signal: AbortSignal;
  readonly cost: Cost = {
    durationMs: Number.NaN,
    addedBytes: 0,
    cpuMs: 0,
    longestBystanderWaitMs: 0,
  };
  /** Further figures of the shape. */
  readonly figures: Figure[] = [];
  readonly bystanders: LoadClient[] = [];
  readonly #options: StageOptions;
  readonly #killedPids = new Set<number>();
  readonly #refused = new Set<LoadClient>();

  constructor(options: StageOptions) {
    this.#options = options;
    this.ensemble = options.ensemble;
    this.crowd = options.crowd;
    this.signal = options.abort.signal;
    this.#repeat(() => this.#checkProcesses());
  }

  /** Returns a size of the shape at the scale of this run; at least one for each member. */
  scaled(fullSize: number): number {
    return Math.max(Math.round(fullSize * this.#options.scale), this.ensemble.all.length);
  }

  /** Counts the bystanders that expired, got an error, or were disconnected unexpectedly. */
  failedBystanderCount({ mayDisconnect }: { readonly mayDisconnect: boolean }): number {
    return this.bystanders.filter(
      (it) => it.isExpired || this.#refused.has(it) || (it.disconnectCount > 0 && !mayDisconnect),
    ).length;
  }

  /**
   * Runs the measured part, while on each member one bystander reads a small znode and another one
   * writes it. They continue until the run ends.
   *
   * @param members the indexes of the members that get bystanders; by default all
   */
  async measure(
    work: () => Promise<unknown>,
    members: readonly number[] = [...this.ensemble.all.keys()],
  ): Promise<void> {
    await this.#startBystanders(members);
    const endSamples = this.#sampleMembers();
    const startMs = performance.now();
    await work();
    this.cost.durationMs = performance.now() - startMs;
    endSamples();
  }

  /** Kills a member on purpose. */
  async kill({ server }: BenchMember): Promise<void> {
    this.#killedPids.add(server.pid);
    await server.kill('SIGKILL');
  }

  /** Waits for a condition that is cheap to check. Rejects when the run ends. */
  async until(isSo: () => boolean): Promise<void> {
    while (!isSo()) await this.pause(SAMPLE_INTERVAL_MS);
  }

  async pause(ms: number): Promise<void> {
    await delay(ms);
    this.signal.throwIfAborted();
  }

  /** Creates `parent` and then `count` znodes, and resolves when all members have them. */
  async fill(parent: string, count: number, createOf: (index: number) => Request): Promise<void> {
    const clients = await this.crowd.openOnEach();
    const client = clients[0]!;
    await client.call(create(parent));
    const isSmall = count > 0 && createOf(0).body.length < 1000;
    const batch = isSmall ? STEPS_PER_MULTI : 1;
    await inParallel({ count: Math.ceil(count / batch), width: 4 }, (index) => {
      const length = Math.min(batch, count - index * batch);
      const steps = Array.from({ length }, (_, step) => createOf(index * batch + step));
      return client.call(isSmall ? multi(steps) : steps[0]!);
    });
    for (const each of clients) {
      await each.call(sync());
      assert.equal(await childCount(each, parent), count, `children of ${parent}`);
      await each.closeSession();
    }
  }

  async #startBystanders(members: readonly number[]): Promise<void> {
    await this.fill(BYSTANDER_PATH, 0, () => assert.fail());
    for (const request of [read('getData', BYSTANDER_PATH), setData(BYSTANDER_PATH, NO_DATA)]) {
      for (const client of await this.crowd.open(members.length, { members })) {
        this.bystanders.push(client);
        this.#standBy(client, request).catch(() => {
          if (!this.signal.aborted) this.#refused.add(client);
        });
      }
    }
  }

  async #standBy(client: LoadClient, request: Request): Promise<never> {
    for (;;) {
      const sentMs = performance.now();
      await client.call(request);
      const waitMs = performance.now() - sentMs;
      this.cost.longestBystanderWaitMs = Math.max(this.cost.longestBystanderWaitMs, waitMs);
      await this.pause(BYSTANDER_PAUSE_MS);
    }
  }

  /** Returns a function that ends the sampling. A restarted member keeps its baseline. */
  #sampleMembers(): () => void {
    const members = this.ensemble.all;
    const baselines = members.map(({ server }) => processMemory(server.pid).anonBytes);
    const usedMs = new Map(members.map(({ server }) => [server.pid, cpuMs(server.pid)]));
    const sample = (): void => {
      for (const [index, { server }] of members.entries()) {
        if (server.hasEnded) continue;
        // It is NaN for a process that is exiting.
        const addedBytes = processMemory(server.pid).anonBytes - baselines[index]!;
        if (addedBytes > this.cost.addedBytes) this.cost.addedBytes = addedBytes;
        const totalMs = cpuMs(server.pid);
        this.cost.cpuMs += totalMs - (usedMs.get(server.pid) ?? 0);
        usedMs.set(server.pid, totalMs);
      }
    };
    const timer = this.#repeat(sample);
    return () => {
      clearInterval(timer);
      sample();
    };
  }

  #checkProcesses(): void {
    for (const { sid, server } of this.ensemble.all) {
      if (!server.hasEnded || this.#killedPids.has(server.pid)) continue;
      this.#options.abort.abort(new Error(`server ${sid} exited with ${server.exitText}`));
    }
  }

  #repeat(action: () => void): NodeJS.Timeout {
    const timer = setInterval(action, SAMPLE_INTERVAL_MS);
    this.signal.addEventListener('abort', () => clearInterval(timer));
    return timer;
  }
}

/** Offset of numChildren in a Stat. */
const CHILD_COUNT_OFFSET = 56;

export async function childCount(client: LoadClient, path: string): Promise<number> {
  return (await client.call(read('exists', path))).body.readInt32BE(CHILD_COUNT_OFFSET);
}
