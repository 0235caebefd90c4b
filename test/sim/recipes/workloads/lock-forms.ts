/**
 * The ways in which a program takes a lock. They check:
 *
 * - LossReported: `run` does not succeed if the lock was lost during its function.
 * - OneTerm: the terms of `lead` do not overlap, and it does not end during one.
 */
import {
  type Election,
  type Held,
  type Holding,
  LockLostError,
  type RunnableLockSide,
} from '../../../../client/recipes/index.ts';
import { Violation } from '../../checkers/violation.ts';
import { isExpected, type Program } from '../program.ts';

/** Number of terms after which a program stops `lead`, also if it has lost them. */
const MAX_TERM_COUNT = 3;

/** The work of a holder, without the release. */
export type Hold = (holding: Omit<Holding, 'fence'>) => Promise<void>;

/** Returns whether a signal was aborted by the recipe, and not by the program. */
export function isLost(signal: AbortSignal): boolean {
  return signal.aborted && !isExpected(signal.reason);
}

/** Uses `run`, `acquire` or `tryAcquire`. */
export async function take(program: Program, lock: RunnableLockSide, hold: Hold): Promise<void> {
  if (program.random.chance(40)) return await run(program, lock, hold);
  const onlyTries = !program.isCalm && program.random.chance(30);
  const held = await lock[onlyTries ? 'tryAcquire' : 'acquire'](program.waiting());
  if (held === null) program.note('lock was not free');
  else await holdAndRelease(program, held, hold);
}

export async function run<H extends { readonly signal: AbortSignal }>(
  program: Program,
  lock: { run(work: (it: H) => Promise<boolean>, wait: { signal: AbortSignal }): Promise<boolean> },
  hold: (holding: H) => Promise<void>,
): Promise<void> {
  const work = (holding: H): Promise<boolean> => hold(holding).then(() => isLost(holding.signal));
  try {
    if (await lock.run(work, program.waiting()))
      throw new Violation('LossReported', `${program.name} has lost its lock, and run succeeds`);
  } catch (error) {
    if (!(error instanceof LockLostError)) throw error;
    program.note('run reported a loss');
  }
}

/** Uses `campaign`, or `lead` for two terms. */
export async function elect(program: Program, election: Election, hold: Hold): Promise<void> {
  if (program.random.chance(50))
    return await holdAndRelease(program, await election.campaign(program.waiting()), hold);
  const enough = new Error('the program has led long enough');
  // `lead` drops the errors of a lost term, and so would drop a violation.
  const errors: unknown[] = [];
  const giveUp = new AbortController();
  let termCount = 0;
  let isLeading = false;
  const work = async (holding: Holding): Promise<void> => {
    if (isLeading) errors.push(new Violation('OneTerm', `two terms of ${program.name} overlap`));
    if (++termCount > 1) program.note('elected again');
    isLeading = true;
    await hold(holding).catch((error) => errors.push(error));
    isLeading = false;
    // An ensemble that is too slow to keep locks can lose every term.
    if (termCount === MAX_TERM_COUNT) giveUp.abort(enough);
    if (termCount > 1 || program.isCalm) throw enough;
  };
  await election
    .lead(work, { signal: AbortSignal.any([program.waiting().signal, giveUp.signal]) })
    .catch((error) => error === enough || error.cause === enough || errors.push(error));
  if (isLeading) throw new Violation('OneTerm', `lead ends during a term of ${program.name}`);
  if (errors.length > 0) throw errors[0];
}

async function holdAndRelease(program: Program, held: Held, hold: Hold): Promise<void> {
  await hold({ signal: held.signal, token: held.fencingToken, sequencer: held.sequencer });
  await held.release(program.waiting());
}
