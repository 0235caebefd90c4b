/** Result of asking a server for `srvr`. */
export type SrvrAnswer =
  | {
      readonly kind: 'serving';
      readonly mode: string;
      readonly readOnly: boolean;
      /** Why it makes no progress; absent if it does. */
      readonly stall?: string;
    }
  /** The server replied, but without its mode. */
  | { readonly kind: 'notServing'; readonly text: string }
  /** The server is starting; `what` describes the progress. */
  | { readonly kind: 'loading'; readonly what: string }
  | NoReply;

/** Reason why a server has not replied to a four-letter word. */
export type NoReply =
  | { readonly kind: 'refused' }
  /** `isUnanswered` if DNS is slow or fails, and has not said that there is no such name. */
  | { readonly kind: 'unknownHost'; readonly isUnanswered?: true }
  | { readonly kind: 'timeout'; readonly afterMs: number }
  | { readonly kind: 'failed'; readonly reason: string };

export const NO_DNS_ANSWER: NoReply = { kind: 'unknownHost', isUnanswered: true };

/** Begins the text of a stall that only a separate `dataDir` has. Other releases search for it. */
export const LOG_WORKS = 'its transaction log works, but ';

/** Parses the reply to `srvr`, of this server or Apache ZooKeeper's. */
export function parseSrvrAnswer(text: string): SrvrAnswer {
  const mode = /^Mode: (.+)$/m.exec(text)?.[1];
  if (mode === undefined) return { kind: 'notServing', text: text.trim() };
  const stall = /^Stalled: (.+)$/m.exec(text)?.[1];
  const readOnly = /^READ-ONLY mode/m.test(text);
  return { kind: 'serving', mode, readOnly, ...(stall !== undefined && { stall }) };
}

/** The message of zkServer.sh, for scripts that search for it. */
export const NOT_RUNNING = 'Error contacting service. It is probably not running.';

/**
 * Returns the output of `okapi status` and its exit code: 0 if the server serves clients, otherwise
 * 1.
 *
 * The line `Mode: …` is that of `zkServer.sh status`, for scripts that read it.
 */
export function statusReport(
  answer: SrvrAnswer,
  address: string,
): { readonly text: string; readonly exitCode: 0 | 1 } {
  switch (answer.kind) {
    case 'serving':
      if (answer.stall === undefined) return { text: `Mode: ${answer.mode}`, exitCode: 0 };
      return {
        text: `Mode: ${answer.mode}\nThe server at ${address} is stalled: ${answer.stall}.`,
        exitCode: 1,
      };
    case 'notServing':
      return { text: notServing(answer.text, address), exitCode: 1 };
    case 'loading':
      return {
        text: `The server at ${address} is loading its data: ${answer.what}. It does not serve clients yet.`,
        exitCode: 1,
      };
    case 'refused':
      return {
        text: `No server listens at ${address}. It is probably not running, or on another port.`,
        exitCode: 1,
      };
    case 'unknownHost':
      return {
        text: `The host of ${address} is not known.${answer.isUnanswered ? ' DNS does not answer.' : ''}`,
        exitCode: 1,
      };
    case 'timeout':
      return {
        text: `The server at ${address} did not answer within ${answer.afterMs} ms.`,
        exitCode: 1,
      };
    case 'failed':
      return { text: `The server at ${address} cannot be asked: ${answer.reason}`, exitCode: 1 };
  }
}

function notServing(text: string, address: string): string {
  if (text === '') {
    return `${address} closed the connection without an answer. It may be another kind of server, or expect TLS.`;
  }
  if (text.includes('not in the whitelist')) {
    return `The server at ${address} does not answer srvr; add it to 4lw.commands.whitelist.`;
  }
  return `The server at ${address} runs, but does not serve clients: ${text.split('\n', 1)[0]}`;
}
