/** Formats of files with keys and certificates. */
export type StoreType = 'JKS' | 'PEM' | 'PKCS12';

/** A file with a key and its certificates, or with trusted certificates. */
export type StoreFile = {
  readonly path: string;
  /** Configured format, or null. It has no effect, as the content tells the format. */
  readonly type: StoreType | null;
  /** '' if the file is not encrypted. */
  readonly password: string;
  /** File with the password, which takes precedence; absent if there is none. */
  readonly passwordPath?: string;
  /** Name of the JVM flag that names the file; absent if a key `ssl.*` does. */
  readonly flag?: string;
};

export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3';

/** How a program authenticates itself and others by certificates. */
export type TlsSettings = {
  /** Own key and certificate; null if there is none. */
  readonly keyStore: StoreFile | null;
  /** Certificates that are trusted, or whose holders sign trusted ones; null for public ones. */
  readonly trustStore: StoreFile | null;
  /** Replaces `keyStore` for outgoing connections. */
  readonly clientKeyStore?: StoreFile;
  /** Replaces `trustStore` for incoming connections. */
  readonly serverTrustStore?: StoreFile;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** Permitted cipher suites by Java's names; null for those of Apache ZooKeeper. */
  readonly cipherSuites: readonly string[] | null;
  /** Permitted groups of the key exchange by OpenSSL's names; absent for the defaults. */
  readonly groups?: readonly string[];
  /** Whether certificates and revocation lists may be signed with SHA-1. */
  readonly allowSha1?: boolean;
  /** Where revocation lists come from; absent if revocation is not checked. */
  readonly revocation?: RevocationSettings;
  /** File with security properties of Java, which must not restrict TLS. */
  readonly securityFile?: string;
};

export type RevocationSettings = {
  /** File with lists; null if there is none. */
  readonly path: string | null;
  /** Whether lists are downloaded from the distribution points of certificates. */
  readonly fetches: boolean;
};

/** The revocation lists against which certificates are checked. */
export type Revocation = {
  /** Lists in DER. */
  readonly lists: readonly Uint8Array[];
  /** Whether a list that is not among them is downloaded from a distribution point. */
  readonly fetches: boolean;
  /** Memory of `createNextUpdates`; absent if no metric needs it. */
  readonly nextUpdates?: SharedArrayBuffer;
};

/** A private key, not encrypted, and its certificate followed by those of its issuers; in PEM. */
export type OwnKey = { readonly key: string; readonly cert: string };

/**
 * Content of these files and the other settings, as Node.js takes them for a connection. All values
 * can be passed to another thread.
 */
export type TlsContext = {
  /** Private key in PEM, not encrypted. */
  readonly key?: string;
  /** Own certificate in PEM, followed by those of its issuers. */
  readonly cert?: string;
  /** What replaces the other fields for outgoing connections. */
  readonly asClient?: Partial<OwnKey> & { readonly ca?: string[] };
  /** Number of keys in `keyStore`; absent unless one of the key stores has several. */
  readonly keyCount?: number;
  /** Trusted certificates in PEM. */
  readonly ca?: string[];
  /** Trusts the certificates in `ca` even if they are issued by an authority that is not there. */
  readonly allowPartialTrustChain?: boolean;
  readonly ciphers?: string;
  readonly ecdhCurve?: string;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** Whether certificates and revocation lists may be signed with SHA-1. */
  readonly allowSha1?: boolean;
  /** Absent if revocation is not checked. */
  readonly revocation?: Revocation;
};

/** Returns the context for connections to servers. */
export function toClientContext({ asClient, keyCount: _, ...context }: TlsContext): TlsContext {
  return { ...context, ...asClient };
}

/** Returns the trust store that verifies the certificates of incoming connections. */
export function incomingTrustStore(settings: TlsSettings): StoreFile | null {
  return settings.serverTrustStore ?? settings.trustStore;
}

/** Returns the key store whose certificate outgoing connections present. */
export function outgoingKeyStore(settings: TlsSettings): StoreFile | null {
  return settings.clientKeyStore ?? settings.keyStore;
}

/** The ports that have a context of their own. */
export type TlsUse = 'client' | 'quorum' | 'admin';
