/** What drain, hand-over and the end of a session share: they need admin credentials. */
import type { VNode } from 'preact';
import type { ApiActions, ApiDone } from '../../server/ops/http/api/ensemble-types.ts';
import { me } from '../api/caller.ts';
import { post } from '../api/client.ts';
import { Notice } from '../ui/notices.tsx';
import { marked } from '../ui/text.tsx';
import { toast } from '../ui/toast.tsx';

/** Returns whether the caller has admin credentials, or can get them by a login. */
export function canBeAdmin(): boolean {
  if (me.value === undefined) return false;
  const { logins, hasSuperUser } = me.value.console;
  return me.value.hasProof || logins.includes('token') || (hasSuperUser && logins.length > 0);
}

/** Says what to do if no login gives admin credentials. */
export function NeedsAdmin(): VNode | null {
  if (canBeAdmin()) return null;
  return (
    <Notice>
      This requires the operator token. Run <code>okapi console</code> on a server’s machine, or
      with <code>--token-file</code>.
    </Notice>
  );
}

/** Sends an action, and reports its result. Throws ApiFailure. */
export async function act<R extends keyof ApiActions>(
  route: R,
  body: ApiActions[R],
): Promise<void> {
  toast(marked((await post<ApiDone>(route, body)).message));
}
