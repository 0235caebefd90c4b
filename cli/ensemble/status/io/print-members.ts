import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { parseConnectString } from '../../../../client/connect-string.ts';
import type { EnsembleHints } from '../../../../health/learned-ensemble.ts';
import type { Environment } from '../../../command/environment.ts';
import { findHints, findOwnAddress } from '../../../connect/members/io/find-hints.ts';
import { systemEnsemblePorts } from '../../../connect/members/io/system-ensemble-ports.ts';
import type { ServerAccess } from '../../../connect/tls/io/server-access.ts';
import { printMode } from '../../../connect/words/io/status-client.ts';
import { visibleText } from '../../../output/visible-text.ts';
import type { StatusOptions } from '../status-arguments.ts';
import {
  askStatus,
  reportJson,
  reportLines,
  reportText,
  type StatusReport,
} from '../status-report.ts';

const CURSOR_HOME = '\u001b[H';
const CLEAR_SCREEN = '\u001b[2J';
const CLEAR_LINE_END = '\u001b[K';
const CLEAR_BELOW = '\u001b[J';

/** Asks all servers at once, and prints what they say. Resolves with the exit code. */
export async function printMembers(
  options: StatusOptions,
  access: ServerAccess,
  environment: Environment,
): Promise<number> {
  const { out } = environment;
  const { showsAll, isJson, watchMs } = options;
  const listed = access.defaults?.servers ?? null;
  const servers =
    options.servers ?? (listed === null ? null : parseConnectString(listed).endpoints);
  let hints: EnsembleHints;
  if (servers === null) {
    const own = await findOwnAddress(options, access, out);
    if (!showsAll && !isJson && watchMs === null) return await printMode(own, access.sockets, out);
    hints = { named: [own] };
  } else {
    hints = await findHints({ ...options, servers }, access);
  }
  const ports = systemEnsemblePorts(access);
  const ask = async (): Promise<StatusReport> => {
    // A new server stores its own line when it is added.
    if (watchMs !== null && servers !== null && hints.unlistedId !== undefined) {
      hints = await findHints({ ...options, servers }, access).catch(() => hints);
    }
    return askStatus(hints, { showsAll }, ports);
  };
  return watchMs === null
    ? await printOnce({ ...options, ask }, environment)
    : await printRepeatedly({ ...options, ask, watchMs }, environment);
}

type Asking = StatusOptions & { readonly ask: () => Promise<StatusReport> };

async function printOnce({ isJson, ask }: Asking, { out, style }: Environment): Promise<number> {
  const report = await ask();
  if (isJson) for (const object of reportJson(report)) out.json(object);
  else for (const line of reportText(report, style)) out.line(line);
  return report.verdict.exitCode;
}

/**
 * Redraws the screen of a terminal, and appends lines elsewhere, until a signal or a closed pipe.
 */
async function printRepeatedly(
  { isJson, ask, watchMs }: Asking & { readonly watchMs: number },
  { out, style }: Environment,
): Promise<never> {
  const isScreen = style.isTerminal === true && !isJson;
  if (isScreen) process.stdout.write(CLEAR_SCREEN);
  for (;;) {
    const startMs = performance.now();
    const report = await ask();
    const time = new Date().toISOString();
    if (isScreen) drawScreen([time, '', ...reportText(report, style)]);
    else if (isJson) for (const object of reportJson(report)) out.json({ time, ...object });
    else for (const line of reportLines(report, time)) out.line(line);
    out.flush();
    await out.drained();
    await delay(Math.max(0, watchMs - (performance.now() - startMs)));
  }
}

/** Draws over the previous lines instead of clearing them first, so that nothing flickers. */
function drawScreen(lines: readonly string[]): void {
  const text = lines.map((line) => `${visibleText(line)}${CLEAR_LINE_END}\n`).join('');
  process.stdout.write(CURSOR_HOME + text + CLEAR_BELOW);
}
