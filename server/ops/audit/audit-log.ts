import type { Int64 } from 'jute-ts';
import { shortened } from '../../../lib/client-text.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { isKeeperOp } from '../../../protocol/keeper.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { parentPath } from '../../../protocol/path.ts';
import { pathText } from '../../../protocol/path-bytes.ts';
import { isCreate } from '../../../protocol/write-request.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedOp, EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { AccessControl } from '../../clients/auth/access-control.ts';
import { isStandIn, TOKEN_ID } from '../../clients/auth/token-id.ts';
import { matchKeeperOps } from '../../clients/request/keeper/write/keeper-results.ts';
import type { Request } from '../../clients/request/request.ts';
import type { RequestObserver } from '../../clients/request/request-observer.ts';
import { type Matched, matchOps } from '../../clients/request/write/raising-results.ts';
import type { AuditEvent, AuditOutput } from './audit-event.ts';
import {
  type AuditedOp,
  type AuditedRequest,
  OPERATIONS,
  readAuditedRequest,
} from './audited-request.ts';

export type AuditLogParts = {
  readonly output: AuditOutput;
  readonly access: AccessControl;
  /** User of this process, who stands for the server's own operations. */
  readonly serverUser: string;
  /** Paths at and below which a successful setData is not audited. */
  readonly excludedSetData?: readonly string[] | undefined;
};

/** Limit of pending writes whose clients have disconnected; the oldest ones are not audited. */
const MAX_ABANDONED = 10_000;
/** Length of the users in the further lines of a multi. A client can present 1 MiB of names. */
const MAX_REPEATED_USERS_LENGTH = 1024;

/**
 * Writes who has changed what, in Apache ZooKeeper's format (`audit.enable`). A server audits the
 * writes of its own clients, and the deletion of ephemeral nodes, which happens on every server.
 */
export class AuditLog implements RequestObserver {
  readonly #parts: AuditLogParts;
  /** Writes that this server has forwarded for clients that have disconnected, by their cxid. */
  readonly #abandoned = new Map<number, Audited>();
  /** Lines that wait until a leader has committed their transactions; null if none need to. */
  #tentative: AuditEvent[] | null = null;

  constructor(parts: AuditLogParts) {
    this.#parts = parts;
  }

  onApplied(txn: EncodedTxn, result: TxnResult, request: Request | null): void {
    const { clientId, cxid } = txn.header;
    if (txn.type === OpCode.closeSession) {
      for (const op of txn.ops.concat(result.unlisted ?? [])) this.#ephemeralDeleted(clientId, op);
      return;
    }
    const abandoned = request === null ? this.#abandoned.get(cxid) : undefined;
    if (abandoned !== undefined) {
      this.#abandoned.delete(cxid);
      this.#write(abandoned, result.err, txn);
    } else if (request !== null && request.origin.connection !== null) {
      this.#write(this.#audited(request), result.err, txn);
    } else if (clientId.hi === 0 && clientId.lo === 0) {
      this.#writeOwn(txn);
    }
  }

  onRefused(request: Request, err: ErrorCode): void {
    this.#write(this.#audited(request), err, null);
  }

  onAbandoned(request: Request): void {
    // A server that leads still has the request when the transaction is applied.
    if (request.txn !== null || request.isDeferred) return;
    const audited = this.#audited(request);
    if (audited === null) return;
    this.#abandoned.set(request.cxid, audited);
    if (this.#abandoned.size <= MAX_ABANDONED) return;
    const [oldest] = this.#abandoned.keys();
    if (oldest !== undefined) this.#abandoned.delete(oldest);
  }

  onTentative(): void {
    this.#tentative = [];
  }

  onDecided(outcome: 'committed' | 'unknown'): void {
    const events = this.#tentative ?? [];
    this.#tentative = null;
    if (outcome === 'committed') for (const event of events) this.#output(event);
  }

  /** Writes the line of a request, or a line for each operation of a successful multi. */
  #write(audited: Audited | null, err: number, txn: EncodedTxn | null): void {
    if (audited === null) return;
    const { who, request } = audited;
    const { ops = [], raisesAversion, znode, ...facts } = request;
    if (err !== ErrorCode.OK || txn?.type !== OpCode.multi) {
      const result = err === ErrorCode.OK ? 'success' : 'failure';
      const path = txn === null || txn.op.pathBytes === 0 ? null : pathText(txn.op);
      const isRaised = raisesAversion === true && txn?.type === OpCode.setACL;
      const numbers = isRaised ? { aversion: txn.op.value } : {};
      this.#output({ ...who, ...facts, ...numbers, znode: path ?? znode ?? null, result });
      return;
    }
    let user = who.user ?? '';
    for (const op of changesOf(ops, txn.ops)) {
      const line = factsOf(op);
      if (line === null) continue;
      this.#output({ ...who, user, ...line, result: 'success' });
      user = shortened(user, MAX_REPEATED_USERS_LENGTH);
    }
  }

