import type { OkapiClient } from '../../../client/index.ts';
import { int64Key } from '../../../protocol/int64.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { Random } from '../../support/random.ts';
import { drawDepth, drawNames, MAX_DEPTH, rareShapesOf } from '../../support/shapes.ts';
import { Violation } from '../checkers/violation.ts';
import { type Applications, EnsembleRun } from '../ensemble/ensemble-run.ts';
import { CLIENT_PORT } from '../ensemble/sim-process.ts';
import { ClientFaults } from './client-faults.ts';
import { ClientProcess } from './client-process.ts';
import { Program } from './program.ts';
import { drawRecipesProfile, type RecipesProfile } from './recipes-profile.ts';
import type { Workload } from './workloads/workload.ts';
import { WORKLOADS } from './workloads/workloads.ts';

export type RecipesRunOptions = {
  readonly seed: number;
  /** Settings that replace those of the seed. */
  readonly profile?: RecipesProfile;
  /** Injects a mistake into a client before its start. */
  readonly sabotage?: ((client: OkapiClient) => void) | undefined;
  /** Maximum number of lines in the narrative. */
  readonly narrativeLines?: number;
};

/** Interval at which programs that have ended are replaced, in ms. */
const SUPERVISION_MS = 100;
/** Time limit for each expected event after the faults: a constant part, and session timeouts. */
const PATIENCE = { ms: 15_000, timeoutCount: 20 } as const;
/** Number of steps that each program must complete after the faults. */
const CALM_STEP_COUNT = 2;
/** Number of messages and disk operations in a renewal of a lease, one after the other. */
const RENEWAL_STEP_COUNT = 10;
/** Maximum duration of a disk operation without faults, in ms. */
const DISK_MS = 2;

/** Returns a run of an ensemble in which programs use a recipe, determined by one seed. */
export function recipesRun(options: RecipesRunOptions): EnsembleRun {
  const { seed, narrativeLines = 120 } = options;
  const profile = options.profile ?? drawRecipesProfile(seed, new Random(~seed));
  const run = new EnsembleRun({
    seed,
    profile: profile.base,
    narrativeLines,
    sabotage: (peer) => {
      if (profile.answersWithoutLease) answerWithoutLease(peer);
    },
    applications: (it) => new Programs(it, profile, options.sabotage),
  });
  // Such servers confirm sessions that have expired, and the recipes must be safe nevertheless.
  if (profile.answersWithoutLease) run.checkers.owners.onConfirmed = () => {};
  return run;
}

function answerWithoutLease({ member }: QuorumPeer): void {
  if (member === null) return;
  const serve = member.serve.bind(member);
  member.serve = (service, epoch) => {
    service.sessions.renewLease = (session) => {
      session.leaseEndMs = Number.POSITIVE_INFINITY;
    };
    serve(service, epoch);
  };
}

/** Keeps a number of programs running, and checks at the end what is common to all recipes. */
class Programs implements Applications {
  readonly filter: string = 'recipes';
  readonly #run: EnsembleRun;
  readonly #profile: RecipesProfile;
  readonly #sabotage: RecipesRunOptions['sabotage'];
  readonly #random: Random;
  readonly #workload: Workload;
  readonly #faults: ClientFaults;
  /** The present program of each index. */
  readonly #programs: Program[] = [];
  /** All programs so far. */
  readonly #started: Program[] = [];
  #phase: 'faulty' | 'calm' | 'stopped' = 'faulty';

  constructor(run: EnsembleRun, profile: RecipesProfile, sabotage: RecipesRunOptions['sabotage']) {
    this.#run = run;
    this.#profile = profile;
    this.#sabotage = sabotage;
    this.#random = run.world.random.fork();
    const path = drawRecipePath(this.#random);
    for (const shape of rareShapesOf(path, 0)) run.world.count(`recipe at a ${shape}`);
    this.#workload = WORKLOADS[profile.recipe](run, path, profile);
    this.#faults = new ClientFaults({
      run,
      faults: profile.clientFaults,
      faultMs: profile.clientFaultMs,
      processes: () => this.hosts,
      pickVictim: (random) => {
        const targets = random.chance(70) ? this.#workload.targets?.() : undefined;
        // While there is no holder, further faults would only keep it that way.
        return targets?.length === 0 ? null : random.pick(targets ?? this.#programs).process;
      },
    });
  }

  get hosts(): readonly ClientProcess[] {
    return this.#programs.map(({ process }) => process);
  }

  start(): void {
    this.#run.world.tell('world', `runs the recipe ${this.#profile.recipe}`);
    this.#run.checkers.onCommitted(() => this.#workload.check?.());
    this.#supervise();
    this.#faults.start();
  }

