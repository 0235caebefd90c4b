import type { TlsVersion } from '../security/tls/tls-settings.ts';

/** Text in PEM, as a file contains it. */
export type Pem = string | Uint8Array;

/** What `checkServerIdentity` can examine; Node.js passes further fields. */
export type ServerCertificate = {
  /** Names and addresses, as in `DNS:zk1.example, IP Address:10.0.0.1`. */
  readonly subjectaltname?: string | undefined;
  /** SHA-256 of the certificate, as in `0A:1B:…`. */
  readonly fingerprint256: string;
  /** The certificate in DER. */
  readonly raw: Uint8Array;
};

/** How a client uses TLS. The options have the names and defaults of `tls.connect` in Node.js. */
export type TlsOptions = {
  /**
   * Certificates that are trusted, or whose holders sign trusted ones. Default: the public
   * authorities that Node.js knows.
   */
  readonly ca?: Pem | readonly Pem[];
  /** Whether `ca` can contain certificates that others have issued. Default false. */
  readonly allowPartialTrustChain?: boolean;
  /**
   * Whether certificates must also pass the rules of Java. As there, a server whose own certificate
   * is in `ca` is then trusted even after that has expired. Default false.
   */
  readonly trustsAsJava?: boolean;
  /**
   * With `trustsAsJava` or `revocation`: whether certificates and lists may be signed with SHA-1.
   * OpenSSL then needs `@SECLEVEL=0` in `ciphers`. Default false.
   */
  readonly allowSha1?: boolean;
  /**
   * Rejects servers whose certificates are revoked, or have no valid revocation list. Needs `ca`,
   * and implies `trustsAsJava`. Default: no such check.
   */
  readonly revocation?: {
    /** Content of files with revocation lists, in PEM or DER. */
    readonly lists?: readonly Pem[];
    /** Whether other lists are downloaded from the distribution points. Default false. */
    readonly fetches?: boolean;
  };
  /** Certificate of this client, followed by those of its issuers, for servers that require one. */
  readonly cert?: Pem | readonly Pem[];
  /** Private key of `cert`. */
  readonly key?: Pem;
  /** Password of `key` or `pfx`. */
  readonly passphrase?: string;
  /** Content of a PKCS #12 file with key and certificates, in place of `cert` and `key`. */
  readonly pfx?: Uint8Array;
  /** Default TLSv1.2. */
  readonly minVersion?: TlsVersion;
  /** Default TLSv1.3. */
  readonly maxVersion?: TlsVersion;
  /** Permitted cipher suites by OpenSSL's names, separated by colons. */
  readonly ciphers?: string;
  /** Permitted groups of the key exchange by OpenSSL's names, separated by colons. */
  readonly ecdhCurve?: string;
  /**
   * Name that the certificate of every server must contain. Default: the host that the connect
   * string names.
   */
  readonly servername?: string;
  /**
   * Whether the certificate of the server is checked. Default true. **If false, anybody can pretend
   * to be the server.**
   */
  readonly rejectUnauthorized?: boolean;
  /**
   * Replaces the check that the certificate contains the name of the host. Returns the reason for
   * rejecting it; undefined to accept it.
   */
  checkServerIdentity?(host: string, certificate: ServerCertificate): Error | undefined;
};

/** The options for TLS cannot be used, for instance because a certificate is not in PEM. */
export class TlsOptionsError extends Error {
  override readonly name: string = 'TlsOptionsError';
}
