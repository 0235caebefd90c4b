import { clientsWithin } from '../../clients/connection/open-file-limit.ts';
import { type Finding, finding } from './finding.ts';
import type { StartCheckPorts, StartSubject } from './start-check.ts';

/** Number of clients below which there is a warning. */
const MIN_CLIENT_COUNT = 900;

/** Checks that as many clients can connect as the configuration allows. */
export async function checkOpenFiles(
  { config }: StartSubject,
  { machine }: StartCheckPorts,
): Promise<readonly Finding[]> {
  const { openFileLimit } = machine;
  if (openFileLimit === null) return [];
  const clientCount = clientsWithin(openFileLimit);
  const wantedCount = config?.maxCnxns || MIN_CLIENT_COUNT;
  if (clientCount >= wantedCount) return [];
  const what = `this process can open ${openFileLimit} files and connections, which is enough for about ${clientCount} clients`;
  const remedy = 'raise the limit (ulimit -Hn, LimitNOFILE of systemd)';
  return [finding('warning', 'open files', what, remedy)];
}
