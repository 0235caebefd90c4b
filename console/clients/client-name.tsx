import type { VNode } from 'preact';
import type { ApiClient } from '../../server/ops/http/api/ensemble-types.ts';
import { href } from '../frame/router.ts';
import { memberLabel } from '../text/member-label.ts';
import { NameLink, User } from '../ui/text.tsx';

/** A link to a session, by the address of its client if that is known. */
export function ClientLink({ client }: { readonly client: ApiClient }): VNode {
  return (
    <NameLink
      href={href('clients', { session: client.session })}
      title={`Session ${client.session}`}
      text={client.address ?? client.session}
    />
  );
}

/** The users of a client. */
export function Users({ users }: Pick<ApiClient, 'users'>): VNode {
  return (
    <span class="users">
      {users?.map((user) => (
        <span key={user}>
          <User id={user} />
        </span>
      ))}
    </span>
  );
}

/** Returns the member to which a client is connected; the empty text if that is unknown. */
export function memberOf({ server, serverId }: ApiClient): string {
  return server === null ? '' : memberLabel({ id: serverId, name: server });
}
