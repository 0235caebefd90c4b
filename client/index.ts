// The entry of the package: everything that users of the client need, and nothing of the server.
export type { Int64 } from 'jute-ts';
export type { Timer } from '../lib/clock.ts';
export { CreateMode } from '../protocol/create-mode.ts';
export { ErrorCode } from '../protocol/error-code.ts';
export type { Features } from '../protocol/features.ts';
export type { ACL, ClientInfo, Id } from '../protocol/generated/data.ts';
export type { NodeLifetime } from '../protocol/lifetimes.ts';
export {
  OPEN_ACL_UNSAFE,
  Permission,
  READ_ACL_UNSAFE,
} from '../protocol/permission.ts';
export { WatcherType } from '../protocol/watch-event.ts';
export { AbortError } from './abort-error.ts';
export type { ClientOptions, RetryPolicy } from './client-options.ts';
export { ConnectStringError, type Servers } from './connect-string.ts';
export type { ParentOptions } from './create-parents.ts';
export type { Credentials } from './credentials.ts';
export type { Data } from './data.ts';
export { digestId } from './digest-id.ts';
export { int64ToHex, int64ToNumber } from './int64.ts';
export { type ConnectOptions, connect, openClient } from './io/connect.ts';
export {
  MultiError,
  type MultiOp,
  type MultiReadOp,
  type MultiReadResult,
  type MultiResult,
} from './multi.ts';
export { isEphemeralNode, type NodeStat } from './node-stat.ts';
export type { CreateOptions, OkapiClient, StateListener, WatchOptions } from './okapi-client.ts';
export type { CreatedNode, NodeAcl, NodeChildren, NodeData } from './operations.ts';
export type { Clock } from './ports.ts';
export type { RequestOptions } from './request.ts';
export type { SaslKerberos, SaslOptions, SaslUser } from './sasl-options.ts';
export type { SessionIdentity, SessionState } from './session/session-events.ts';
export { type ServerCertificate, type TlsOptions, TlsOptionsError } from './tls-options.ts';
export type { Transaction } from './transaction.ts';
export type { WatchEvent, WatchListener } from './watch.ts';
export type {
  EventsMissed,
  WatchStream,
  WatchStreamEvent,
  WatchStreamOptions,
} from './watch-stream.ts';
export { isZkError, ZkError } from './zk-error.ts';
export { compareZxids, toZxid, type Zxid, type ZxidLike, zxidToBigInt } from './zxid.ts';
