import { UNCONFIRMED_FAULT_MS } from '../../../vip/kernel/kernel-health.ts';
import { decodeHeartbeat } from '../../../vip/lease/heartbeat-node.ts';
import { decodeRecord } from '../../../vip/lease/lease-record.ts';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import { SimClock } from '../clock.ts';
import { RunFailure } from '../runner.ts';
import { Narrative } from '../storage/narrative.ts';
import { latencyOf, progressLimitMs } from './progress.ts';
import type { Sabotage } from './sabotage.ts';
import { SimEnsemble } from './sim-ensemble.ts';
import { HEARTBEATS, SimMachine } from './sim-machine.ts';
import { SimPeers } from './sim-peers.ts';
import { VipFaults } from './vip-faults.ts';
import { drawManyProfile, drawNamedProfile, drawProfile, type VipProfile } from './vip-profile.ts';

/** Time after the last fault for which somebody must answer without interruption, in ms. */
const STABLE_MS = 10_000;

/** Longest time between two looks at the machines. */
const STEP_MS = 200;

const MAX_PREEMPT_DELAY_MS = 2000;

export type FailoverRunOptions = {
  readonly seed: number;
  /** Whether the instances have no address, see `drawNamedProfile`. */
  readonly isNamed?: boolean;
  /** Whether there are many instances, see `drawManyProfile`. */
  readonly isMany?: boolean;
  readonly sabotage?: Sabotage;
  readonly profile?: Partial<VipProfile>;
};

/**
 * Simulates machines that share addresses through leases, determined by one seed. Agents,
 * ensemble and kernels fail at random; at no time may two machines answer. When the faults are
 * over, and one machine is healthy, a machine must answer within `progressLimitMs`, and go on to.
 */
export class VipRun {
  readonly #options: FailoverRunOptions;
  readonly #profile: VipProfile;
  readonly #clock: SimClock = new SimClock();
  readonly #narrative: Narrative = new Narrative(() => this.#clock.monotonicMs());
  readonly #machines: readonly SimMachine[];
  readonly #ensemble: SimEnsemble;
  readonly #faults: VipFaults;
  readonly #counts = new Map<string, number>();

