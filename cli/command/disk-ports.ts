import type { Bucket, Currency } from '../../backup/ports.ts';
import type { ClientKerberos, EnsembleConfig } from '../../config/config-type.ts';
import type { JavaProcess } from '../../config/flags/apache-settings.ts';
import type { Network } from '../../election/ports.ts';
import type { MemberSettings } from '../../health/member-report.ts';
import type { SrvrAnswer } from '../../health/srvr-answer.ts';
import type { Log } from '../../lib/log.ts';
import type { ScratchFile } from '../../lib/spool.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { LoginError } from '../../security/kerberos/login-error.ts';
import type { TicketError } from '../../security/kerberos/ticket-error.ts';
import type { TlsSettings } from '../../security/tls/tls-settings.ts';
import type { StartMachine } from '../../server/ops/startup/start-machine.ts';
import type { CheckpointsUnavailableError } from '../../storage/checkpoints-unavailable-error.ts';
import type { CheckpointStore, Disk, LogClock } from '../../storage/ports.ts';
import type { GzipCodec } from '../../storage/snapshot/snapshot-stream.ts';
import type { Environment } from './environment.ts';

/** What commands on the files of a server use; `Context.openDisk` returns it. */
export type DiskPorts = Environment & {
  readonly disk: Disk;
  readonly clock: LogClock;
  /** Prints warnings and errors on standard error, and drops the rest. */
  readonly log: Log;
  readonly gzip: GzipCodec;
  /** As in HistoryPorts. */
  readonly openScratch?: () => Promise<ScratchFile>;
  /** Returns the store of checkpoints in a directory, not opened yet. */
  checkpoints(directory: string, options: CheckpointAccess): CheckpointStore;
  /**
   * Returns the objects at `s3://bucket/prefix`, without a request to the store.
   *
   * @throws InvocationError if the URL or the configured endpoint is invalid
   */
  openBucket(url: string): Promise<Bucket>;
  /** Random bits for `DataTreeOptions.hashSeed`. */
  readonly hashSeed: number;
  /**
   * Returns the process that locks a directory (`Disk.lockDirectory`), as in `process 4711`; null
   * if none does.
   */
  directoryUser(directory: string): Promise<string | null>;
  /** Returns the process of Apache ZooKeeper that writes a log in a directory, if one is known. */
  javaWriter(directory: string): Promise<number | null>;
  /** Asks the Okapi server that uses a `version-2` directory; null if none answers there. */
  askCommits(snapDir: string): Promise<Currency | null>;
  /** Returns when a file was last written, in ms since 1970; null if it does not exist. */
  modifiedMs(path: string): number | null;
  /** Whether every user of the machine can read data in this `dataDir` or `dataLogDir`. */
  hasOpenData(dataDir: string): Promise<boolean>;
  isOpenFile(dataDir: string, name: string): Promise<boolean>;
  readonly hostName: string;
  readonly machine: ToolMachine;
  /** Returns the zoo.cfg that `okapi start` uses. @throws InvocationError if there is none */
  defaultConfigFile(): Promise<string>;
};

export type CheckpointAccess = {
  /** Whether nothing is written, except LMDB's list of readers, by which a server detects them. */
  readonly readOnly: boolean;
  /**
   * Whether it is certain that no server uses the store, so that not even that list is written.
   * Default false.
   */
  readonly isUnused?: boolean;
};

/** Properties of the machine that matter before a server starts. */
export interface ToolMachine extends StartMachine {
  /** Memory in bytes of the machine, or of the container. */
  readonly memoryBytes: number;
  /** Sends `srvr` to a server; never rejects. */
  askServer(place: ClientEndpoint): Promise<SrvrAnswer>;
  /**
   * Returns the networks with which a member of this ensemble dials election ports.
   *
   * @throws CommandError if the files of TLS cannot be used
   */
  electionNetworks(ensemble: EnsembleConfig, log: Log): Promise<ElectionNetworks>;
  /** Asks the KDC for a ticket for the server, and tries its keytab. Returns the failure. */
  serviceKeyProblem(kerberos: ClientKerberos): Promise<LoginError | TicketError | null>;
  /** Asks the KDC for a ticket for each member, if they use Kerberos. Returns the failures. */
  peerTicketProblems(ensemble: EnsembleConfig): Promise<readonly LoginError[]>;
  /** Returns a path that does not depend on the current directory. */
  absolutePath(path: string): string;
  /**
   * Opens and closes a session, which takes a quorum. Resolves with a zxid of the server that
   * covers all earlier commits; with null if there is no session in time.
   */
  passQuorum(place: ClientEndpoint): Promise<Zxid | null>;
  /** Sends a four-letter word to a server. Resolves with null if there is no reply. */
  askWord(place: ClientEndpoint, word: string): Promise<string | null>;
  /** Returns the server process that listens at an IP address; null if none is seen. */
  listener(place: ClientEndpoint): number | null;
  /** Resolves with null if a process is hidden, or is no JVM. */
  javaProcess(pid: number): Promise<JavaProcess | null>;
  /** Resolves with the reply of Apache's AdminServer to a command; null if there is none. */
  askAdminServer(
    address: { readonly host: string; readonly port: number },
    path: string,
  ): Promise<Readonly<Record<string, unknown>> | null>;
  /** Asks a member with the token of a server on this machine. Resolves with null if that fails. */
  askSettings(place: ClientEndpoint): Promise<MemberSettings | null>;
  /**
   * Returns the reason why a server cannot make checkpoints in a directory, which need not exist
   * yet; null if none is found. Writes a small checkpoint to the temporary directory, and, if `dir`
   * is on a network or shared file system, another one there for a moment.
   */
  checkpointRefusal(dir: string): Promise<CheckpointsUnavailableError | null>;
}

/** Connections to election ports. */
export type ElectionNetworks = {
  /** With TLS and SASL, as configured. */
  readonly secured: Network;
  readonly plain: Network;
  /** Returns a random integer below 2^32. */
  readonly newNonce: () => number;
};

/** Where a server accepts clients. */
export type ClientEndpoint = {
  /** Null for all addresses of its machine. */
  readonly host: string | null;
  readonly port: number;
  /** Keys and certificates of the server if the port expects TLS; null for plain text. */
  readonly tls: TlsSettings | null;
};
