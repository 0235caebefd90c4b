import { digestId } from '../../client/digest-id.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import type { ClientInfo, Id } from '../../protocol/generated/data.ts';
import { type UndoUser, userOfIds } from '../../znodes/undo/undo-steps.ts';

/**
 * Returns the user of a session. Rights that only the server can judge, such as those of a network
 * or of a super user of SASL, count as not certain.
 *
 * @param auth the identity that the session has added, as in `digest:bob:password`
 */
export async function undoUserOf(client: OkapiClient, auth: string | null): Promise<UndoUser> {
  const [, name, password] = /^digest:([^:]*):(.*)$/s.exec(auth ?? '') ?? [];
  const infos = await identitiesOf(client);
  const ids: Id[] = [
    ...(name === undefined ? [] : [{ scheme: 'digest', id: digestId(name, password!) }]),
    ...infos
      .filter(({ authScheme }) => authScheme !== 'digest')
      .map(({ authScheme, user }) => ({ scheme: authScheme, id: user })),
  ];
  return userOfIds(ids);
}

/** Asks whoAmI. Apache ZooKeeper before 3.7 lacks it, and closes the connection. */
export async function identitiesOf(client: OkapiClient): Promise<readonly ClientInfo[]> {
  try {
    return await client.whoAmI();
  } catch {
    await client.whenConnected();
    return [];
  }
}
