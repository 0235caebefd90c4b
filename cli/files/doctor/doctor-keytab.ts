import type { ClientKerberos } from '../../../config/config-type.ts';
import type { LoginErrorCode } from '../../../security/kerberos/login-error.ts';
import type { ToolMachine } from '../../command/disk-ports.ts';
import type { Diagnosis } from './diagnosis.ts';

/**
 * Failures of the server's own login that clients will meet, too. The others prove nothing: the
 * server needs no KDC, and Active Directory does not let every service principal log in.
 */
const CERTAIN: readonly LoginErrorCode[] = ['WRONG_KEY', 'ENCRYPTION_TYPE', 'CLOCK'];

/** Compares the keytab for clients, and the clock, with the KDC. */
export async function examineKeytab(
  kerberos: ClientKerberos,
  machine: Pick<ToolMachine, 'serviceKeyProblem'>,
  diagnosis: Diagnosis,
): Promise<void> {
  const problem = await machine.serviceKeyProblem(kerberos);
  if (problem === null) return;
  const facts = { topic: 'Kerberos', remedy: null };
  if ('code' in problem && !CERTAIN.includes(problem.code)) {
    const what = `cannot compare ${kerberos.path} with the KDC: ${problem.message}`;
    diagnosis.warn({ ...facts, what });
  } else diagnosis.error({ ...facts, what: `clients cannot log in: ${problem.message}` });
}
