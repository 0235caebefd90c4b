import type { ACL } from '../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE } from '../protocol/permission.ts';
import { parseConnectString, type Servers, toConnectString } from './connect-string.ts';
import type { Credentials } from './credentials.ts';
import type { SaslOptions } from './sasl-options.ts';
import type { SessionIdentity, SessionOptions } from './session/session-events.ts';
import type { TlsOptions } from './tls-options.ts';
import { toZxid } from './zxid.ts';

/** Limits of sending requests again. The delays are those of reconnecting. */
export type RetryPolicy = {
  /** How many lost connections one request outlasts; Infinity for all. Default 5. */
  readonly maxRetries?: number | undefined;
};

/** Options of a client; all but `servers` have defaults. `S` is the type of `servers`. */
export type ClientOptions<S extends Servers = string> = {
  /** `host:port,host:port/chroot`, or `['host:port', 'host:port/chroot']`. */
  readonly servers: S;
  /**
   * Identities of the session, as of `addAuth`, in force before the first request on every
   * connection. If a server rejects one, the session ends (`authFailed`).
   */
  readonly auth?: Credentials | readonly Credentials[] | undefined;
  /**
   * Whether to use TLS, or how. The certificate of a server must contain the host that `servers`
   * names. Default false.
   */
  readonly tls?: TlsOptions | boolean;
  /**
   * User and password of the server's JAAS file, for SASL with DIGEST-MD5, or a login by Kerberos.
   * If the servers reject it, the session ends (`authFailed`).
   */
  readonly sasl?: SaslOptions;
  /**
   * ACL of every znode that this client or one of its recipes creates without the option `acl`.
   * Default: everybody has all permissions.
   */
  readonly defaultAcl?: readonly ACL[] | undefined;
  /** Requested session timeout; the server grants one within its limits. Default 30 000. */
  readonly sessionTimeoutMs?: number;
  /** Time until a request without a reply fails with REQUESTTIMEOUT; default no limit. */
  readonly requestTimeoutMs?: number;
  /**
   * Time that a server has to accept the session once the connection is open, for ensembles with
   * slow disks. By default, connecting and handshake share a part of the session timeout.
   */
  readonly handshakeTimeoutMs?: number;
  /**
   * How often in a row servers may close the connection in place of the same reply, as they do for
   * the name of another ensemble or an oversized request. Each server is tried at least once. A
   * login then ends the session (`authFailed`), and a request fails with a CONNECTIONLOSS whose
   * `cause` is a RangeError. By default there is no limit.
   */
  readonly maxRefusals?: number;
  /** Upper limit of the random delay before the first attempt to reconnect. Default 200. */
  readonly reconnectMinMs?: number;
  /** Upper limit of this delay, which doubles with every round of failures. Default 2000. */
  readonly reconnectMaxMs?: number;
  /**
   * Longest message in both directions, as the server's `jute.maxbuffer`. Default 0xfffff (1 MiB −
   * 1).
   */
  readonly maxFrameBytes?: number;
  /** Longest reply, if it can exceed `maxFrameBytes`. A list can always have 128 MiB. */
  readonly maxReplyBytes?: number;
  /** Limit of pending requests; further ones fail with THROTTLEDOP. Default 100 000. */
  readonly maxPendingCount?: number;
  /** Whether to accept a server that has lost its quorum and serves reads only. Default false. */
  readonly readOnly?: boolean;
  /** Session to resume (`client.session` of an earlier client) instead of opening a new one. */
  readonly resume?: SessionIdentity;
  /**
   * Whether to send reads again whose connection was lost before the reply, or how often. A write
   * is sent again only with its own option `retry`. Default false.
   */
  readonly retryPolicy?: RetryPolicy | boolean;
  /**
   * Whether to open a new session when this one has expired, with the same identities and
   * persistent watches. Pending requests fail; ephemeral nodes and one-shot watches are gone. See
   * `onNewSession`. Default false.
   */
  readonly reopenSession?: boolean;
};

/** A reply can contain the longest data of a request: room for its own header and Stat. */
const REPLY_EXTRA_BYTES = 1024;

/** Options with all defaults. */
export type ResolvedOptions = {
  readonly session: SessionOptions;
  /** '' for none. */
  readonly chroot: string;
  /** Longest request, without its length prefix. */
  readonly maxFrameBytes: number;
  readonly defaultAcl: readonly ACL[];
};

/** @throws ConnectStringError */
export function resolveOptions(options: ClientOptions<Servers>): ResolvedOptions {
  const { endpoints, chroot } = parseConnectString(toConnectString(options.servers));
  const retryPolicy = options.retryPolicy ?? false;
  const maxFrameBytes = options.maxFrameBytes ?? 0xfffff;
  return {
    chroot,
    maxFrameBytes,
    defaultAcl: options.defaultAcl === undefined ? OPEN_ACL_UNSAFE : frozenCopy(options.defaultAcl),
    session: {
      endpoints,
      sessionTimeoutMs: options.sessionTimeoutMs ?? 30_000,
      requestTimeoutMs: options.requestTimeoutMs ?? null,
      handshakeTimeoutMs: options.handshakeTimeoutMs ?? null,
      reconnectMinMs: options.reconnectMinMs ?? 200,
      reconnectMaxMs: options.reconnectMaxMs ?? 2000,
      maxFrameBytes: Math.max(maxFrameBytes + REPLY_EXTRA_BYTES, options.maxReplyBytes ?? 0),
      maxPendingCount: options.maxPendingCount ?? 100_000,
      retriesReads: retryPolicy !== false,
      maxRetries: (typeof retryPolicy === 'object' ? retryPolicy.maxRetries : undefined) ?? 5,
      maxRefusals: options.maxRefusals,
      reopens: options.reopenSession ?? false,
      readOnly: options.readOnly ?? false,
      resume: options.resume ? revive(options.resume) : null,
    },
  };
}

/** The ACL was checked once, so the caller must not be able to change it afterwards. */
function frozenCopy(acl: readonly ACL[]): readonly ACL[] {
  const { freeze } = Object;
  return freeze(
    acl.map(({ perms, id: { scheme, id } }) => freeze({ perms, id: freeze({ scheme, id }) })),
  );
}

/** An identity that was stored as JSON has texts for its numbers. */
function revive({ id, password, lastZxidSeen, minTimeoutMs }: SessionIdentity): SessionIdentity {
  return { id: toZxid(id), password, lastZxidSeen: toZxid(lastZxidSeen), minTimeoutMs };
}
