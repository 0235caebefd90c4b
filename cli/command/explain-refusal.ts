import { parseConnectString } from '../../client/connect-string.ts';
import { refusalsOf } from '../../health/ensemble-verdict.ts';
import { learnEnsemble } from '../../health/learn-ensemble.ts';
import { DEFAULT_SERVER, type Target } from './context.ts';

const UNKNOWN =
  'No server reports the cause; look for it in the log of the leader, and check its disk space and the memory of all members.';

/**
 * Asks the servers of a command why a request has failed with SYSTEMERROR, which carries no cause.
 * Only failing commands load this module. Never rejects.
 */
export async function explainRefusal(targets: readonly Target[]): Promise<string> {
  const found = await Promise.all(
    targets.map(async ({ connectString, servers }) => {
      const named = parseConnectString(connectString ?? DEFAULT_SERVER).endpoints;
      // A session would only identify Apache's servers, which report no causes.
      const ports = { ...servers, askSession: async () => null };
      const { errors, warnings } = refusalsOf(await learnEnsemble({ named }, ports));
      return [...errors, ...warnings];
    }),
  );
  return [...new Set(found.flat())].join(' ') || UNKNOWN;
}