  /**
   * Writes what the server has deleted itself: containers and TTL nodes.
   *
   * deviates: Apache's server does not audit the deletion of containers and TTL nodes.
   */
  #writeOwn(txn: EncodedTxn): void {
    if (txn.type === OpCode.deleteContainer) {
      const znode = pathText(txn.op);
      this.#output({ user: this.#parts.serverUser, operation: 'delete', znode, result: 'success' });
    }
  }

  #ephemeralDeleted(session: Int64, op: EncodedOp): void {
    this.#output({
      session: `0x${int64ToHex(session)}`,
      user: this.#parts.serverUser,
      operation: 'ephemeralZNodeDeletionOnSessionCloseOrExpire',
      znode: pathText(op),
      result: 'success',
    });
  }

  /** Returns what the log says about a request; null if it is not audited. */
  #audited(request: Request): Audited | null {
    const facts = readAuditedRequest(request);
    return facts === null ? null : { who: this.#clientOf(request), request: facts };
  }

  #clientOf({ origin }: Request): Who {
    const { ids, connection, sessionId } = origin;
    const { access } = this.#parts;
    // Apache's server names the address last.
    const users = ids
      .filter((it) => !isStandIn(it))
      .map(({ scheme, id }) =>
        scheme === TOKEN_ID.scheme ? scheme : (access.provider(scheme)?.userName(id ?? '') ?? ''),
      )
      .filter((user) => user !== '')
      .reverse();
    const ip = connection?.transport.remoteAddress ?? null;
    // Over HTTP, the address is no identity.
    if (ip !== null && !ids.some(({ scheme }) => scheme === 'ip')) users.push(ip);
    return {
      session: `0x${int64ToHex(sessionId)}`,
      user: users.join(','),
      ip,
    };
  }

  #output(event: AuditEvent): void {
    if (this.#tentative !== null) this.#tentative.push(event);
    else if (!this.#isExcluded(event)) this.#parts.output.write(event);
  }

  #isExcluded({ operation, result, znode, version }: AuditEvent): boolean {
    if (version !== undefined) return false;
    const paths = this.#parts.excludedSetData;
    if (paths === undefined || operation !== 'setData' || result !== 'success') return false;
    return paths.some((path) => isBelow(znode ?? '', path));
  }
}

/** Yields the operations of a multi that has succeeded. Of Keeper's, only those that change. */
function* changesOf(
  requests: readonly AuditedOp[],
  ops: readonly EncodedOp[],
): Generator<Matched<AuditedOp>> {
  if (!requests.some(({ type }) => isKeeperOp(type))) {
    const matched = matchOps(requests, ops);
    yield* requests.some(({ type }) => type === OpCode.raise) ? withCarriers(matched) : matched;
    return;
  }
  for (const { asked, op } of matchKeeperOps(requests, ops)) {
    if (op.type !== OpCode.check) yield { asked, first: op, second: null };
  }
}

/** Pairs a raise that has no helper child with the create that carries its number, if one does. */
function* withCarriers(ops: Iterable<Matched<AuditedOp>>): Generator<Matched<AuditedOp>> {
  const lastCreates = new Map<string, EncodedOp>();
  for (const op of ops) {
    const { asked, first } = op;
    if (isCreate(asked.type)) lastCreates.set(parentPath(pathText(first)), first);
    const isCheck = asked.type === OpCode.raise && first.type === OpCode.check;
    const create = isCheck ? lastCreates.get(pathText(first)) : undefined;
    yield create?.value === asked.minimum ? { asked, first: create, second: first } : op;
  }
}

/** Returns what the line about an operation of a multi says; null if nothing has changed. */
function factsOf({ asked, first, second }: Matched<AuditedOp>): Omit<AuditEvent, 'result'> | null {
  const znode = pathText(first);
  if (asked.type === OpCode.raise && second !== null) {
    return { operation: 'raise', znode: parentPath(znode), sequence: first.value };
  }
  const operation = OPERATIONS.get(asked.type);
  if (operation === undefined) return null;
  const facts = { operation, znode, znodeType: asked.znodeType };
  return second === null ? facts : { ...facts, version: second.value };
}

type Who = Pick<AuditEvent, 'session' | 'user' | 'ip'>;
type Audited = { readonly who: Who; readonly request: AuditedRequest };
