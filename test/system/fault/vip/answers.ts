import assert from 'node:assert/strict';
import type { AddressNetwork, Surroundings } from './address-network.ts';

/** The machine that has answered a question, or nobody, and when. */
type Answer = { readonly machine: string | null; readonly atMs: number };

/** Number of questions after a change in which nobody else may answer. */
const QUESTIONS_AFTER = 30;
/** Number of unanswered questions in a row that are a gap. */
const GAP_QUESTIONS = 5;
const HISTORY_LENGTH = 50;

/**
 * Answers to the question who has an address, which a client asks every 10 ms until the end of the
 * test. Each one is checked: never may two machines answer.
 */
export class Answers {
  /** Answers that are not checked yet. */
  readonly #waiting: Answer[] = [];
  #wake: () => void = () => {};
  /** The last answers with their times, for failures. */
  #history: string[] = [];
  #gapCount = 0;

  constructor(surroundings: Surroundings, network: AddressNetwork, ip: string) {
    void this.#read(surroundings, network, ip);
  }

  /**
   * Reads answers until one comes from the machine `owner`, and some more, which must not come from
   * another one. Returns the time in ms for which nobody answered.
   *
   * @param before machine that may answer until then; null for nobody
   */
  async untilFrom(owner: string, before: string | null): Promise<number> {
    let lastMs = performance.now();
    for (;;) {
      const { machine, atMs } = await this.#next();
      if (machine === owner) {
        await this.stayWith(owner, QUESTIONS_AFTER);
        return Math.max(0, atMs - lastMs);
      }
      assert.ok(machine === null || machine === before, this.#explain(`${machine} answers`));
      if (machine === before) lastMs = atMs;
    }
  }

  /**
   * Reads the answers so far and to the next questions, which may only come from one machine.
   * Returns how many are missing.
   */
  async stayWith(owner: string, questionCount: number): Promise<number> {
    let silentCount = 0;
    for (let left = this.#waiting.length + questionCount; left > 0; left--) {
      const { machine } = await this.#next();
      if (machine === null) silentCount++;
      else assert.equal(machine, owner, this.#explain(`${machine} answers beside ${owner}`));
    }
    return silentCount;
  }

  /**
   * Reads the answers to the next questions, which must come from one machine without a gap. A
   * single answer can be late, because a busy machine interrupts the client.
   */
  async stayWithoutGap(owner: string, questionCount: number): Promise<void> {
    for (let left = this.#waiting.length + questionCount; left > 0; left--) {
      const gapCount = await this.#gapCountAfterNext(owner);
      assert.ok(gapCount < GAP_QUESTIONS, this.#explain('nobody answers'));
    }
  }

  /** Reads answers, which may only come from one machine, until there is a gap. */
  async untilGap(owner: string): Promise<void> {
    while ((await this.#gapCountAfterNext(owner)) < GAP_QUESTIONS);
  }

  /** Reads an answer, and returns the number of unanswered questions since the last answer. */
  async #gapCountAfterNext(owner: string): Promise<number> {
    const { machine } = await this.#next();
    assert.equal(machine ?? owner, owner, this.#explain(`${machine} answers beside ${owner}`));
    this.#gapCount = machine === null ? this.#gapCount + 1 : 0;
    return this.#gapCount;
  }

  async #read(surroundings: Surroundings, network: AddressNetwork, ip: string): Promise<void> {
    for await (const answer of network.ask(surroundings, ip)) {
      const machine = answer === null ? null : network.machineOf(answer);
      this.#waiting.push({ machine, atMs: performance.now() });
      this.#wake();
    }
  }

  async #next(): Promise<Answer> {
    for (;;) {
      const answer = this.#waiting.shift();
      if (answer !== undefined) {
        const text = `${answer.atMs.toFixed()} ms ${answer.machine ?? '–'}`;
        this.#history = [...this.#history.slice(-HISTORY_LENGTH), text];
        return answer;
      }
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #explain(what: string): string {
    return `${what}: ${this.#history.join(', ')}`;
  }
}
