import type { Int64 } from 'jute-ts';

/** What `expireSession` needs of a client, which can be of `okapi` or of `okapi-client`. */
export type TestClient = {
  readonly session: { readonly id: Int64 } | null;
  readonly hasEnded: boolean;
  onState(listener: (state: string) => void): () => void;
};

/** Options of `startServer`. */
export type StartServerOptions = {
  /** Number of members, from 1 to 9. Default 1, which is a standalone server. */
  readonly members?: number;
  /**
   * Settings of `zoo.cfg` for each member, as in `{ extendedTypesEnabled: true }` or as lines.
   * Ports, directories and the super user cannot be set.
   */
  readonly config?: Readonly<Record<string, string | number | boolean>> | readonly string[];
};

/** A server or an ensemble for a test. It does not keep the process running. */
export interface TestServer extends AsyncDisposable {
  /** `host:port` of all members, separated by commas, as clients take it. */
  readonly address: string;
  readonly members: readonly TestMember[];
  /** `super:PASSWORD`: the credentials of the scheme `digest` with which no ACL applies. */
  readonly superUser: string;

  /** Resolves with the leader, once there is one. Rejects if too few members run to elect one. */
  leader(): Promise<TestMember>;

  /**
   * Kills the leader, and resolves with that member. If a majority remains, it has a new leader by
   * then.
   */
  killLeader(): Promise<TestMember>;

  /** Closes the connections of all clients. Their sessions remain, and they reconnect. */
  dropConnections(): Promise<void>;

  /**
   * Ends a session as if it had expired, and resolves when its ephemeral znodes are deleted.
   *
   * @param session a client, which has then seen the expiry; or a session id of any client library,
   *   also in hexadecimal
   */
  expireSession(session: TestClient | Int64 | bigint | string): Promise<void>;

  /** Kills all members and deletes their files. It can be called repeatedly. */
  stop(): Promise<void>;
}

/** One process of a {@link TestServer}. */
export interface TestMember {
  /** From 1. */
  readonly id: number;
  /** `host:port` of this member alone. It stays the same after a restart. */
  readonly address: string;
  /** Id of the process; null while the member is killed. */
  readonly pid: number | null;
  /** The log of this member, which `stop` deletes. */
  readonly logFile: string;

  /** Kills the process by SIGKILL, and resolves when it has ended. The data remains. */
  kill(): Promise<void>;

  /**
   * Kills the process if it runs, and starts it on its data. Resolves when it serves clients, or,
   * if too few members run, when it looks for a leader.
   */
  restart(): Promise<void>;

  /** Closes the connections of this member's clients. */
  dropConnections(): Promise<void>;
}
