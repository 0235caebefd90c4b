import { ErrorCode, isZkError } from '../../../../client/index.ts';
import { fenceOf } from '../../../../client/recipes/index.ts';
import { isTransient } from '../../../../client/recipes/requests.ts';
import { Violation } from '../../checkers/violation.ts';
import type { World } from '../../ensemble/world.ts';
import { Holds } from '../checkers/holds.ts';
import { isExpected, type Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { type Hold, isLost } from './lock-forms.ts';
import { nodeOf, type Workload } from './workload.ts';

/** A recipe that gives a `Held`. */
export type LockKind = {
  /** Takes the lock, calls one of `as` while it holds it, and releases it. */
  readonly use: (
    program: Program,
    path: string,
    as: { exclusive: Hold; shared: Hold },
  ) => Promise<void>;
  /** Maximum number of holders that are not exclusive. */
  readonly limit?: number;
  readonly lockDelayMs?: number;
};

type Grant = Parameters<Hold>[0] & { readonly isExclusive: boolean };

/** More callers than a client lets wait with a znode. */
const CROWD_COUNT = 12;

/** Factor for clocks that run too fast. */
const CLOCK_TOLERANCE = 0.98;

/**
 * Programs take a lock, work, write with its fence, and release it. Checks beside {@link Holds}:
 *
 * - TokensGrow: a token is greater than those of all earlier holders that its holder excludes.
 * - Fencing: a fenced write is committed only while the znode of its holder exists.
 * - LockDelay: after a holder has vanished, the lock stays free for the delay.
 * - Stability: without faults, no lock is lost.
 */
export class LockWorkload implements Workload {
  readonly #world: World;
  readonly #tree: ProgramTree;
  readonly #path: string;
  readonly #kind: LockKind;
  readonly #holds: Holds;
  readonly #lastTokens = { exclusive: -1, any: -1 };
  /** The fenced writes that may be committed: the sequencer, by the path that is created. */
  readonly #fenced = new Map<string, string>();
  /** Znodes of holders that have not released their lock in time. */
  readonly #unreleased = new Set<string>();
  /** Programs that have kept the lock for longer than a session timeout after the faults. */
  readonly #proven = new Set<Program>();
  #vanishedAtMs = Number.NEGATIVE_INFINITY;
  #lastHolder: Program | null = null;
  /** The tree's count at the last two grants. A holder announces its delay before its grant. */
  #lastGrantCounts = [0, 0];
  #writeCount = 0;

  constructor(world: World, tree: ProgramTree, path: string, kind: LockKind) {
    this.#path = path;
    this.#world = world;
    this.#tree = tree;
    this.#kind = kind;
    this.#holds = new Holds(tree, kind.limit);
  }

  async step(program: Program): Promise<void> {
    if (program.isCalm || !program.random.chance(10)) return await this.#call(program, 'alone');
    program.note('crowd of callers');
    const calls = Array.from({ length: CROWD_COUNT }, () => this.#call(program, 'in a crowd'));
    const errors = (await Promise.allSettled(calls)).flatMap((it) =>
      it.status === 'rejected' ? [it.reason] : [],
    );
    if (errors.length > 0) throw errors.find((it) => !isExpected(it)) ?? errors[0];
  }

  async #call(program: Program, how: 'alone' | 'in a crowd'): Promise<void> {
    let last: string | null = null;
    const hold = async (grant: Grant): Promise<void> => {
      const { signal, sequencer } = grant;
      last = sequencer;
      this.#onGranted(program, grant);
      const mustKeep = program.isUndisturbed;
      if (mustKeep && !this.#proven.has(program)) {
        this.#proven.add(program);
        await program.process.sleep(1.5 * program.client.sessionTimeoutMs);
      } else if (how === 'alone') await program.work();
      if (isLost(signal)) program.note('lock lost', String(signal.reason));
      if (isLost(signal) && mustKeep) throw new Violation('Stability', String(signal.reason));
      await this.#write(program, sequencer);
      if (!isLost(signal)) this.#unreleased.delete(sequencer);
      program.process.tell(`releases ${sequencer}`);
    };
    await this.#kind.use(program, this.#path, {
      exclusive: (holding) => hold({ ...holding, isExclusive: true }),
      shared: (holding) => hold({ ...holding, isExclusive: false }),
    });
    if (last !== null && program.random.chance(30)) {
      await program.work();
      await this.#write(program, last);
    }
  }

  check(): void {
    this.#holds.check();
    for (const [path, sequencer] of this.#fenced) {
      if (nodeOf(this.#tree, path) === null) continue;
      this.#fenced.delete(path);
      if (nodeOf(this.#tree, sequencer) !== null) continue;
      throw new Violation('Fencing', `${path} is committed after ${sequencer} was deleted`);
    }
    for (const path of this.#unreleased) {
      if (nodeOf(this.#tree, path) !== null) continue;
      this.#unreleased.delete(path);
      this.#vanishedAtMs = this.#world.nowMs;
      this.#world.count('holder vanished');
    }
  }

  targets(): readonly Program[] {
    return this.#holds.holders;
  }

  #onGranted(program: Program, { sequencer: path, token, signal, isExclusive }: Grant): void {
    program.note('lock acquired', `${path} with token ${token}`);
    if (this.#lastHolder !== null && this.#lastHolder !== program) this.#world.count('hand-over');
    this.#lastHolder = program;
    this.#holds.add({ program, signal, path, isExclusive });
    if (this.#holds.holders.length > 1) this.#world.count('lock shared');

    // Such a holder can enter after its successor, which is what tokens are for.
    if (this.#tree.operatorDeleted(path)) return;
    const last = this.#lastTokens;
    const least = isExclusive ? last.any : last.exclusive;
    if (!(token > least)) throw new Violation('TokensGrow', `token ${token} follows ${least}`);
    last.any = Math.max(last.any, token);
    if (isExclusive) last.exclusive = token;

    const { lockDelayMs = 0 } = this.#kind;
    const freeMs = this.#world.nowMs - this.#vanishedAtMs;
    const isLifted = this.#tree.operatorDeletedAny(
      `${this.#path}/delay-`,
      this.#lastGrantCounts[0]!,
    );
    this.#lastGrantCounts = [this.#lastGrantCounts[1]!, this.#tree.count];
    if (freeMs < lockDelayMs * CLOCK_TOLERANCE && !isLifted) {
      throw new Violation('LockDelay', `the lock was free for ${freeMs} of ${lockDelayMs} ms`);
    }
    if (lockDelayMs > 0 && freeMs < Number.POSITIVE_INFINITY) this.#world.count('lock-delay kept');
    this.#vanishedAtMs = Number.NEGATIVE_INFINITY;
    this.#unreleased.add(path);
  }

  /** Writes without a look at the signal, so that only the fence protects the write. */
  async #write(program: Program, sequencer: string): Promise<void> {
    const path = `/fenced-${++this.#writeCount}-${sequencer.split('/').at(-1)}`;
    this.#fenced.set(path, sequencer);
    try {
      await program.client.multi([fenceOf(sequencer), { kind: 'create', path }]);
      program.note('fenced write committed');
    } catch (error) {
      if (isZkError(error, ErrorCode.NONODE)) program.note('fenced write rejected');
      else if (!isTransient(error) && !isExpected(error)) throw error;
    }
  }
}
