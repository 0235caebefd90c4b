import type { EnsembleConfig } from '../../../config/config-type.ts';
import type { ToolMachine } from '../../command/disk-ports.ts';
import type { Diagnosis } from './diagnosis.ts';

/** Logs in at the KDC as a member does, and asks for a ticket for each member. */
export async function examinePeerTickets(
  ensemble: EnsembleConfig,
  machine: Pick<ToolMachine, 'peerTicketProblems'>,
  diagnosis: Diagnosis,
): Promise<void> {
  if ((ensemble.sasl?.kerberos ?? null) === null) return;
  for (const { code, message } of await machine.peerTicketProblems(ensemble)) {
    const what = `cannot get a ticket for the members: ${message}`;
    // The server starts without a KDC, and joins when it is back.
    const severity = code === 'KDC_UNREACHABLE' ? 'warn' : 'error';
    diagnosis[severity]({ topic: 'Kerberos', what, remedy: null });
  }
}
