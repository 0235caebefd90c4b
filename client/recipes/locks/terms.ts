/** The loop of `Election.lead`. */
import { ErrorCode, type OkapiClient, ZkError } from '../../index.ts';
import { isClosed } from '../requests.ts';
import { awaitCleanup, onAbort, Wakeup } from '../waiting.ts';
import { LocalLine } from './local-line.ts';
import { type LockedWork, signalOfWork, toHolding } from './run.ts';
import type { WaitQueue } from './wait-queue.ts';

/** Least time from the start of a term to the next campaign, for functions that return at once. */
const TERM_INTERVAL_MS = 1000;

/** Campaigns again and again, and calls `work` for each term. */
export async function leadTerms(
  line: WaitQueue,
  work: LockedWork<unknown>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { client, path } = line;
  const { value: local, end } = LocalLine.use(client, path);
  try {
    while (!client.hasEnded) {
      // The function of a lost term can still run when the lock is free.
      const leave = await local.terms.enter(1, signal);
      const startMs = await serveTerm(line, work, signal).finally(leave);
      if (startMs !== null) await rest(client, startMs + TERM_INTERVAL_MS, signal);
    }
  } finally {
    end();
  }
  signal?.throwIfAborted();
  if (isClosed(client)) return;
  if (client.state !== 'expired') throw client.sessionSignal.reason;
  const reason = 'the session has expired; connect with reopenSession: true to campaign again';
  throw new ZkError({ code: ErrorCode.SESSIONEXPIRED, operation: 'lead', path, reason });
}

/** Resolves with the time at which the term began; with null if the client has ended before. */
async function serveTerm(
  line: WaitQueue,
  work: LockedWork<unknown>,
  callerSignal: AbortSignal | undefined,
): Promise<number | null> {
  const { client } = line;
  const grant = await line.acquire({ signal: callerSignal }).catch((error: unknown) => {
    if (client.hasEnded) return null;
    throw error;
  });
  if (grant === null) return null;
  const startMs = client.clock.monotonicMs();
  const signal = signalOfWork(grant, callerSignal);
  try {
    if (!signal.aborted) await work(toHolding(grant, signal));
  } catch (error) {
    // Libraries report an abort by errors of their own, which need not name its reason.
    if (!signal.aborted) throw error;
  } finally {
    await awaitCleanup(client, grant.release());
  }
  // If an ACL forbids the deletion, the next campaign would wait for this znode forever.
  await grant.release({ signal: callerSignal });
  return startMs;
}

/** Waits until `untilMs` or the end of the session, so that no timer outlives a closed client. */
async function rest(
  client: OkapiClient,
  untilMs: number,
  signal: AbortSignal | undefined,
): Promise<void> {
  const wakeup = new Wakeup();
  const stop = onAbort(client.sessionSignal, wakeup.notify);
  try {
    await wakeup.waitAtMost(client, Math.max(0, untilMs - client.clock.monotonicMs()), signal);
  } finally {
    stop();
  }
}
