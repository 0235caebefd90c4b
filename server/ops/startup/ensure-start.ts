import type { Config } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import type { Clock } from '../../ports.ts';
import { StartError } from '../../start-error.ts';
import { type Finding, findingText } from './finding.ts';
import type { StartCheckPorts } from './start-check.ts';
import { checkStart } from './start-checks.ts';

const RETRY_DELAY_MS = 1000;

/**
 * Runs the checks of a start, and logs findings that do not prevent it. Some problems can
 * disappear, such as a port that the previous server still uses. For these, a member of an ensemble
 * retries up to `electionPortBindRetry` times.
 *
 * @throws StartError
 */
export async function ensureStart(
  config: Config,
  ports: StartCheckPorts & { readonly log: Log; readonly clock: Pick<Clock, 'setTimer'> },
): Promise<void> {
  const { log, clock } = ports;
  const { dataDir, dataLogDir, ensemble } = config;
  const retryCount = ensemble === null ? 0 : ensemble.electionPortBindRetryCount;
  for (let attempt = 1; ; attempt++) {
    const found = await checkStart({ dataDir, dataLogDir, config, isRunning: false }, ports);
    const reasons = found.filter(({ preventsStart }) => preventsStart);
    if (reasons.length === 0) {
      logFindings(found, log);
      return;
    }
    const minRetryCount = Math.max(...reasons.map((it) => it.minRetryCount));
    const isLast = retryCount !== null && attempt > Math.max(retryCount, minRetryCount);
    if (isLast || reasons.some(({ mayPass }) => !mayPass)) {
      throw new StartError(reasons.map(findingText).join('\n'));
    }
    log.warn({ attempt, reason: findingText(reasons[0]!) }, 'cannot start yet, retrying');
    await new Promise<void>((resolve) => clock.setTimer(RETRY_DELAY_MS, resolve));
  }
}

function logFindings(found: readonly Finding[], log: Log): void {
  for (const it of found) {
    if (it.severity === 'error') log.error({}, findingText(it));
    else if (it.severity === 'warning') log.warn({}, findingText(it));
    // These say which certificate is shown, and which ones only Okapi accepts.
    else if (it.topic === 'TLS') log.info({}, findingText(it));
  }
}