  constructor(options: FailoverRunOptions) {
    const clock = this.#clock;
    const random = new Random(options.seed);
    this.#options = options;
    const drawn = options.isNamed
      ? drawNamedProfile(random, [51, 52, 53].slice(0, random.between(1, 3)))
      : (options.isMany ? drawManyProfile : drawProfile)(random);
    this.#profile = { ...drawn, ...options.profile };
    const ensemble = new SimEnsemble(clock, random.fork());
    this.#ensemble = ensemble;
    const peers = new SimPeers(clock, random.fork());
    const tell = (what: string): void => this.#narrative.add(what);
    const { leaseMs } = this.#profile;
    this.#machines = this.#profile.machines.map((settings) => {
      // The guard allows for clocks that differ by 1 %.
      const rate = 1 + random.between(-5, 5) / 1000;
      return new SimMachine({ ...settings, leaseMs }, rate, {
        clock,
        random: random.fork(),
        ensemble,
        sendTo: (_from, to, deliver) =>
          peers.send(() => {
            const machine = this.#machines.find(({ name }) => name === to);
            if (machine !== undefined) deliver(machine);
          }),
        sabotage: options.sabotage ?? null,
        tell,
        onOpen: (machine, addresses) => this.#onOpen(machine, addresses),
        onState: (machine, { state, why }) => {
          this.#count(`${state}: ${why.replace(/ [a-f]\b/, ' x')}`);
          if (state === 'master' && why.endsWith('has ended')) this.#onTakeOver(machine, why);
          // One that was still stopping when the faults ended starts again.
          if (state === 'stopped' && this.#faults.isOver) clock.setTimer(0, () => machine.start());
        },
      });
    });
    this.#machines.forEach((machine, index) => {
      machine.latencyMs = this.#profile.latenciesMs[index] ?? machine.latencyMs;
      machine.lacksRouterId = machine.settings.routerId !== undefined && random.chance(70);
    });
    const world = { clock, random: random.fork(), ensemble, peers, machines: this.#machines };
    this.#faults = new VipFaults(world, this.#profile, tell);
  }

  /**
   * Returns the number of occurrences of each event.
   *
   * @throws RunFailure
   */
  run(): ReadonlyMap<string, number> {
    try {
      for (const machine of this.#machines) machine.start();
      this.#faults.begin();
      this.#pass(this.#profile.faultyMs, () => false);
      this.#faults.heal();
      this.#narrative.add('the faults are over');
      const routerIds = new Set(this.#machines.map(({ settings }) => settings.routerId));
      // One pair must hold the common node before the others get their own.
      const { leaseMs, slowness } = this.#profile;
      if (routerIds.size > 1) {
        const limitMs = progressLimitMs(leaseMs, latencyOf(slowness));
        this.#pass(limitMs, () => false);
        if (this.#faults.admitLateHolder()) {
          this.#count('password corrected after a late write');
          this.#pass(limitMs, () => false);
        }
      }
      this.#outlastUnwatchedRecords();
      for (const routerId of routerIds) this.#converge(routerId);
      return this.#counts;
    } catch (error) {
      const { seed, isNamed, isMany } = this.#options;
      const filter = isNamed ? 'named-lease' : isMany ? 'many-instances' : 'vip';
      const details = { settings: this.#profile, narrative: this.#narrative.lines };
      throw new RunFailure({ seed, filter, ...details }, error);
    }
  }

  #onTakeOver(machine: SimMachine, why: string): void {
    const data = this.#ensemble.dataOf(HEARTBEATS + why.split(' ')[3]);
    if (data === null) return;
    if (machine.isEarlier) this.#count('takeover by 0.5.0 from a machine with a heartbeat');
    else if (decodeHeartbeat(data).isRevoked) this.#count('takeover after a revocation');
  }

  /** An agent of 0.5.0 that the holder had not noticed waits for the lease time in the record. */
  #outlastUnwatchedRecords(): void {
    if (!this.#machines.some(({ isEarlier }) => isEarlier)) return;
    const records = this.#machines[0]!.instances.flatMap(({ paths }) =>
      decodeRecord(this.#ensemble.dataOf(paths[0]!) ?? new Uint8Array(), 0),
    );
    const longMs = Math.max(0, ...records.map((it) => (it.heartbeat ? it.leaseMs : 0)));
    this.#pass(1.05 * longMs, () => false);
  }

  #onOpen(machine: SimMachine, addresses: readonly string[]): void {
    this.#count('refresh');
    const silentMs = this.#clock.monotonicMs() - machine.lastWrittenMs;
    if (silentMs > this.#profile.leaseMs) this.#count('refresh by grants');
    const open = this.#machines.filter((each) => each !== machine && each.kernel.isOpen);
    if (open.length > 0) this.#count('refresh beside another pair');
    if (machine.lacksRouterId) this.#count('refresh without a router id');
    if (open.some((it) => it.isEarlier !== machine.isEarlier))
      this.#count('refresh beside another release');
    for (const other of open.filter((it) => it.settings.routerId === machine.settings.routerId)) {
      const address = addresses.find((it) => other.kernel.passes(it));
      if (address === undefined) continue;
      throw new Violation(
        'OneHolder',
        `${machine.name} answers for ${address}, and so does ${other.name}`,
      );
    }
  }

  /** Checks progress: no gap is longer than the stated time, and the gaps come to an end. */
  #converge(routerId: number | undefined): void {
    const machines = this.#machines.filter(({ settings }) => settings.routerId === routerId);
    const addresses = machines[0]!.instances.flatMap(({ paths }) => paths);
    /** Returns the holder of each address; undefined if one has none. */
    const holderNow = (): string | undefined => {
      const holders = addresses.map((address) => machines.find((it) => it.kernel.serves(address)));
      return holders.includes(undefined) ? undefined : holders.map((it) => it?.name).join();
    };
    const { leaseMs, slowness } = this.#profile;
    const limitMs = progressLimitMs(leaseMs, latencyOf(slowness));
    // The last faults: an agent is still frozen, or the disk is still in a long flush.
    let isFlushed = false;
    this.#ensemble.sync(() => {
      isFlushed = true;
    });
    const isFrozen = (): boolean => this.#machines.some(({ process }) => process?.isFrozen);
    this.#pass(Number.POSITIVE_INFINITY, () => isFlushed && !isFrozen());
    // A healthy machine may still be in FAULT for what its kernel has refused before.
    const { defects } = this.#profile;
    const isRecovering = (it: SimMachine, index: number): boolean =>
      (defects[index] ?? null) === null && it.states.includes('fault');
    this.#pass(UNCONFIRMED_FAULT_MS, () => !this.#machines.some(isRecovering));
    // A lease from before may still end, and a higher priority may wait before it asks.
    const settledMs = this.#clock.monotonicMs() + 2 * limitMs + MAX_PREEMPT_DELAY_MS;
    const servedMs = new Map(addresses.map((it) => [it, this.#clock.monotonicMs()]));
    this.#pass(Number.POSITIVE_INFINITY, () => {
      const nowMs = this.#clock.monotonicMs();
      let isAllServed = true;
      for (const [address, lastMs] of servedMs) {
        if (machines.some(({ kernel }) => kernel.serves(address))) {
          if (nowMs - lastMs > limitMs / 4) this.#count('gap above a quarter of the limit');
          servedMs.set(address, nowMs);
        } else if (nowMs - lastMs > limitMs) {
          throw new Violation('Progress', `no machine answers for ${address} for ${limitMs} ms`);
        } else isAllServed = false;
      }
      return isAllServed && nowMs >= settledMs;
    });
    const holder = holderNow();
    if (this.#pass(STABLE_MS, () => holderNow() !== holder)) {
      const sinceMs = this.#clock.monotonicMs() - limitMs - MAX_PREEMPT_DELAY_MS;
      if (!this.#machines.some(({ probationEndMs }) => probationEndMs > sinceMs)) {
        throw new Violation('Stability', `${holder} stops answering without a fault`);
      }
      // A machine preempts after its probation, which grows each time.
      this.#converge(routerId);
      return;
    }
    if (slowness.flushMs > 0) this.#count('stable on a slow disk');
  }

  /** Advances virtual time until `is` returns true. Returns false if it does not within `ms`. */
  #pass(ms: number, is: () => boolean): boolean {
    const endMs = this.#clock.monotonicMs() + ms;
    for (;;) {
      if (is()) return true;
      const nowMs = this.#clock.monotonicMs();
      if (nowMs >= endMs) return false;
      const nextMs = Math.min(endMs, nowMs + STEP_MS, this.#clock.nextTimerMs ?? endMs);
      this.#clock.pass(Math.max(0, nextMs - nowMs));
      this.#clock.fireTimers();
    }
  }

  #count(what: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
  }
}
