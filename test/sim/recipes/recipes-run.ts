import type { ClientOptions, OkapiClient } from '../../../client/index.ts';
import { int64Key } from '../../../protocol/int64.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { Random } from '../../support/random.ts';
import { rareShapesOf } from '../../support/shapes.ts';
import { Violation } from '../checkers/violation.ts';
import { type Applications, EnsembleRun } from '../ensemble/ensemble-run.ts';
import { CLIENT_PORT } from '../ensemble/sim-process.ts';
import { ClientFaults } from './client-faults.ts';
import { ClientProcess } from './client-process.ts';
import { Operator } from './operator.ts';
import { Program } from './program.ts';
import { ProgramTree } from './program-tree.ts';
import { drawRecipesProfile, type RecipesProfile } from './recipes-profile.ts';
import { checkCreates, drawSites, LOGIN, PRIVATE_ACL, type Site } from './sites.ts';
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
  readonly #tree: ProgramTree;
  readonly #sites: readonly Site[];
  readonly #workloads: readonly Workload[];
  readonly #faults: ClientFaults;
  /** The present program of each index, for one workload after the other. */
  readonly #programs: Program[] = [];
  /** All programs so far. */
  readonly #started: Program[] = [];
  #operator: Operator | null = null;
  #phase: 'faulty' | 'calm' | 'stopped' = 'faulty';

  constructor(run: EnsembleRun, profile: RecipesProfile, sabotage: RecipesRunOptions['sabotage']) {
    this.#run = run;
    this.#profile = profile;
    this.#sabotage = sabotage;
    this.#random = run.world.random.fork();
    this.#tree = new ProgramTree(run.checkers.tree, profile.chroot);
    this.#sites = drawSites(this.#random, profile);
    for (const shape of rareShapesOf(this.#sites[0]!.path, 0))
      run.world.count(`recipe at a ${shape}`);
    if (profile.neighbour !== null) run.world.count('recipe with a neighbour');
    if (profile.chroot !== '') run.world.count('recipe in a chroot');
    if (profile.hasAcl) run.world.count('recipe with an ACL');
    const setting = { world: run.world, tree: this.#tree };
    this.#workloads = this.#sites.map(({ recipe, path }) =>
      WORKLOADS[recipe](setting, path, profile),
    );
    this.#faults = new ClientFaults({
      run,
      faults: profile.clientFaults,
      faultMs: profile.clientFaultMs,
      processes: () => this.hosts,
      pickVictim: (random) => {
        const targets = random.chance(70) ? this.#workloads[0]!.targets?.() : undefined;
        // While there is no holder, further faults would only keep it that way.
        return targets?.length === 0 ? null : random.pick(targets ?? this.#programs).process;
      },
    });
  }

  get hosts(): readonly ClientProcess[] {
    return this.#programs.slice(0, this.#profile.processCount).map(({ process }) => process);
  }

  start(): void {
    const { world, ensemble, checkers } = this.#run;
    for (const { recipe, path } of this.#sites)
      world.tell('world', `runs the recipe ${recipe} at ${path}`);
    checkers.onCommitted(({ txn }) => {
      this.#tree.onCommitted(txn, { isOperator: this.#operator?.hasSent(txn) === true });
      checkCreates(txn, this.#sites, this.#profile);
      this.#check();
    });
    if (this.#profile.hasOperator) {
      const client = { ...this.#clientOptions(), reopenSession: true };
      const options = { name: '10.0.2.1', clockRate: 1, client };
      this.#operator = new Operator(new ClientProcess(options, world, ensemble.network));
      this.#operator.run(world, this.#tree, this.#sites).catch((error) => world.fail(error));
    }
    this.#supervise();
    this.#faults.start();
  }

  endFaults(): void {
    this.#phase = 'calm';
    this.#faults.end();
    this.#operator?.process.kill();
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
    for (const workload of this.#workloads) {
      await this.#until('EqualsTree', () => workload.difference?.(living()) ?? null);
    }

    const fail = (error: unknown): void => world.fail(error);
    for (const program of living()) program.workload.dispose?.(program).catch(fail);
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
    this.#check();
    for (let index = 0; index < this.#profile.processCount; index++) {
      if (this.#programs[index]?.isOver !== false) this.#launch(index);
    }
    this.#run.world.in(SUPERVISION_MS, () => this.#supervise());
  }

  #launch(index: number): void {
    const { world, ensemble } = this.#run;
    const random = this.#random;
    const { sessionTimeoutMs, clockSkewPermille: skew, optionsPercent } = this.#profile;
    const options = {
      name: `10.0.1.${this.#started.length / this.#workloads.length + 1}`,
      clockRate: 1 + random.pick([-skew, 0, skew]) / 1000,
      client: {
        ...this.#clientOptions(),
        retryPolicy: random.chance(optionsPercent),
        reopenSession: random.chance(optionsPercent),
        ...(random.chance(optionsPercent / 4) ? { requestTimeoutMs: sessionTimeoutMs / 2 } : {}),
      },
    };
    const process = new ClientProcess(options, world, ensemble.network);
    process.client.onState((state) => {
      if (state === 'expired') world.count('client saw its session expire');
    });
    this.#sabotage?.(process.client);
    process.client.start();
    const { hasAcl, usesContainers, processCount } = this.#profile;
    for (const [at, workload] of this.#workloads.entries()) {
      const task = {
        index,
        workload,
        options: {
          acl: hasAcl ? PRIVATE_ACL : undefined,
          container: usesContainers ? true : undefined,
        },
      };
      const program = new Program(task, process, world);
      program.isCalm = this.#phase === 'calm';
      this.#programs[at * processCount + index] = program;
      this.#started.push(program);
      program.start();
    }
  }

  #clientOptions(): ClientOptions {
    const { sessionTimeoutMs, chroot, hasAcl } = this.#profile;
    return {
      servers:
        this.#run.ensemble.members.map(({ name }) => `${name}:${CLIENT_PORT}`).join() + chroot,
      sessionTimeoutMs,
      // The sessions are much shorter than usual, and so are these delays.
      reconnectMinMs: 20,
      reconnectMaxMs: 200,
      auth: hasAcl ? [LOGIN] : [],
    };
  }

  #check(): void {
    for (const workload of this.#workloads) workload.check?.();
  }
}

function named(programs: readonly Program[], what: string): string | null {
  return programs.length === 0 ? null : `${programs.map(({ name }) => name)} ${what}`;
}
