import {
  CAUSES,
  causeText,
  REFUSED,
  type RefusalCause,
  refusedFor,
} from '../../../health/refusals.ts';
import { restoreWaitText } from '../../../protocol/word-replies.ts';
import type { Clock } from '../../ports.ts';
import type { ServerMode } from '../../server-mode.ts';
import { type HttpReply, type HttpRequest, textReply } from './http-message.ts';

/** One condition of a server's health. */
export type HealthCheck = {
  readonly name: string;
  /**
   * Why the condition does not hold, and what to do if somebody has to do something; null: it
   * holds.
   */
  readonly problem: string | null;
  /** What the server refuses, or may soon refuse, although clients should still be sent to it. */
  readonly warning?: string;
};

/**
 * Renders the reply of `/livez` and `/readyz`: 200 and `ok`, or 503 and the reasons. With the query
 * `verbose`, it lists all checks.
 */
export function healthReply({ query }: HttpRequest, checks: readonly HealthCheck[]): HttpReply {
  const problems = checks.filter(({ problem }) => problem !== null);
  const isVerbose = query.has('verbose');
  const lines = (isVerbose ? checks : problems).map(({ name, problem, warning }) => {
    if (problem !== null) return `[-] ${name}: ${problem}`;
    return warning === undefined ? `[+] ${name}: ok` : `[!] ${name}: ${warning}`;
  });
  const summary = problems.length === 0 ? 'ok' : 'not ready';
  const status = problems.length === 0 ? 200 : 503;
  return textReply(status, `${[...lines, summary].join('\n')}\n`, { 'cache-control': 'no-store' });
}

/** Facts about a server whose data is loaded. */
export type ReadinessFacts = {
  readonly isStopping: boolean;
  /** Whether an operator has moved the clients to other servers. */
  readonly isDraining: boolean;
  /** Null while there is no leader. */
  readonly mode: ServerMode | null;
  /** See `StatusReporter`; absent if there are none. */
  readonly refusalCauses?: readonly RefusalCause[];
  /** Whether sessions can be opened. */
  readonly acceptsClients: boolean;
  /** What keeps this server from being a member with a leader; else null or absent. */
  readonly memberProblem?: string | null;
  /** Why the disk, or the quorum, makes no progress; else null. See `ProgressWatchdog`. */
  readonly diskProblem: string | null;
  readonly commitProblem: string | null;
  /** What remains of {@link ReadyDelay}, in ms. */
  readonly delayMs: number;
  /** See `Service`; absent without one. */
  readonly restoreWaitSeconds?: number | undefined;
};

/**
 * Keeps a restarted member from being ready while DNS can still answer with its previous address.
 * If the leader were restarted in that time, the others could not reach this member as the next
 * one. A leader is ready at once, so an ensemble with a quorum always has a ready member.
 */
export class ReadyDelay {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #endMs: number;

  constructor(delayMs: number, clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
    this.#endMs = clock.monotonicMs() + delayMs;
  }

  get remainingMs(): number {
    return Math.max(0, this.#endMs - this.#clock.monotonicMs());
  }

  /** Ends the delay of a leader, and in a new ensemble, whose clients would all go to it. */
  onMode(mode: ServerMode | null, replica: { readonly hasZnodes: boolean }): void {
    if (mode === null || mode === 'read-only') return;
    if (mode === 'leader' || mode === 'standalone' || !replica.hasZnodes) this.#endMs = 0;
  }
}

/**
 * Returns the conditions under which clients should be sent to a server. A follower or observer
 * that accepts clients has received everything that was committed when its leader was elected, and
 * is disconnected if it falls behind.
 *
 * A limit is only a warning. Without a ready server, clients could not read, nor delete the znodes
 * that fill it.
 */
export function readinessOf(facts: ReadinessFacts): readonly HealthCheck[] {
  const checks = [
    { name: 'quorum', problem: quorumProblem(facts) ?? facts.commitProblem },
    { name: 'clients', problem: clientsProblem(facts) },
    { name: 'disk', problem: facts.diskProblem },
    { name: 'memory', problem: null },
  ];
  return checks.map((check) => {
    const causes = facts.refusalCauses?.filter((it) => CAUSES[it].topic === check.name) ?? [];
    const warnings = causes.map((cause) => {
      const work = refusedFor(cause, facts.mode);
      return causeText(cause, [work ? `refuses ${REFUSED[work]}: this server` : 'this server']);
    });
    return warnings.length === 0 ? check : { ...check, warning: warnings.join('. ') };
  });
}

function quorumProblem({ mode, memberProblem }: ReadinessFacts): string | null {
  if (memberProblem) return memberProblem;
  if (mode === null) return 'no leader yet: this server looks for one, or receives its data';
  if (mode === 'read-only') return 'no quorum: this server serves read-only clients';
  return null;
}

function clientsProblem(facts: ReadinessFacts): string | null {
  const { isStopping, isDraining, mode, acceptsClients, delayMs } = facts;
  if (isStopping) return 'the server is stopping';
  if (isDraining) return 'its clients are moved to other servers; okapi drain --undo ends this';
  if (facts.restoreWaitSeconds) return restoreWaitText(facts.restoreWaitSeconds);
  if (acceptsClients && delayMs > 0) {
    return `the server has just started, and waits for ${Math.ceil(delayMs / 1000)} s (readyDelayMs)`;
  }
  if (acceptsClients) return null;
  if (mode === 'witness') return 'this server is a witness: it votes, and accepts no clients';
  return mode === 'leader' ? 'the leader accepts no clients (leaderServes=no)' : 'no sessions yet';
}
