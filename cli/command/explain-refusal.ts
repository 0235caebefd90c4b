import { parseConnectString } from '../../client/connect-string.ts';
import { isZkError } from '../../client/zk-error.ts';
import { refusalsOf } from '../../health/ensemble-verdict.ts';
import { learnEnsemble } from '../../health/learn-ensemble.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { findExceededQuota, UNKNOWN_QUOTA } from '../../subtree/write/exceeded-quota.ts';
import { DEFAULT_SERVER, type Target } from './context.ts';

const UNKNOWN =
  'No server reports the cause; look for it in the log of the leader, and check its disk space and the memory of all members.';

/** The facts of a ZkError. */
export type Refusal = {
  readonly code: number;
  readonly path: string | null;
  readonly operation?: string;
};

/**
 * Asks the servers of a command why a request has failed with SYSTEMERROR or QUOTAEXCEEDED, which
 * carry no cause. Only failing commands load this module.
 *
 * @param reopen opens servers without a chroot, below which quotas cannot be read
 */
export async function explainRefusal(
  { code, path, operation = '' }: Refusal,
  targets: readonly Target[],
  reopen: ((servers: string) => Promise<Target>) | null,
): Promise<string> {
  if (code === ErrorCode.SYSTEMERROR) return findLack(targets);
  const findQuota = async (): Promise<readonly string[] | null> => {
    // A copy opens its destination last.
    const target = targets.at(-1);
    if (target === undefined || path === null) return null;
    const servers = target.connectString ?? DEFAULT_SERVER;
    const { chroot } = parseConnectString(servers);
    const unrooted =
      chroot === '' ? target : await reopen?.(servers.slice(0, servers.indexOf('/')));
    const client = await unrooted?.connect();
    if (client === undefined) return null;
    const write = { kind: operation, path: path === '/' ? chroot || path : chroot + path };
    return findExceededQuota(write, (znode) =>
      client.getData(znode).then(
        ({ data }) => data,
        (error: unknown) => (isZkError(error, ErrorCode.NONODE) ? null : Promise.reject(error)),
      ),
    );
  };
  // The refusal is the error of the command, whatever becomes of this question.
  return ((await findQuota().catch(() => null)) ?? UNKNOWN_QUOTA).join('; ');
}

async function findLack(targets: readonly Target[]): Promise<string> {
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
