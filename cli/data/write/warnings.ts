/** What a person at a terminal is told about a risky change. The console warns of the same. */
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isJson } from '../../../lib/text/is-json.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { Target } from '../../command/context.ts';
import { nullIfFailed } from '../../connect/null-if.ts';
import { identitiesOf } from '../../connect/session-user.ts';

export const LOCK_OUT = 'this ACL may lock you out: no entry is known to give you r, or a';
export const BROKEN_JSON = 'the old value is valid JSON, and the new one is not';

/** Returns the question before an ACL that may take READ or ADMIN from the session; else null. */
export async function lockOutQuestion(
  client: Pick<OkapiClient, 'whoAmI' | 'whenConnected'>,
  { auth, addedAuth = [] }: Pick<Target, 'auth' | 'addedAuth'>,
  acl: readonly ACL[],
): Promise<string | null> {
  // Scripts do not pay for loading the checks of the server.
  const { defaultAccess, digestIds } = await import('../../ensemble/auth/infer-access.ts');
  const infos = await identitiesOf(client);
  const digests = [auth ?? '', ...addedAuth].flatMap((it) => /^digest:(.*)/s.exec(it)?.[1] ?? []);
  const ids = [
    ...infos.map((it) => ({ scheme: it.authScheme, id: it.user })),
    ...digestIds(digests),
  ];
  const access = defaultAccess();
  // Without a login, the server refuses the scheme `auth`.
  const keeps = (permission: number): boolean =>
    acl.some(({ perms, id }) => id.scheme === 'auth' && perms & permission) ||
    access.permits(acl, permission, ids);
  const lost = [
    ...(keeps(Permission.READ) ? [] : ['read the data']),
    ...(keeps(Permission.ADMIN) ? [] : ['change the ACL again']),
  ];
  if (lost.length === 0) return null;
  return `You may lock yourself out: no entry is known to let you ${lost.join(' or ')}. Set this ACL?`;
}

/** Returns whether `after` is no JSON, although `before` is. */
export function breaksJson(before: Uint8Array | null, after: Uint8Array | string): boolean {
  return isJson(Buffer.from(before ?? '').toString()) && !isJson(Buffer.from(after).toString());
}

/** Returns the data of a znode; null if it cannot be read, which must not prevent a write. */
export async function dataIfReadable(client: OkapiClient, path: string): Promise<Buffer | null> {
  return (await client.getData(path).catch(nullIfFailed))?.data ?? null;
}
