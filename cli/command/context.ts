import type { ClientOptions } from '../../client/client-options.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import type { SystemProperties } from '../../config/config.ts';
import type { EnsemblePorts } from '../../health/ensemble-ports.ts';
import type { ScratchFile } from '../../lib/spool.ts';
import type { ApiClient } from './api-client.ts';
import type { DiskPorts } from './disk-ports.ts';
import type { Environment } from './environment.ts';
import type { VipPorts } from './vip-ports.ts';

/**
 * All that a command can reach. Each `open…` loads its modules when it is called, so that a command
 * pays only for what it uses. `systemContext` makes the real one; a caller can replace any part.
 */
export type Context = Environment & {
  /** The znode from which relative paths start, in the shell. If absent, paths are absolute. */
  readonly workingDirectory?: string;
  /** Opens the access to files of a server: snapshots, logs, checkpoints and backups. */
  openDisk(): Promise<DiskPorts>;
  /**
   * Finds the servers, the TLS settings and the credentials that the options name, without
   * connecting. It can ask for a password. A command can open several targets.
   *
   * @throws InvocationError
   */
  openTarget(args: TargetArguments, options?: TargetOptions): Promise<Target>;
  /** Opens a temporary file. Its methods reject with CommandError. */
  openScratch(): Promise<ScratchFile>;
  /** Opens the access to keepalived's files, and to the network of this machine. */
  openVip(args: VipArguments): Promise<VipPorts>;
};

/** A context whose owner closes it after the last command. */
export type SystemContext = Context & {
  /** Closes the sessions that commands have opened. */
  close(): Promise<void>;
};

/** The values of `CLIENT_OPTIONS` or `SERVER_OPTIONS` that name servers and credentials. */
export type TargetArguments = {
  readonly [Name in keyof typeof NO_TARGET]: string | null;
} & { readonly 'token-file'?: string | null; readonly systemProperties: SystemProperties };

/** For a command that declares only some of these options. */
export const NO_TARGET = {
  server: null,
  auth: null,
  'auth-file': null,
  keytab: null,
  'client-configuration': null,
} as const;

export type VipArguments = Pick<TargetArguments, 'systemProperties'> & Partial<TargetArguments>;

export type TargetOptions = {
  /** Whether the command concerns one server, which a list of servers cannot choose. */
  readonly isOneServer?: boolean;
  /** Connect string in the place of `--server` and of the client configuration. */
  readonly servers?: string;
  /** Sources of `scheme:id` that belong to other servers: `$OKAPI_AUTH`, `okapi.authFile`. */
  readonly ignoredAuth?: readonly ('variable' | 'configuration')[];
  /** Limit for each request of a session; default 30 s. */
  readonly requestTimeoutMs?: number;
  /** Further options of the sessions. */
  readonly sessionOptions?: Pick<ClientOptions, 'sessionTimeoutMs' | 'reopenSession'>;
};

/** The servers that a command works on, with its credentials. */
export type Target = {
  /** As in `zk1:2181,zk2:2181/chroot`; null if nothing names servers: {@link DEFAULT_SERVER}. */
  readonly connectString: string | null;
  /** The identity that a session adds, as in `digest:bob:password`; null if there is none. */
  readonly auth: string | null;
  /** Further identities of the session, from `addauth` in the shell. */
  readonly addedAuth?: readonly string[];
  /**
   * Opens a session, and logs in. The owner of the context closes the session.
   *
   * @throws CommandError if no server accepts it
   */
  connect(): Promise<OkapiClient>;
  /**
   * Sends an HTTP request to the first server, or to another one.
   *
   * @throws CommandError if there is no reply
   */
  http(method: 'GET' | 'POST', path: string, server?: string): Promise<HttpAnswer>;
  /**
   * Gets a reply of any size from a server, and passes it to `read` while it arrives.
   *
   * @throws CommandError if there is no reply
   */
  download<T>(path: string, server: string, read: (reply: Download) => Promise<T>): Promise<T>;
  /**
   * Opens the API of an Okapi server, with the identities of a session.
   *
   * @param session stays open while the API is used; default: a new one, as from `connect`
   * @throws CommandError if the server has no API
   */
  openApi(session?: OkapiClient): Promise<ApiClient>;
  /** Opens a session with one member, as in `zk2:2181`, and then its API; see `openApi`. */
  openApiOf(server: string): Promise<ApiClient>;
  /**
   * Prepares many HTTP requests to each server. Token and certificates may change meanwhile.
   *
   * @throws InvocationError if the credentials cannot be used for HTTP
   */
  openLinks(): Promise<ServerLinks>;
  /** Asks servers about themselves, without credentials. */
  readonly servers: EnsemblePorts;
};

/** Resolves the names of the servers, and returns a link for each address. Never rejects. */
export type ServerLinks = () => Promise<ReadonlyMap<string, HttpLink>>;

/** A keep-alive connection to one server. It need not be closed. */
export interface HttpLink {
  /**
   * Sends a request that is safe to repeat. Rejects with the reason if the connection fails, or is
   * silent for `silenceMs`.
   */
  post(path: string, silenceMs: number): Promise<LinkReply>;
}

export type LinkReply = { readonly status: number; readonly body: Buffer };

/** Reply of a server to an HTTP request on its client port. */
export type HttpAnswer = {
  readonly status: number;
  readonly headers?: Readonly<Record<string, unknown>>;
  readonly text: string;
};

/** An HTTP reply. Read either `body` or `text`; both throw CommandError if it is cut off. */
export type Download = {
  readonly status: number;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly body: AsyncIterable<Buffer>;
  text(): Promise<string>;
};

/** A target with the environment, for commands that pass both to many steps. */
export type TargetPorts = Environment & Target;

/** Names the servers of a command without `--server`, before the client configuration does. */
export const SERVER_VARIABLE = 'OKAPI_SERVER';

export const DEFAULT_SERVER = 'localhost:2181';

/** Opens a session with the servers that the options name. Check the operands first. */
export async function connect(args: TargetArguments, context: Context): Promise<OkapiClient> {
  return (await context.openTarget(args)).connect();
}

/** Opens the target that the options name, and joins it with the environment. */
export async function openTargetPorts(
  args: TargetArguments,
  context: Context,
  options: TargetOptions = {},
): Promise<TargetPorts> {
  return { ...context, ...(await context.openTarget(args, options)) };
}
