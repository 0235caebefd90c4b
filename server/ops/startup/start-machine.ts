import type { Certificate } from '../../../security/tls/certificate.ts';
import type { Distrust } from '../../../security/tls/certificate-rules.ts';
import type { Deadlines } from '../../../security/tls/deadlines.ts';
import type { TlsSettings } from '../../../security/tls/tls-settings.ts';
import type { TokenFacts } from '../http/token.ts';
import type { ProcessResources } from './process-resources.ts';

/** Permissions of this process on a file or directory. */
export type PathAccess = {
  readonly kind: 'directory' | 'file';
  /**
   * For a directory: whether its names can be read; `isWritable`: whether files can be created and
   * removed.
   */
  readonly isReadable: boolean;
  readonly isWritable: boolean;
  readonly isOnReadOnlyDisk: boolean;
  /** User id. */
  readonly owner: number;
};

/** Result of inspecting a path. */
export type PathFacts =
  | PathAccess
  | { readonly kind: 'missing' }
  /** A link whose target does not exist. */
  | { readonly kind: 'dangling link'; readonly target: string }
  /** This user cannot see the path. */
  | { readonly kind: 'hidden' };

/** Reason why a server cannot listen on an address. */
export type ListenProblem =
  /** Another process listens there. */
  | 'in use'
  /** The address is of another machine. */
  | 'not here'
  /** Ports below 1024 need a privilege. */
  | 'not permitted'
  | 'impossible';

/** The certificate that this server shows as one side of a connection. */
export type OwnCertificate = {
  readonly certificate: Certificate;
  /** Why a peer with the same trust store refuses it, apart from its names; else null. */
  readonly distrust: Distrust | null;
};

/** What the files of TLS contain. */
export type TlsFacts =
  | {
      readonly kind: 'usable';
      readonly deadlines: Deadlines;
      /** Number of certificates with a key in the key store. */
      readonly keyCount: number;
      /** What a handshake of the server with itself has shown; absent without one. */
      readonly own?: { readonly server: OwnCertificate; readonly client: OwnCertificate };
      /** Why that handshake has failed; absent if it has not. */
      readonly handshakeFailure?: string;
      /** Time of the examination, in ms since 1970. */
      readonly nowMs: number;
    }
  | {
      readonly kind: 'unusable';
      /** The file, why it cannot be used, and what to do. */
      readonly reason: string;
    };

/** Properties of the machine that matter before a server starts. `server/io/` has the real one. */
export interface StartMachine {
  inspect(path: string): Promise<PathFacts>;
  /** Returns whether something is mounted at a path; false if that is not known. */
  isMountPoint(path: string): Promise<boolean>;
  /**
   * Listens on an address for a moment.
   *
   * @param host an address, not a name; null for all interfaces
   * @param port 0 for any port, to check only the address
   */
  tryListening(host: string | null, port: number): Promise<ListenProblem | null>;
  /** Returns the name of an address by a reverse look-up; null if it has none. */
  nameOf(address: string): Promise<string | null>;
  /** Returns the address from which this machine connects to another; null without a route. */
  sourceAddress(target: string): Promise<string | null>;
  /** Returns the addresses of a name; none if it cannot be resolved soon. */
  resolve(host: string): Promise<readonly string[]>;
  /** Reads the files that `settings` names. */
  readTls(settings: TlsSettings): Promise<TlsFacts>;
  /** Reads the file of `http.tokenFile`. */
  readToken(path: string): TokenFacts;
  /** Reads how much of the machine this process may use. */
  resources(): ProcessResources;
  /** Limit of open files and connections of this process; null if it is unknown. */
  readonly openFileLimit: number | null;
  /** User id of this process; null if the platform has none. */
  readonly userId: number | null;
}
