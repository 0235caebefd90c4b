import { AUDIT_FILE_NAME } from '../audit/audit-event.ts';
import { nearestAbove } from './check-directories.ts';
import { type Finding, prevents } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';

/** Checks that the server can write the file of the audit log, or create it. */
export async function checkAudit(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const directory = config?.audit?.directory ?? null;
  if (directory === null) return [];
  const file = `${directory}/${AUDIT_FILE_NAME}`;
  const own = await machine.inspect(file);
  const isNew = own.kind === 'missing';
  const { path, facts } = isNew ? await nearestAbove(file, machine) : { path: file, facts: own };
  const kind = isNew ? 'directory' : 'file';
  if (facts.kind === kind && facts.isWritable) return [];
  const why = facts.kind === kind ? 'not writable by this user' : `not an accessible ${kind}`;
  const remedy = 'make log.dir writable, or remove it to have the audit log on standard output';
  return [prevents('audit log', `cannot write the audit log: ${path} is ${why}`, remedy)];
}
