import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';

/** The main thread has index 0, and the socket threads follow. */
export const THREAD_COUNT = 3;

/** Likelihood that a thread is preempted before a step, relative to other steps. */
export const Weight = { READ: 1, WRITE: 2, ATOMIC: 16, EVENT: 16 } as const;

/** Fields that all threads have in common. */
const IS_OVER = 0;
const NOW_US = 1;
const STEPS = 2;
const ACTIVE_CLIENTS = 3;
const RECORDS_IN_RINGS = 4;
/** First of the fields of which each thread has one. */
const BATON = 5;
const PRIORITY = BATON + THREAD_COUNT;
const IDLE_UNTIL_US = PRIORITY + THREAD_COUNT;
const MESSAGES = IDLE_UNTIL_US + THREAD_COUNT;
const WAITING_CLIENTS = MESSAGES + THREAD_COUNT;
const FIELDS = WAITING_CLIENTS + THREAD_COUNT;

const NEVER_US = 0x7fff_ffff;
/** Runs need less than a tenth of this number of steps. */
const MAX_STEPS = 3_000_000;
/** Mean weights of the steps between two preemptions. Short ones tear reads and records. */
const QUANTA = [12, 60, 400, 3000];
/** In each run, one of so many sites is a focus, at which the thread is often suspended. */
const SITES_PER_FOCUS = 4;
const FOCUS_PERCENT = 25;
/** Longest time that passes while a thread is suspended. */
const MAX_PAUSE_US = 1000;

/** The originals, which `shared-memory.ts` replaces. */
const { load, notify, store, wait } = Atomics;
const PlainInt32Array = Int32Array;

/** Thrown by each step after the run is over, to end the code of the server. */
export class RunIsOver extends Error {}

/**
 * Decides which thread runs. Each thread has a Scheduler over the same memory, and all but one of
 * them wait, so a seed determines the order of all steps.
 *
 * The runnable thread with the highest priority runs. At random steps, it gets a new priority, as
 * in PCT (Burckhardt et al., 2010). A thread can thus stay in the middle of an operation while the
 * others handle many events, which a uniform choice at each step would hardly ever produce.
 * Steps on the rings are far more frequent than others, so each run also has a few sites, such as
 * the loads of one field, at which threads are preempted much more often.
 *
 * Time is virtual. A step takes 1 µs, and when all threads are idle, the next timer is due.
 */
export class Scheduler {
  readonly index: number;
  /** The violation with which this thread has ended the run. */
  violation: Violation | null = null;
  /** Number of times that this thread has let another one run. */
  switchCount = 0;
  /** Whether steps are ignored, because a checker reads the memory. */
  ignoresSteps = false;
  readonly #fields: Int32Array;
  readonly #random: Random;
  readonly #focusSeed: number;
  #quantum = 0;

  static allocate(clientCount: number): SharedArrayBuffer {
    const fields = new PlainInt32Array(new SharedArrayBuffer(4 * FIELDS));
    fields[BATON] = 1;
    fields[ACTIVE_CLIENTS] = clientCount;
    fields.fill(NEVER_US, IDLE_UNTIL_US + 1, IDLE_UNTIL_US + THREAD_COUNT);
    return fields.buffer;
  }

  constructor(memory: SharedArrayBuffer, index: number, random: Random) {
    this.#fields = new PlainInt32Array(memory);
    this.index = index;
    this.#random = random;
    this.#focusSeed = random.next();
  }

  get isOver(): boolean {
    return this.#fields[IS_OVER] === 1;
  }

  /** Virtual time. It grows with each step, so it also orders the events of different threads. */
  get nowUs(): number {
    return this.#fields[NOW_US]!;
  }

  get stepCount(): number {
    return this.#fields[STEPS]!;
  }

  /** Whether messages were posted to this thread that it has not received. */
  get hasMessages(): boolean {
    return this.#fields[MESSAGES + this.index]! > 0;
  }

