import { digestId } from '../../client/digest-id.ts';
import { MultiError, type MultiOp } from '../../client/multi.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError } from '../../client/zk-error.ts';
import { childPath } from '../../lib/text/znode-path.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ClientInfo } from '../../protocol/generated/data.ts';
import { Permission } from '../../protocol/permission.ts';
import { COUNTER_CHILD } from '../../protocol/raising.ts';
import { userOfIds } from '../../subtree/tree/acls.ts';
import type { TreeUser } from '../../subtree/tree/tree-port.ts';
import { FAILING_CHECKS } from '../../subtree/write/multis.ts';
import type { Target } from '../command/context.ts';

export type SessionLogin = Pick<Target, 'auth' | 'addedAuth'>;

/**
 * Returns the user of a session. Rights that only the server can judge, such as those of a network
 * or of a super user of SASL, count as not certain.
 */
export async function sessionUser(client: OkapiClient, login: SessionLogin): Promise<TreeUser> {
  const digests = digestIdsOf(login).map((id) => ({ scheme: 'digest', id }));
  // A digest of whoAmI lacks its hash. It matches no entry, but shows that there is a login.
  const infos = (await client.isClickHouseKeeper()) ? [] : await identitiesOf(client);
  return userOfIds([...digests, ...infos.map((it) => ({ scheme: it.authScheme, id: it.user }))]);
}

/** Returns the ids that ACLs have for the passwords of a login. */
export function digestIdsOf({ auth, addedAuth = [] }: SessionLogin): string[] {
  return [auth ?? '', ...addedAuth].flatMap((it) => {
    const [, name, password] = /^digest:([^:]*):(.*)$/s.exec(it) ?? [];
    return name === undefined ? [] : [digestId(name, password!)];
  });
}

/** Asks the server about one permission on a znode, by a write that cannot succeed. */
export async function askPermission(
  client: OkapiClient,
  path: string,
  permission: number,
): Promise<boolean> {
  const child = childPath(path, COUNTER_CHILD);
  const op: MultiOp =
    permission === Permission.WRITE
      ? { kind: 'setData', path, data: null }
      : { kind: permission === Permission.CREATE ? 'create' : 'delete', path: child };
  try {
    if (permission === Permission.ADMIN) {
      const { acl, stat } = await client.getACL(path);
      // An aversion that is a billion changes away, and not −1.
      await client.setACL(path, acl, (stat.aversion ^ (1 << 30)) & ~1);
    } else await client.multi([op, ...FAILING_CHECKS]);
  } catch (error) {
    if (!isZkError(error)) throw error;
    return error.code !== ErrorCode.NOAUTH || (error instanceof MultiError && error.index > 0);
  }
  return true;
}

/** Asks whoAmI. Apache ZooKeeper before 3.7 lacks it, and closes the connection. */
export async function identitiesOf(
  client: Pick<OkapiClient, 'whoAmI' | 'whenConnected'>,
): Promise<readonly ClientInfo[]> {
  try {
    return await client.whoAmI();
  } catch {
    await client.whenConnected();
    return [];
  }
}
