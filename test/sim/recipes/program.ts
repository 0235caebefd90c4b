import {
  AbortError,
  type ACL,
  ErrorCode,
  isZkError,
  type OkapiClient,
} from '../../../client/index.ts';
import { isOutcomeUnknown } from '../../../client/recipes/requests.ts';
import type { Random } from '../../support/random.ts';
import type { World } from '../ensemble/world.ts';
import type { ClientProcess } from './client-process.ts';
import type { Workload } from './workloads/workload.ts';

/** Reason of all signals that the simulation aborts. */
const GIVEN_UP = new Error('the program has given up waiting');

/** Maximum time between two steps, in ms. */
const THINK_MS = 200;
/** The same after the faults, where more steps would only cost time. */
const CALM_THINK_MS = 2000;

/** What a program does. The programs of one process have different workloads. */
export type Task = {
  readonly index: number;
  readonly workload: Workload;
  /** Options of its recipe. */
  readonly options: {
    readonly acl: readonly ACL[] | undefined;
    readonly container: boolean | undefined;
  };
};

/** An application that repeats the steps of a workload until it is stopped or its client ends. */
export class Program {
  /** Position among the programs of its workload. One that replaces another has the same. */
  readonly index: number;
  readonly workload: Workload;
  readonly options: Task['options'];
  readonly process: ClientProcess;
  readonly client: OkapiClient;
  readonly random: Random;
  /** Number of steps that have completed without an error. */
  stepCount = 0;
  /** Whether faults have ended. The program then aborts no wait before `stop`. */
  isCalm = false;
  /** Whether the ensemble has recovered, keeps its leader, and is fast enough to keep locks. */
  isUndisturbed = false;
  /** Whether the loop has ended. */
  isIdle = false;
  readonly #world: World;
  #isStopped = false;
  readonly #waits = new Set<AbortController>();

  constructor({ index, workload, options }: Task, process: ClientProcess, world: World) {
    this.index = index;
    this.workload = workload;
    this.options = options;
    this.process = process;
    this.client = process.client;
    this.random = process.random.fork();
    this.#world = world;
  }

  get name(): string {
    return this.process.name;
  }

  get isOver(): boolean {
    return this.process.isKilled || this.client.hasEnded;
  }

  start(): void {
    this.#run(this.workload).catch((error) => this.#world.fail(error));
  }

  /** Aborts the present waits, and starts no further step. */
  stop(): void {
    this.#isStopped = true;
    for (const wait of this.#waits) wait.abort(GIVEN_UP);
  }

  /** Returns the option for a wait. During faults, some signals abort after a random time. */
  waiting(): { readonly signal: AbortSignal } {
    const wait = new AbortController();
    this.#waits.add(wait);
    if (this.#isStopped) wait.abort(GIVEN_UP);
    if (!this.isCalm && this.random.chance(15)) {
      const ms = this.random.below(this.random.pick([10, 100, 1000]));
      void this.process.sleep(ms).then(() => wait.abort(GIVEN_UP));
    }
    return { signal: wait.signal };
  }

  /** Lets time pass: mostly a moment, and sometimes up to two session timeouts. */
  async work(): Promise<void> {
    const isLong = this.random.chance(this.isCalm ? 5 : 25);
    await this.process.sleep(this.random.below(isLong ? 2 * this.client.sessionTimeoutMs : 100));
  }

  /** Counts an event, and adds it to the narrative. */
  note(what: string, detail = ''): void {
    this.#world.count(what);
    this.process.tell(`${what} ${detail}`);
  }

  async #run(workload: Workload): Promise<void> {
    while (!this.#isStopped && !this.client.hasEnded) {
      try {
        await workload.step(this);
        this.stepCount += 1;
      } catch (error) {
        // After the client's end, a recipe reports the failure of its last request.
        const isClosed = this.client.hasEnded && isOutcomeUnknown(error);
        if (!isClosed && !isExpected(error)) throw error;
        this.note(isGivenUp(error) ? 'wait aborted' : 'step failed', String(error));
      }
      this.#waits.clear();
      await this.process.sleep(this.random.below(this.isCalm ? CALM_THINK_MS : THINK_MS));
    }
    if (this.client.hasEnded) await workload.dispose?.(this);
    this.isIdle = true;
  }
}

/** Returns whether a recipe may fail in this way. A lost connection is no such reason. */
export function isExpected(error: unknown): boolean {
  // A server whose disk is full refuses new data with SYSTEMERROR.
  const codes: readonly number[] = [ErrorCode.SESSIONEXPIRED, ErrorCode.SYSTEMERROR];
  return isGivenUp(error) || (isZkError(error) && codes.includes(error.code));
}

function isGivenUp(error: unknown): boolean {
  return error === GIVEN_UP || (error instanceof AbortError && error.cause === GIVEN_UP);
}
