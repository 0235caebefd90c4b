import { setTimeout as delay } from 'node:timers/promises';
import { resolveServers } from '../../../../client/io/resolve.ts';
import { PLAIN_SOCKETS, type Sockets } from '../../../../client/io/sockets.ts';
import { type Address, addressText } from '../../../../health/address.ts';
import { askReport, obstacleIn } from '../../../../health/member-answer.ts';
import {
  type Ask,
  askSrvr,
  NO_DNS_ANSWER,
  type NoReply,
  type SrvrAnswer,
  statusReport,
} from '../../../../health/srvr-answer.ts';
import { MEMBERS } from '../../../../protocol/admin-words.ts';
import { askWord, opened } from '../../../../server/io/ask-word.ts';

export type AskOptions = {
  readonly timeoutMs: number;
  /** How to connect; default in plain text. */
  readonly sockets?: Sockets;
};

/** Time that `okapi status` waits for a single server. */
const STATUS_TIMEOUT_MS = 5000;
/** Limit of a reply; only another kind of server sends more. */
const MAX_ANSWER_BYTES = 64 * 1024;
/** The same for the words whose replies grow with the number of learners. */
const MAX_REPORT_BYTES = 1024 * 1024;
const LONG_WORDS: readonly string[] = [MEMBERS, 'mntr', 'conf'];
/** The same for the words that list connections, ephemeral znodes or watches. */
const MAX_LIST_BYTES = 128 * 1024 * 1024;
const LIST_WORDS: readonly string[] = ['cons', 'dump', 'wchc', 'wchp'];

/** Sends `srvr` to a server. Never rejects: errors are part of the result. */
export async function askServer(address: Address, options: AskOptions): Promise<SrvrAnswer> {
  const send: Ask = (word) => ask(address, word, options);
  const answer = await askSrvr(send);
  const obstacle = answer.kind === 'notServing' ? obstacleIn(await askReport(send)) : null;
  return obstacle === null ? answer : { kind: 'notServing', obstacle };
}

/** Asks all addresses of a name. The first server that serves counts, or else the first of all. */
async function askAnyServer(name: Address, options: AskOptions): Promise<SrvrAnswer> {
  const { timeoutMs } = options;
  const late = delay(timeoutMs, 'late' as const, { ref: false });
  const servers = await Promise.race([resolveServers(name), late]);
  if (servers === 'late') return NO_DNS_ANSWER;
  const answers = (servers ?? [name]).map((it) => askServer(it, options));
  const serving = answers.map(async (it) =>
    (await it).kind === 'serving' ? it : Promise.reject(),
  );
  return Promise.any(serving).catch(() => answers[0]!);
}

/** Prints the mode of one server, like `zkServer.sh status`. Resolves with the exit code. */
export async function printMode(
  address: Address,
  sockets: Sockets,
  out: { line(text: string): void },
): Promise<number> {
  const answer = await askAnyServer(address, { timeoutMs: STATUS_TIMEOUT_MS, sockets });
  const { text, exitCode } = reportOn(answer, addressText(address), sockets);
  out.line(text);
  return exitCode;
}

/** Returns the output of `okapi status` for an answer through these sockets, and its exit code. */
export function reportOn(
  answer: SrvrAnswer,
  address: string,
  { openEvent, silentReasons, refusal = silentReasons }: Sockets,
): ReturnType<typeof statusReport> {
  const report = statusReport(answer, address);
  const isSilent = answer.kind === 'closed';
  if (openEvent === 'trusted') {
    if (!isSilent) return report;
    return { ...report, text: `${address} closed the connection: ${refusal}.` };
  }
  // A server with TLS waits for more bytes than a four-letter word has, or closes the connection.
  if (!isSilent && answer.kind !== 'timeout') return report;
  const cause = isSilent ? '' : 'The server may be frozen or overloaded. ';
  const hint = 'If this is its secureClientPort, add --client-configuration <file>.';
  return { ...report, text: `${report.text} ${cause}${hint}` };
}

/**
 * Resolves with why a server closes each connection after the TLS handshake; null if it answers, or
 * fails in another way. Node.js cannot send an alert for a certificate that is refused then.
 */
export async function whyRefused(address: Address, options: AskOptions): Promise<string | null> {
  const refusal = options.sockets?.refusal;
  return refusal !== undefined && (await ask(address, 'srvr', options)) === '' ? refusal : null;
}

/** Resolves with the reply to a command, or with the reason if there is none. */
export function ask(
  address: Address,
  word: string,
  { timeoutMs, sockets = PLAIN_SOCKETS }: AskOptions,
): Promise<string | NoReply> {
  return askWord(word, {
    open: (signal) => opened(sockets.open(address), sockets.openEvent, signal),
    timeoutMs,
    maxBytes: maxBytesOf(word),
    explain: (error) => sockets.explain(error, address),
  });
}

function maxBytesOf(word: string): number {
  if (LIST_WORDS.includes(word)) return MAX_LIST_BYTES;
  return LONG_WORDS.includes(word) ? MAX_REPORT_BYTES : MAX_ANSWER_BYTES;
}
