import { digestMd5Login } from '../../security/sasl/digest-md5/digest-md5-login.ts';
import { DigestMd5Server } from '../../security/sasl/digest-md5/digest-md5-server.ts';
import type { SaslLogin, SaslServer } from '../../security/sasl/mechanism.ts';
import type { QuorumConfig } from '../membership/quorum-config.ts';
import type { ServerId } from '../membership/server-id.ts';

/** How the servers of an ensemble authenticate among themselves by SASL. */
export type SaslPeers = {
  /** Whether all who connect must authenticate. */
  readonly isRequired: boolean;
  readonly acceptor: PeerAcceptor;
  /** As whom this server authenticates when it connects; null if it does not. */
  readonly login: SaslLogin | null;
};

/** Authenticates the servers that connect. */
export type PeerAcceptor = {
  newExchange(): SaslServer;
  /**
   * Returns why an authenticated name may not act as a server; null if it may. Absent if all names
   * may act as any server.
   *
   * @param sid the claimed id; null if none is claimed, or not yet
   */
  readonly refusalOf?: (name: string, sid: ServerId | null) => string | null;
};

/** The sides of a server that use Kerberos. */
export interface PeerKerberos {
  /** Null if those who connect use passwords. */
  readonly acceptor: PeerAcceptor | null;
  /** Null if this server uses a password, or does not authenticate. */
  readonly login: SaslLogin | null;
  /** Time until the first ticket for another member ends; null if no tickets are needed. */
  readonly remainingMs: number | null;
  /** Sets the members, for which tickets are fetched ahead. By default, only they are admitted. */
  setMembers(configs: readonly QuorumConfig[], admitted?: readonly QuorumConfig[]): void;
  /** Sets the function that is called when a ticket has come after a failure to get it. */
  onTicketsBack(listener: () => void): void;
  /** Ends all timers and requests. */
  close(): void;
}

export type PeerPasswords = {
  readonly isRequired: boolean;
  /** Passwords of those who connect, by user. */
  readonly users: ReadonlyMap<string, string>;
  /** As whom this server authenticates when it connects; null if it has no password. */
  readonly own: { readonly user: string; readonly password: string } | null;
};

/**
 * Port of a connection. On the election port, the initial message precedes the authentication; on
 * the quorum port, nothing does.
 */
export type PeerPort = 'election' | 'quorum';

/** Names that Apache's servers use with DIGEST-MD5. */
const QUORUM_SASL = { protocol: 'zookeeper-quorum', serverName: 'zk-quorum-sasl-md5' } as const;

/**
 * Returns the mechanisms of both sides: Kerberos where it is configured, else DIGEST-MD5.
 *
 * @param newNonce returns an unpredictable text, never the same twice
 * @param current returns the passwords for an exchange, if they can change
 */
export function saslPeersOf(
  passwords: PeerPasswords,
  kerberos: Pick<PeerKerberos, 'acceptor' | 'login'> | null,
  newNonce: () => string,
  current: () => Pick<PeerPasswords, 'users' | 'own'> = () => passwords,
): SaslPeers {
  const passwordOf = (user: string): string | undefined => current().users.get(user);
  const passwordLogin: SaslLogin = {
    begin: (host) => {
      const own = current().own!;
      const rejection = `the server rejects the user ${own.user}`;
      return digestMd5Login({ ...QUORUM_SASL, ...own, rejection }, newNonce).begin(host);
    },
  };
  return {
    isRequired: passwords.isRequired,
    acceptor: kerberos?.acceptor ?? {
      newExchange: () => new DigestMd5Server({ ...QUORUM_SASL, nonce: newNonce(), passwordOf }),
    },
    login: kerberos?.login ?? (passwords.own && passwordLogin),
  };
}
