import path from 'node:path';
import { getHeapStatistics } from 'node:v8';
import type { AuditConfig } from '../../../config/config-type.ts';
import {
  AUDIT_FILE_NAME,
  type AuditEvent,
  type AuditOutput,
  auditText,
} from '../../ops/audit/audit-event.ts';
import { StartError } from '../../start-error.ts';
import { currentUser } from '../system-facts.ts';
import type { ServerLog } from './log.ts';
import { LogOutput } from './log-output.ts';
import { RollingFile } from './rolling-file.ts';

/** Limits that Apache ZooKeeper's logback.xml has for the audit log. */
const MAX_BYTES = 10 << 20;
const KEPT_COUNT = 10;
/** Limits of the waiting lines. A multi adds a line for each of its operations in one turn. */
const WAITING = { maxBytes: 64 << 20, heapPart: 1 / 16 } as const;

/**
 * Opens the audit log: a file in Apache ZooKeeper's format, or lines of the logger `audit` in the
 * server's log. Also returns the user of this process.
 *
 * @throws StartError if the file cannot be written
 */
export async function openAudit(
  { directory }: AuditConfig,
  { log, audit, output: standardOutput }: ServerLog,
): Promise<{ readonly output: AuditOutput; readonly serverUser: string }> {
  const serverUser = currentUser().username;
  const heapBytes = getHeapStatistics().heap_size_limit;
  const waitingBytes = Math.min(WAITING.maxBytes, heapBytes * WAITING.heapPart);
  if (directory === null) {
    standardOutput.allowWaiting(waitingBytes);
    return { output: { write: (event) => audit.info({}, auditText(event)) }, serverUser };
  }
  const file = path.join(directory, AUDIT_FILE_NAME);
  const sink = new RollingFile({ file, maxBytes: MAX_BYTES, keptCount: KEPT_COUNT });
  await sink.open().catch((error: Error) => {
    const remedy = 'make log.dir writable, or remove it to have the audit log on standard output';
    throw new StartError(`cannot write the audit log: ${error.message}; ${remedy}`);
  });
  const output = new LogOutput({
    sink,
    afterTurn: (run) => void setImmediate(run),
    setTimer: (delayMs, fire) => void setTimeout(fire, delayMs).unref(),
    onStalled: () =>
      log.error(
        { file },
        'cannot write the audit log: its disk is stalled or full, and lines wait in memory; check that volume',
      ),
    onResumed: (lines) =>
      log.error(
        { file, lines },
        'lines of the audit log are missing: the file was not writable, or too many came at once',
      ),
  });
  output.allowWaiting(waitingBytes);
  process.on('exit', () => output.flushNow());
  log.info({ file }, 'audit log is enabled');
  return {
    output: { write: (event) => output.write(fileLine(event, new Date())) },
    serverUser,
  };
}

/** Returns a line as logback.xml of Apache ZooKeeper formats it: `%d{ISO8601} %p %c{2}: %m%n`. */
export function fileLine(event: AuditEvent, time: Date): string {
  const level = event.result === 'failure' ? 'ERROR' : 'INFO';
  return `${localTime(time)} ${level} o.a.z.a.Slf4jAuditLogger: ${auditText(event)}\n`;
}

/** Returns `2026-12-21 05:31:11,660` in the time zone of the process. */
function localTime(time: Date): string {
  const local = new Date(time.getTime() - time.getTimezoneOffset() * 60_000);
  return local.toISOString().replace('T', ' ').replace('.', ',').slice(0, -1);
}
