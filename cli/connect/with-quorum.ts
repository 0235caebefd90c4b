import { parseConnectString } from '../../client/connect-string.ts';
import { addressText } from '../../health/address.ts';
import { examineMember } from '../../health/member-answer.ts';
import { namedServers } from '../../health/named-servers.ts';
import { DEFAULT_SERVER, type Target } from '../command/context.ts';

/**
 * Finds the first server with data and a quorum, and says why those before it are not. A read-only
 * server has an old state, and a witness an empty one.
 */
export async function firstWithQuorum({
  connectString,
  servers,
}: Target): Promise<{ readonly server: string | null; readonly reasons: readonly string[] }> {
  const named = parseConnectString(connectString ?? DEFAULT_SERVER).endpoints;
  const reasons: string[] = [];
  for (const address of await namedServers(named, servers)) {
    const server = addressText(address);
    const answer = await examineMember((word) => servers.askWord(address, word));
    const role = answer.kind === 'serves' ? answer.facts.role : null;
    if (role !== null && role !== 'read-only' && role !== 'witness') return { server, reasons };
    reasons.push(`${server} ${answer.kind === 'serves' ? `has the mode ${role}` : answer.why}`);
  }
  return { server: null, reasons };
}
