import { endpointToString } from '../../../client/connect-string.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { pastedWord } from '../../../lib/text/shell-word.ts';
import type { Target, TargetArguments } from '../../command/context.ts';

const REPEATED_OPTIONS = ['server', 'auth', 'auth-file', 'keytab', 'client-configuration'] as const;

/** Returns a command line to paste, with the servers and the login of `args` but no password. */
export function repeatedCommand(words: readonly string[], args: TargetArguments): string {
  const options = REPEATED_OPTIONS.flatMap((name) => {
    const value = args[name];
    if (value === null) return [];
    if (name === 'server') return ['-s', value];
    if (name !== 'auth' || value.startsWith('kerberos')) return [`--${name}`, value];
    // The id of another scheme can be a secret as a whole.
    const user = /^(digest|sasl):[^:]*(?=:|$)/.exec(value)?.[0];
    return user === undefined ? [] : ['--auth', user];
  });
  return ['okapi', ...words, ...options].map(pastedWord).join(' ');
}

/** Returns whether the server of the session has the API of `okapi undo`. */
export async function hasHistory({ endpoint }: OkapiClient, target: Target): Promise<boolean> {
  if (endpoint === null) return false;
  const reply = await target
    .http('GET', '/api/v1/history', endpointToString(endpoint))
    .catch(() => null);
  // Without a path the request is invalid, and reads no log. `http.history=false` gives 403.
  return reply?.status === 400 || reply?.status === 401;
}