  endFaults(): void {
    this.#phase = 'calm';
    this.#faults.end();
    for (const program of this.#programs) program.isCalm = true;
  }

  async finish(): Promise<void> {
    const { world } = this.#run;
    const programs = this.#programs;
    for (const it of programs) it.isUndisturbed = this.#keepsLocks();
    const before = new Map(programs.map((program) => [program, program.stepCount]));
    const isBehind = (it: Program): boolean =>
      it.stepCount < (before.get(it) ?? 0) + CALM_STEP_COUNT;
    await this.#until('Progress', () => named(programs.filter(isBehind), 'complete no steps'));

    this.#phase = 'stopped';
    for (const program of programs) program.stop();
    const survivors = this.#started.filter(({ process }) => !process.isKilled);
    const busy = (): Program[] => survivors.filter(({ isIdle }) => !isIdle);
    await this.#until('WaitsEnd', () => named(busy(), 'wait after an abort or the client’s end'));
    const living = (): Program[] => programs.filter(({ isOver }) => !isOver);
    await this.#until('EqualsTree', () => this.#workload.difference?.(living()) ?? null);

    const fail = (error: unknown): void => world.fail(error);
    for (const program of living()) this.#workload.dispose?.(program).catch(fail);
    await this.#until('NoOrphans', () => this.#orphans(living()));
    for (const { client } of living()) client.close().catch(fail);
    const withTimers = (): Program[] => survivors.filter(({ process }) => process.timerCount > 0);
    await this.#until('NoTimersLeft', () => named(withTimers(), 'have timers after close'), 1000);
  }

  /** A holder's lease is renewed in time if a sync and a write take a tenth of the timeout. */
  #keepsLocks(): boolean {
    const { base, sessionTimeoutMs } = this.#profile;
    const stepMs = this.#run.ensemble.options.latencyMs[1] + DISK_MS;
    return base.epochTxnCount === null && RENEWAL_STEP_COUNT * stepMs <= sessionTimeoutMs / 10;
  }

  /** @param wrong returns what is still wrong; null if nothing is */
  async #until(property: string, wrong: () => string | null, ms?: number): Promise<void> {
    const limitMs = ms ?? PATIENCE.ms + PATIENCE.timeoutCount * this.#profile.sessionTimeoutMs;
    if (await this.#run.world.runUntil(() => wrong() === null, limitMs)) return;
    throw new Violation(property, wrong() ?? '');
  }

  #orphans(programs: readonly Program[]): string | null {
    for (const { name, client } of programs) {
      const session =
        client.session && this.#run.checkers.tree.sessions.get(int64Key(client.session.id));
      const paths = [...(session?.paths ?? [])];
      if (paths.length > 0) return `${name} has released everything, and owns ${paths}`;
    }
    return null;
  }

  #supervise(): void {
    if (this.#phase === 'stopped') return;
    this.#workload.check?.();
    for (let index = 0; index < this.#profile.processCount; index++) {
      if (this.#programs[index]?.isOver !== false) this.#programs[index] = this.#launch(index);
    }
    this.#run.world.in(SUPERVISION_MS, () => this.#supervise());
  }

  #launch(index: number): Program {
    const { world, ensemble } = this.#run;
    const random = this.#random;
    const { sessionTimeoutMs, clockSkewPermille: skew, optionsPercent } = this.#profile;
    const options = {
      name: `10.0.1.${this.#started.length + 1}`,
      clockRate: 1 + random.pick([-skew, 0, skew]) / 1000,
      client: {
        servers: ensemble.members.map(({ name }) => `${name}:${CLIENT_PORT}`).join(),
        sessionTimeoutMs,
        // The sessions are much shorter than usual, and so are these delays.
        reconnectMinMs: 20,
        reconnectMaxMs: 200,
        retryPolicy: random.chance(optionsPercent),
        reopenSession: random.chance(optionsPercent),
        ...(random.chance(optionsPercent / 4) ? { requestTimeoutMs: sessionTimeoutMs / 2 } : {}),
      },
    };
    const program = new Program(index, new ClientProcess(options, world, ensemble.network), world);
    program.client.onState((state) => {
      if (state === 'expired') world.count('client saw its session expire');
    });
    program.isCalm = this.#phase === 'calm';
    this.#started.push(program);
    this.#sabotage?.(program.client);
    program.start(this.#workload);
    return program;
  }
}

function named(programs: readonly Program[], what: string): string | null {
  return programs.length === 0 ? null : `${programs.map(({ name }) => name)} ${what}`;
}

/** Draws a path that the other clients do not use, with room for three names below it. */
function drawRecipePath(random: Random): string {
  const maxDepth = MAX_DEPTH - 4;
  // A run has only one path, and the test has few runs.
  const depth = random.chance(20) ? maxDepth : drawDepth(random, maxDepth);
  return ['/programs', ...drawNames(random, depth)].join('/');
}
