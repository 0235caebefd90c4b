import { setTimeout as delay } from 'node:timers/promises';
import { endpointToString, parseConnectString } from '../../../client/connect-string.ts';
import { type ConnectOptions, connect } from '../../../client/io/connect.ts';
import { socketsOf } from '../../../client/io/tls-sockets.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isKerberos } from '../../../client/sasl-options.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { CAUSES, causesOf, causeText } from '../../../health/refusals.ts';
import { type SrvrAnswer, statusReport } from '../../../health/srvr-answer.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { restoreWaitText } from '../../../protocol/word-replies.ts';
import { CommandError } from '../../command/exit.ts';
import { printError } from '../../output/io/print-error.ts';
import type { Login } from '../login/login.ts';
import { MAX_REFUSALS } from '../report-outages.ts';
import { askServer, whyRefused } from '../words/io/status-client.ts';

/** Limit for opening a session, after which the command fails. */
const CONNECT_TIMEOUT_MS = 10_000;
/** Limit for the question why it has failed. */
const PROBE_TIMEOUT_MS = 1000;
/** Time without a session after which the servers are asked whether they wait after a restore. */
const PROBE_AFTER_MS = 1000;
/** The same for a silent server. A new client leaves its first server by itself until then. */
const SILENT_AFTER_MS = 3000;
/** Twice the longest wait with default settings. */
const MAX_RESTORE_WAIT_SECONDS = 120;
/** Enough for the names of millions of children. */
const MAX_REPLY_BYTES = 256 << 20;

const NO_CAUSE =
  'serves, and reports no cause; look in its log for maxClientCnxns, maxCnxns or the connection throttle';

type SessionOptions = Pick<
  ConnectOptions,
  'servers' | 'tls' | 'requestTimeoutMs' | 'maxFrameBytes' | 'sessionTimeoutMs' | 'reopenSession'
>;

/**
 * Opens the session of a command, and logs in.
 *
 * @throws CommandError if no server accepts it; ConnectStringError; ZkError
 */
export async function openSession(options: SessionOptions, login: Login): Promise<OkapiClient> {
  for (let isFirst = true; ; isFirst = false) {
    const opened = new AbortController();
    const waiting = delay(PROBE_AFTER_MS, null, opened).then(
      () => findRestoreWait(options, { isFirst }),
      () => false,
    );
    const heldUp = new AbortController();
    if (isFirst) abortIfHeldUp(options, heldUp, opened.signal).catch(() => {});
    try {
      return await tryOpening(options, login, heldUp.signal);
    } catch (error) {
      opened.abort();
      if (!(await waiting) && !heldUp.signal.aborted) throw error;
    } finally {
      opened.abort();
    }
  }
}

/**
 * Aborts `attempt` when one server is silent while another serves; rejects when `signal` aborts.
 * After its first failures, as during an election, a client grants each server as much time as the
 * command has in all, because all may be slow. A new client soon leaves the silent one.
 */
async function abortIfHeldUp(
  options: SessionOptions,
  attempt: AbortController,
  signal: AbortSignal,
): Promise<void> {
  for (let ms = SILENT_AFTER_MS; !attempt.signal.aborted; ms = PROBE_AFTER_MS) {
    await delay(ms, null, { signal });
    const kinds = (await askAll(options)).map(({ answer }) => answer.kind);
    if (kinds.includes('timeout') && kinds.includes('serving')) attempt.abort();
  }
}

function askAll({ servers, tls }: SessionOptions): Promise<{ name: string; answer: SrvrAnswer }[]> {
  const options = { timeoutMs: PROBE_TIMEOUT_MS, sockets: socketsOf(tls) };
  return Promise.all(
    parseConnectString(servers).endpoints.map(async (it) => ({
      name: endpointToString(it),
      answer: await askServer(it, options),
    })),
  );
}

/** Resolves with whether a restored server opens sessions so soon that the command waits. */
async function findRestoreWait(
  options: SessionOptions,
  { isFirst }: { readonly isFirst: boolean },
): Promise<boolean> {
  const { servers } = options;
  const answers = (await askAll(options)).map(({ answer }) => answer);
  const seconds = Math.min(
    ...answers.flatMap((it) => (it.kind === 'serving' && it.facts.restoreWaitSeconds) || []),
  );
  if (isFirst && Number.isFinite(seconds)) printError(`${servers}: ${restoreWaitText(seconds)}`);
  return seconds <= MAX_RESTORE_WAIT_SECONDS;
}

function tryOpening(
  options: SessionOptions,
  { sasl, identity }: Login,
  signal: AbortSignal,
): Promise<OkapiClient> {
  return connect({
    ...options,
    signal,
    ...(sasl === null ? {} : { sasl }),
    auth: identity === null ? [] : { scheme: identity.scheme, credentials: identity.id },
    maxRefusals: MAX_REFUSALS,
    retry: false,
    maxReplyBytes: MAX_REPLY_BYTES,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
  }).catch(async (error: unknown) => {
    if (isZkError(error, ErrorCode.AUTHFAILED) && sasl !== null && isKerberos(sasl)) {
      throw new CommandError(`cannot log in at ${String(error.cause)}`, { code: 'LOGIN_REJECTED' });
    }
    if (!isZkError(error, ErrorCode.CONNECTIONLOSS)) throw error;
    const [refusal, causes] = await Promise.all([findRefusal(options), findCauses(options)]);
    const lines = [`cannot connect to ${refusal ?? String(error.cause)}`, ...causes];
    throw new CommandError(lines.join('\n'), { code: 'UNREACHABLE' });
  });
}

/** Resolves with a line for each cause for which a server that runs may open no session. */
export async function findCauses(options: SessionOptions): Promise<readonly string[]> {
  const asked = await askAll(options);
  const hasSilent = asked.some(({ answer }) => answer.kind === 'timeout');
  const noCause = hasSilent ? 'serves now; try again, or name it alone with --server' : NO_CAUSE;
  return asked.flatMap(({ name, answer }) => {
    if (['notServing', 'loading', 'timeout'].includes(answer.kind))
      return statusReport(answer, name).text;
    if (answer.kind !== 'serving') return [];
    const { facts } = answer;
    if (facts.stall || facts.restoreWaitSeconds) return statusReport(answer, name).text;
    if (facts.role === 'witness') return `${name} is a witness; connect to another member`;
    const causes = causesOf(facts).filter((it) => ['clients', 'quorum'].includes(CAUSES[it].topic));
    return causes.length > 0 ? causes.map((it) => causeText(it, [name])) : `${name} ${noCause}`;
  });
}

/** Resolves with a server that refuses the TLS of this client, and the reason; else with null. */
async function findRefusal({ servers, tls }: SessionOptions): Promise<string | null> {
  const options = { timeoutMs: PROBE_TIMEOUT_MS, sockets: socketsOf(tls) };
  const refusals = parseConnectString(servers).endpoints.map(async (endpoint) => {
    const why = await whyRefused(endpoint, options);
    return why && `${endpointToString(endpoint)}: ${why}`;
  });
  return (await Promise.all(refusals)).find((it) => it !== null) ?? null;
}
