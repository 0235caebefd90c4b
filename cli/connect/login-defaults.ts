/** What a client configuration says besides TLS. A field is null if its key is absent. */
export type LoginDefaults = {
  /** Connect string for commands without `--server`. */
  readonly servers: string | null;
  /** File with `scheme:id`. */
  readonly authFile: string | null;
  /** File with the token for HTTP. */
  readonly tokenFile: string | null;
  readonly jaasFile: string | null;
  /** Section of the JAAS file. */
  readonly jaasSection: string | null;
  /** Value of `zookeeper.sasl.client`; `false` disables the JAAS file. */
  readonly saslClient: string | null;
  /** Values of the keys in `KERBEROS_KEYS` that are present, by key. */
  readonly kerberos: ReadonlyMap<string, string>;
};

export const NO_DEFAULTS: LoginDefaults = {
  servers: null,
  authFile: null,
  tokenFile: null,
  jaasFile: null,
  jaasSection: null,
  saslClient: null,
  kerberos: new Map(),
};

/** Properties of Apache's client that concern Kerberos. */
export const KERBEROS_KEYS = {
  serverPrincipal: 'zookeeper.server.principal',
  serverRealm: 'zookeeper.server.realm',
  serviceName: 'zookeeper.sasl.client.username',
  canonicalize: 'zookeeper.sasl.client.canonicalize.hostname',
  krb5Conf: 'java.security.krb5.conf',
} as const;
