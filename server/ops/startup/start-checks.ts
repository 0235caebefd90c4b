import { checkAddresses } from './check-addresses.ts';
import { checkAudit } from './check-audit.ts';
import { checkConfigFile } from './check-config-file.ts';
import { checkDataLocation } from './check-data-location.ts';
import { checkDirectories } from './check-directories.ts';
import { checkOpenFiles } from './check-open-files.ts';
import { checkPorts } from './check-ports.ts';
import { checkRecovery } from './check-recovery.ts';
import { checkSessionPasswords } from './check-session-passwords.ts';
import { checkTls } from './check-tls.ts';
import { checkToken } from './check-token.ts';
import { checkWitness } from './check-witness.ts';
import type { Finding } from './finding.ts';
import type { StartCheck, StartCheckPorts, StartSubject } from './start-check.ts';

/**
 * All checks before a start. `okapi doctor` runs the same ones, so that it predicts each failure.
 */
const START_CHECKS: readonly StartCheck[] = [
  checkDirectories,
  checkDataLocation,
  checkAddresses,
  checkPorts,
  checkOpenFiles,
  checkTls,
  checkToken,
  checkSessionPasswords,
  checkAudit,
  checkWitness,
  checkConfigFile,
  checkRecovery,
];

/** Runs all checks. Returns the findings in the order of the list. */
export async function checkStart(
  subject: StartSubject,
  ports: StartCheckPorts,
): Promise<readonly Finding[]> {
  const found = await Promise.all(START_CHECKS.map((check) => check(subject, ports)));
  return found.flat();
}