  /** Blocks until it is the turn of this thread, or the run is over. */
  awaitTurn(): void {
    // A thread can take its turn between the store and the notify of `#release`. The notify then
    // arrives during a later wait, while another thread runs.
    while (load(this.#fields, BATON + this.index) === 0) wait(this.#fields, BATON + this.index, 0);
    this.#fields[IDLE_UNTIL_US + this.index] = 0;
  }

  /**
   * Called before each step that other threads can notice. They may run meanwhile.
   *
   * @param site identifies the operation and the field; 0 if the step is never a focus
   */
  step(weight: number, site: number = 0): void {
    if (this.ignoresSteps) return;
    const fields = this.#fields;
    if (++fields[STEPS]! > MAX_STEPS) this.end(new Violation('Progress', 'the run does not end'));
    this.#quantum -= weight;
    if (this.isOver) throw new RunIsOver();
    if (site !== 0 && this.#isFocus(site) && this.#random.chance(FOCUS_PERCENT)) this.#suspend();
    else if (this.#quantum < 0) this.#preempt();
    if (this.isOver) throw new RunIsOver();
    fields[NOW_US]! += 1;
  }

  /** Blocks until this thread has a message or its next timer is due, or the run is over. */
  idle(untilUs: number, waitingClientCount: number): void {
    const fields = this.#fields;
    fields[IDLE_UNTIL_US + this.index] = Math.min(untilUs, NEVER_US);
    fields[WAITING_CLIENTS + this.index] = waitingClientCount;
    if (this.#next() < 0) this.#onAllIdle();
    if (this.isOver) return;
    this.#switchTo(this.#next());
    fields[IDLE_UNTIL_US + this.index] = 0;
  }

  /** Called after a message was posted to a thread, which preempts one with a lower priority. */
  onPosted(to: number): void {
    this.#fields[MESSAGES + to]! += 1;
    if (!this.isOver) this.#switchTo(this.#next());
  }

  onReceived(): void {
    this.#fields[MESSAGES + this.index]! -= 1;
  }

  /** Counts records that were added to a ring, or with a negative number, taken from one. */
  countRecords(count: number): void {
    this.#fields[RECORDS_IN_RINGS]! += count;
  }

  onClientDone(): void {
    this.#fields[ACTIVE_CLIENTS]! -= 1;
  }

  /** Ends the run on all threads. Only the first call counts. */
  end(violation: Violation | null): void {
    if (this.isOver) return;
    this.violation = violation;
    this.#fields[IS_OVER] = 1;
    for (let thread = 0; thread < THREAD_COUNT; thread++) this.#release(thread);
  }

  #preempt(): void {
    const random = this.#random;
    this.#quantum = -Math.log(1 - random.fraction()) * random.pick(QUANTA);
    // Half of the priorities are below all earlier ones.
    this.#fields[PRIORITY + this.index] = -this.stepCount + random.below(2) * random.below(2000);
    this.#switchTo(this.#next());
  }

  #isFocus(site: number): boolean {
    return new Random(this.#focusSeed + site).below(SITES_PER_FOCUS) === 0;
  }

  /** Lets time pass, and the other threads do all that they can. */
  #suspend(): void {
    this.#fields[PRIORITY + this.index] = -this.stepCount;
    this.#fields[NOW_US]! += this.#random.below(MAX_PAUSE_US);
    this.#switchTo(this.#next());
  }

  /** Returns the runnable thread with the highest priority; −1 if all are idle. */
  #next(): number {
    const fields = this.#fields;
    let next = -1;
    for (let thread = 0; thread < THREAD_COUNT; thread++) {
      if (fields[IDLE_UNTIL_US + thread]! > this.nowUs && fields[MESSAGES + thread] === 0) continue;
      if (next < 0 || fields[PRIORITY + thread]! > fields[PRIORITY + next]!) next = thread;
    }
    return next;
  }

  /** Checks that no work is left, which a later timer would hide, and advances the time. */
  #onAllIdle(): void {
    const fields = this.#fields;
    const ofThreads = (first: number) => [...fields.subarray(first, first + THREAD_COUNT)];
    const clients = ofThreads(WAITING_CLIENTS).reduce((sum, count) => sum + count);
    const records = fields[RECORDS_IN_RINGS]!;
    const nextUs = Math.min(...ofThreads(IDLE_UNTIL_US));
    if (clients > 0 || records > 0) {
      const what = `${records} records are in rings, and ${clients} clients wait`;
      this.end(new Violation('NoLostWakeUp', `all threads sleep at ${this.nowUs} µs; ${what}`));
    } else if (fields[ACTIVE_CLIENTS] === 0) this.end(null);
    else if (nextUs === NEVER_US) this.end(new Violation('Progress', 'a client is never served'));
    else fields[NOW_US] = nextUs;
  }

  #switchTo(thread: number): void {
    if (thread === this.index) return;
    this.switchCount += 1;
    store(this.#fields, BATON + this.index, 0);
    this.#release(thread);
    this.awaitTurn();
  }

  #release(thread: number): void {
    store(this.#fields, BATON + thread, 1);
    notify(this.#fields, BATON + thread);
  }
}
