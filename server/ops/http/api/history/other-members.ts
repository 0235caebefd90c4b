/** The other members of a server's ensemble, as sources of authors. */

import type { OtherMembers } from '../../../../../history/reader/history.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { type HistoryCall, targetOf } from '../../../../../subtree/api/api-query.ts';
import type { ApiAuthors } from '../../../../../subtree/api/api-types.ts';
import type { AskedMembers, MemberReply } from '../ensemble/ensemble-port.ts';
import { runnerApi } from './runner-api.ts';

/**
 * Returns sources that answer `authors` alone. Another member would judge the ACLs of old values by
 * the address of this server, and not by that of the caller.
 */
export function authorSources({ members, unreachable }: AskedMembers): OtherMembers {
  const sources = members.map(({ name, get }) => {
    const api = runnerApi(async function* (call: HistoryCall) {
      const reply = call.route === 'authors' ? await get(targetOf(call)) : null;
      const authors = reply === null ? null : authorsIn(reply);
      if (authors === null) throw new ApiError('UNAVAILABLE', `${name} cannot be queried`);
      yield Buffer.from(JSON.stringify({ authors }));
    });
    return { name, api };
  });
  return { sources, unreachable };
}

function authorsIn(reply: MemberReply): ApiAuthors['authors'] | null {
  if ('problem' in reply || reply.status !== 200) return null;
  try {
    const { authors } = JSON.parse(reply.text) as ApiAuthors;
    return authors.every((it) => it === null || Array.isArray(it.users)) ? authors : null;
  } catch {
    return null;
  }
}
