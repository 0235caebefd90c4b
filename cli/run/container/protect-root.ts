import { ErrorCode, isZkError, type OkapiClient } from '../../../client/index.ts';
import { Permission } from '../../../protocol/permission.ts';

/** The znodes of every new ensemble. `/` is the last, because its ACL shows that all are done. */
const PATHS: readonly string[] = ['/zookeeper/quota', '/zookeeper', '/'];

/** `in use`: the ensemble had data before this member was added, and its clients may need `/`. */
export type RootOutcome = 'protected' | 'has an ACL' | 'in use';

/**
 * Gives the znodes of a new ensemble to users of SASL, as Bitnami's image does at its first start.
 * An ACL that was set before remains. Can be repeated, and run by several members at once.
 *
 * @throws ZkError if the connection is lost; Error if the ACL is invalid
 */
export async function protectRoot(
  client: Pick<OkapiClient, 'getACL' | 'setACL' | 'sync'>,
  users: readonly string[],
): Promise<RootOutcome> {
  await client.sync('/');
  const stat = await client.getACL('/').then((it) => it.stat, unlessSetBefore);
  if (stat === null || stat.aversion !== 0) return 'has an ACL';
  if (stat.numChildren > 1) return 'in use';
  const acl = users.map((id) => ({ perms: Permission.ALL, id: { scheme: 'sasl', id } }));
  for (const path of PATHS) {
    await client.setACL(path, acl, 0).catch((error: unknown) => {
      if (!isZkError(error, ErrorCode.INVALIDACL)) return unlessSetBefore(error);
      throw new Error(
        `cannot give ${path} to ${users.join(', ')}: the leader refuses their ACL; correct the names in ZOO_SERVER_USERS, or add SASLAuthenticationProvider as an authProvider to every member`,
      );
    });
  }
  return 'protected';
}

function unlessSetBefore(error: unknown): null {
  if (isZkError(error, ErrorCode.NOAUTH) || isZkError(error, ErrorCode.BADVERSION)) return null;
  throw error;
}
