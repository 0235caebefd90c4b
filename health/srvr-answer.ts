import { LOADING, NOT_SERVING } from '../protocol/admin-words.ts';
import {
  parseRefusal,
  parseSrvr,
  restoreWaitText,
  type SrvrReply,
  type UnappliedConfig,
} from '../protocol/word-replies.ts';
import { judgeRefusals, type Refusals } from './refusals.ts';

/** Result of asking a server for `srvr`. */
export type SrvrAnswer =
  | Exclude<SrvrReply, { kind: 'notServing' }>
  /** `obstacle` is the result of `obstacleIn`, if the caller has added it. */
  | { readonly kind: 'notServing'; readonly obstacle?: string }
  /** The server is starting; `what` describes the progress. */
  | { readonly kind: 'loading'; readonly what: string }
  | NoReply;

/** Sends a four-letter word to a server. Never rejects. */
export type Ask = (word: string) => Promise<string | NoReply>;

/** Reason why a server has not replied to a four-letter word. */
export type NoReply =
  | { readonly kind: 'refused' }
  /** `isUnanswered` if DNS is slow or fails, and has not said that there is no such name. */
  | { readonly kind: 'unknownHost'; readonly isUnanswered?: true }
  | { readonly kind: 'timeout'; readonly afterMs: number }
  | { readonly kind: 'failed'; readonly reason: string };

export const NO_DNS_ANSWER: NoReply = { kind: 'unknownHost', isUnanswered: true };

/** Asks a server what it does. Only one that does not serve gets a second word. */
export async function askSrvr(ask: Ask): Promise<SrvrAnswer> {
  const text = await ask('srvr');
  const reply = typeof text === 'string' ? parseSrvr(text) : text;
  if (reply.kind !== 'notServing') return reply;
  // Apache's server has no such word, and closes the connection.
  const what = await ask(LOADING);
  const isLoading = typeof what === 'string' && what !== '' && parseRefusal(what) === null;
  return isLoading ? { kind: 'loading', what } : reply;
}

/** Returns whether some server has taken the question, and neither serves nor loads its data. */
export function runsWithoutServing({ kind }: SrvrAnswer): boolean {
  return ['notServing', 'notWhitelisted', 'closed', 'unrecognized'].includes(kind);
}

/** Exit codes of `okapi status`. */
export const StatusExit = {
  ALL_SERVE: 0,
  /** The only server that was asked does not serve. */
  DOES_NOT_SERVE: 1,
  SOME_DO_NOT_SERVE: 3,
  NO_QUORUM: 4,
  /** Reads continue, but writes that add data, or new clients, are refused. */
  REFUSES: 5,
} as const;

/** Returns an exit code of `okapi status`, made worse by what the servers refuse. */
export function withRefusals(exitCode: number, { errors, warnings }: Refusals): number {
  if (exitCode !== StatusExit.ALL_SERVE && exitCode !== StatusExit.SOME_DO_NOT_SERVE)
    return exitCode;
  if (errors.length > 0) return StatusExit.REFUSES;
  return warnings.length > 0 ? StatusExit.SOME_DO_NOT_SERVE : exitCode;
}

/** The message of zkServer.sh, for scripts that search for it. */
export const NOT_RUNNING = 'Error contacting service. It is probably not running.';

/**
 * Returns the output of `okapi status` for one server, and its exit code.
 *
 * The line `Mode: …` is that of `zkServer.sh status`, for scripts that read it.
 */
export function statusReport(
  answer: SrvrAnswer,
  address: string,
): { readonly text: string; readonly exitCode: number } {
  const failure = (text: string) => ({ text, exitCode: StatusExit.DOES_NOT_SERVE });
  const notServing = (why: string) =>
    failure(`The server at ${address} runs, but does not serve clients: ${why}`);
  switch (answer.kind) {
    case 'serving': {
      const { role, stall, restoreWaitSeconds: wait, unappliedConfig } = answer.facts;
      if (stall !== undefined) {
        return failure(`Mode: ${role}\nThe server at ${address} is stalled: ${stall}.`);
      }
      const refusals = judgeRefusals([{ name: address, facts: answer.facts }]);
      const waits = wait === undefined ? [] : [`Restored: ${restoreWaitText(wait)}`];
      const text = [
        `Mode: ${role}`,
        ...waits,
        ...refusals.errors,
        ...refusals.warnings,
        ...unappliedWarnings(address, unappliedConfig),
      ].join('\n');
      if (role === 'read-only') return failure(text);
      // The wait after a restore is no failure, because a restart would begin it again.
      return { text, exitCode: withRefusals(StatusExit.ALL_SERVE, refusals) };
    }
    case 'notServing':
      return notServing(answer.obstacle === undefined ? NOT_SERVING : `it ${answer.obstacle}`);
    case 'unrecognized':
      return notServing(answer.firstLine);
    case 'notWhitelisted':
      return failure(
        `The server at ${address} does not answer srvr; add it to 4lw.commands.whitelist.`,
      );
    case 'closed':
      return failure(
        `${address} closed the connection without an answer. It may be another kind of server, or expect TLS.`,
      );
    case 'loading':
      return failure(
        `The server at ${address} is loading its data: ${answer.what}. It does not serve clients yet.`,
      );
    case 'refused':
      return failure(
        `No server listens at ${address}. It is probably not running, or on another port.`,
      );
    case 'unknownHost':
      return failure(
        `The host of ${address} is not known.${answer.isUnanswered ? ' DNS does not answer.' : ''}`,
      );
    case 'timeout':
      return failure(`The server at ${address} did not answer within ${answer.afterMs} ms.`);
    case 'failed':
      return failure(`The server at ${address} cannot be asked: ${answer.reason}`);
  }
}

/** Returns a line for each way in which the configuration files of a server are not in use. */
export function unappliedWarnings(
  name: string,
  unapplied: UnappliedConfig | undefined,
): readonly string[] {
  if (unapplied === undefined) return [];
  const file = `warning: the zoo.cfg of ${name}`;
  const check = 'run okapi server zoo.cfg --check there';
  if (unapplied.isInvalid) {
    return [`${file} is invalid, and the server would not start again; ${check}.`];
  }
  const differs = (keys: readonly string[], remedy: string): readonly string[] =>
    keys.length === 0
      ? []
      : [`${file} differs from what it runs in ${keys.join(', ')}; ${remedy}.`];
  return [
    ...(unapplied.hasUnknownKey ? [`${file} has an unknown key; ${check}.`] : []),
    ...differs(unapplied.needsReload, 'reload it with systemctl reload or SIGHUP'),
    ...differs(unapplied.needsRestart, 'restart it'),
  ];
}
