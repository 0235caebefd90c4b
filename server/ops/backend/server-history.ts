import { PresentRight } from '../../../history/reader/history-rights.ts';
import { settledInTime } from '../../../lib/settled-in-time.ts';
import { ACL_REMEDY } from '../../../lib/text/acl-remedy.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { AccessControl } from '../../clients/auth/access-control.ts';
import type { Service } from '../../clients/connection/service.ts';
import type { QuorumPeer } from '../../quorum-peer.ts';
import type { ApiBackend } from '../http/api/api-backend.ts';
import { nearestAncestor, permitsCaller, type ZnodeCaller } from '../http/caller-access.ts';

export type ServerHistoryParts = Pick<QuorumPeer, 'replica' | 'clients'> &
  Pick<QuorumPeer['shared'], 'access' | 'tickets' | 'memory' | 'clock'>;

/** Time that a query waits for the leader, and then for the log. */
const CATCH_UP_MS = 10_000;
const ELSEWHERE = 'ask another member, or read the files with --from';

/** The part of a query about the history that the main thread executes. */
export class ServerHistory implements ApiBackend {
  readonly #parts: ServerHistoryParts;

  constructor(parts: ServerHistoryParts) {
    this.#parts = parts;
  }

  get isMemoryLow(): boolean {
    return this.#parts.memory?.isLow === true;
  }

  idsOfTicket(ticket: string): readonly Id[] | null {
    const { clients, tickets } = this.#parts;
    const sessions = clients.current?.sessions;
    const connection = tickets.holderOf(ticket, (id) => sessions?.connectionOf(id) ?? null);
    return connection?.isOpen === true ? connection.ids : null;
  }

  authorsWritten(): Promise<void> {
    const { replica, clock } = this.#parts;
    return settledInTime(replica.authors.flush(), 1000, clock).then(() => {});
  }

  async committed(caller: ZnodeCaller, top: string): Promise<Zxid> {
    const { replica } = this.#parts;
    if (!replica.isLogging) {
      const why = 'it is a witness, or an observer with syncEnabled=false';
      throw new ApiError('UNAVAILABLE', `the server has no log: ${why}`, 'ask another member');
    }
    if (this.isMemoryLow) {
      throw new ApiError('UNAVAILABLE', 'the memory of the server is almost full', ELSEWHERE);
    }
    await this.#inTime(this.#service().pipeline.sync(), 'the leader does not reply');
    const { lastProcessedZxid } = this.#service().database;
    // Not later: the logs of the query would lack a change that the caller has made meanwhile.
    if (this.presentRights(caller, [top], lastProcessedZxid)[0] === 0) {
      throw new ApiError(
        'NO_AUTH',
        `cannot read the past of ${top}: today's ACL of it, or of its nearest ancestor, denies READ`,
        ACL_REMEDY,
      );
    }
    // The other members can commit a transaction before this one has written it.
    await this.#inTime(replica.settled(), 'the server cannot write its log');
    return lastProcessedZxid;
  }

  presentRights(caller: ZnodeCaller, paths: readonly string[], since: Zxid): Uint8Array {
    const { tree } = this.#service().database;
    return presentRights(tree, this.#parts.access, caller, paths, since);
  }

  #service(): Service {
    const service = this.#parts.clients.withQuorum;
    if (service !== null) return service;
    const problem = 'the server has no quorum, or accepts no clients at present';
    throw new ApiError('UNAVAILABLE', problem, ELSEWHERE);
  }

  async #inTime(step: Promise<void>, problem: string): Promise<void> {
    if (await settledInTime(step, CATCH_UP_MS, this.#parts.clock)) return;
    throw new ApiError('UNAVAILABLE', problem, ELSEWHERE);
  }
}

/** Returns the bits of {@link PresentRight} for each valid path. */
export function presentRights(
  tree: Pick<DataTree, 'find' | 'acl' | 'statPersisted'>,
  access: AccessControl,
  caller: ZnodeCaller,
  paths: readonly string[],
  since: Zxid,
): Uint8Array {
  /** All paths below a missing znode have its bits. */
  let missing: { readonly path: string; readonly bits: number } | null = null;
  return Uint8Array.from(paths, (path) => {
    if (missing !== null && isBelow(path, missing.path)) return missing.bits;
    const node = tree.find(path);
    const acl = tree.acl(node >= 0 ? node : nearestAncestor(tree, path));
    const isAdmin = node < 0 || permitsCaller(access, acl, Permission.ADMIN, caller);
    const hasLasted = node >= 0 && compareInt64(tree.statPersisted(node).czxid, since) <= 0;
    const bits = permitsCaller(access, acl, Permission.READ, caller)
      ? PresentRight.READ |
        (isAdmin ? PresentRight.ADMIN : 0) |
        (hasLasted ? PresentRight.LASTED : 0)
      : 0;
    if (node < 0) missing = { path, bits };
    return bits;
  });
}
