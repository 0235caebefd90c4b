import type { Config } from '../../config/config-type.ts';
import {
  type Passwords,
  passwordsOf,
  reloadPasswords,
} from '../../config/sasl/reload-passwords.ts';
import { decodeText } from '../../lib/decode-text.ts';
import { FollowedFile } from '../../lib/io/followed-file.ts';
import type { Log } from '../../lib/log.ts';
import type { ReplayCache } from '../../security/kerberos/replay-cache.ts';
import type { SaslCredentials } from '../clients/auth/sasl-exchanges.ts';

type Users = ReadonlyMap<string, string>;

/** Room for 100,000 users. */
const MAX_JAAS_BYTES = 16 * 1024 * 1024;

/**
 * Follows the passwords in the JAAS file, and the keytab for clients. Returns null without a JAAS
 * file. `stop` ends the polling.
 *
 * @param logs `clientLog` is for what clients can cause
 * @param replays the logins that other ports of this server have seen
 */
export async function followSaslCredentials(
  config: Pick<Config, 'sasl' | 'ensemble'>,
  logs: { readonly log: Log; readonly clientLog: Log },
  replays?: ReplayCache,
): Promise<(SaslCredentials & { readonly stop: () => void }) | null> {
  const { jaas, kerberos, names } = config.sasl;
  if (jaas === null) return null;
  const tickets =
    kerberos &&
    (await import('./kerberos-clients.ts')).acceptKerberosClients(kerberos, names, logs, replays);
  const { log } = logs;
  const initial = passwordsOf(config);
  const file = new FollowedFile<Passwords>({
    path: jaas.path,
    initial,
    maxBytes: MAX_JAAS_BYTES,
    parse: (bytes) => reloadPasswords(decodeText(bytes), config),
    onRead: (read, previous) => {
      const before = usersByRole(previous);
      for (const [role, users] of usersByRole(read)) {
        const changes = changesOf(users, before.get(role)!);
        if (Object.values(changes).every((changed) => changed.length === 0)) continue;
        log.info({ file: jaas.path, of: role, ...changes }, 'reloaded the users of the JAAS file');
      }
    },
    onProblem: (reason) =>
      log.warn(
        { file: jaas.path, reason },
        'cannot reload the JAAS file; the previous users stay in use; correct the file',
      ),
  });
  const { clients, peers } = initial;
  const hasPasswords = clients !== null || peers.users.size > 0 || peers.own !== null;
  const stopPolling = hasPasswords ? file.poll() : null;
  return {
    passwords: () => (hasPasswords ? file.current() : initial),
    newGssapiServer: tickets?.newGssapiServer ?? null,
    stop: () => {
      stopPolling?.();
      tickets?.stop();
    },
  };
}

function usersByRole({ clients, peers: { users, own } }: Passwords): ReadonlyMap<string, Users> {
  return new Map([
    ['clients', clients ?? new Map()],
    ['other servers', users],
    ['this server', new Map(own === null ? [] : [[own.user, own.password]])],
  ]);
}

function changesOf(users: Users, previous: Users): Readonly<Record<string, readonly string[]>> {
  const names = [...users.keys()];
  return {
    added: names.filter((name) => !previous.has(name)),
    changed: names.filter((name) => previous.has(name) && previous.get(name) !== users.get(name)),
    removed: [...previous.keys()].filter((name) => !users.has(name)),
  };
}
