/** Environment for tests that prepare writes: a tree, pending changes, and a log. */

import { type Int64, JuteError, JuteReader } from 'jute-ts';
import { LogRateLimiter } from '../../../../../../lib/log-rate-limiter.ts';
import { ErrorCode, errorCodeName } from '../../../../../../protocol/error-code.ts';
import type { ACL, Id } from '../../../../../../protocol/generated/data.ts';
import { INT64_ZERO, int64FromNumber } from '../../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { Permission } from '../../../../../../protocol/permission.ts';
import { AccessControl } from '../../../../../../server/clients/auth/access-control.ts';
import { DigestProvider } from '../../../../../../server/clients/auth/digest-provider.ts';
import { IpProvider } from '../../../../../../server/clients/auth/ip-provider.ts';
import { Preparer } from '../../../../../../server/clients/request/preparer.ts';
import { Request, Session } from '../../../../../../server/clients/request/request.ts';
import { PendingChanges } from '../../../../../../server/clients/request/write/pending-changes.ts';
import type {
  ChangeableEnsemble,
  PrepareContext,
  PrepareOptions,
} from '../../../../../../server/clients/request/write/prepare-context.ts';
import { SequenceNumbers } from '../../../../../../server/clients/request/write/sequence-numbers.ts';
import { DataTree } from '../../../../../../storage/tree/data-tree.ts';
import { limitsPath, statsPath } from '../../../../../../storage/tree/quota.ts';
import type { TxnResult } from '../../../../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../../../../storage/txn/encoded-txn.ts';
import { decodeTxn, type Txn, type TxnOp } from '../../../../../../storage/txn/txn-codec.ts';
import { TxnWriter } from '../../../../../../storage/txn/txn-writer.ts';
import { SimLog } from '../../../../../sim/in-process-server.ts';
import { encoded } from '../../../../../support/encode-txn.ts';
import { bytesOf as written } from '../../../../../support/frames.ts';
import type { Operation } from '../../../../../support/vectors/requests.ts';
import { create, txn } from '../../../../storage/tree-txns.ts';

/** The client that sends the requests. */
export type Asker = { readonly session: Session | null; readonly ids: readonly Id[] };

/**
 * The zxid before the first prepared one. Nodes that tests create directly in the tree have lower
 * zxids.
 */
const FIRST_ZXID = 1000;

export const WALL_MS = 1_700_000_000_000;

/** An ACL that permits everybody to read and nobody to write. */
export const READ_ONLY_ACL: readonly ACL[] = [
  { perms: Permission.READ, id: { scheme: 'world', id: 'anyone' } },
];

export const CLIENT: Asker = {
  session: new Session({ hi: 0x0100_0000, lo: 1 }, 10_000),
  ids: [{ scheme: 'ip', id: '127.0.0.1' }],
};

/** A client whose session is closing. */
export const CLOSING_CLIENT: Asker = {
  session: Object.assign(new Session({ hi: 0x0100_0000, lo: 2 }, 10_000), { closing: true }),
  ids: CLIENT.ids,
};

export const OTHER_SESSION: Int64 = { hi: 0x0100_0000, lo: 3 };

/** Can take any transaction for too long, when it is complete. */
class LimitedWriter extends TxnWriter {
  refusesNext = false;

  override end(...parts: Parameters<TxnWriter['end']>): EncodedTxn {
    const refuses = this.refusesNext && parts[1].type !== OpCode.error;
    this.refusesNext = false;
    if (refuses) throw new JuteError({ code: 'OVERFLOW', offset: 0, field: '', reason: 'test' });
    return super.end(...parts);
  }
}

export class PrepareFixture {
  readonly tree: DataTree;
  readonly pending: PendingChanges;
  readonly preparer: Preparer;
  readonly log: SimLog = new SimLog();
  /** Paths of writes that a hard quota rejected. */
  readonly quotaExceeded: string[] = [];
  /** Whether disk space is low, and the number of writes rejected for it. */
  readonly growthLimit = {
    isLow: false,
    refusedCount: 0,
    onRefused(): void {
      this.refusedCount += 1;
    },
  };
  /** Wall clock time of the next request, in ms. */
  wallMs: number = WALL_MS;
  readonly #waiting: EncodedTxn[] = [];
  readonly #writer = new LimitedWriter(0xfffff);
  #madeCount = 0;

  /** @param make is called with the tree before anything is prepared */
  constructor(
    options: Partial<PrepareOptions> & {
      readonly digestEnabled?: boolean;
      readonly ensemble?: ChangeableEnsemble;
    } = {},
    make: (fixture: PrepareFixture) => void = () => {},
  ) {
    const { digestEnabled = true, ensemble = null, ...rest } = options;
    const prepareOptions: PrepareOptions = {
      extendedTypesEnabled: true,
      emulate353TtlNodes: false,
      enforceQuota: true,
      closeSessionTxnEnabled: true,
      reconfigEnabled: false,
      maxNeverUsedMs: null,
      maxChildrenReplyBytes: null,
      ...rest,
    };
    const { extendedTypesEnabled, emulate353TtlNodes } = prepareOptions;
    this.tree = new DataTree({ digestEnabled, extendedTypesEnabled, emulate353TtlNodes });
    make(this);
    this.pending = new PendingChanges(this.tree, digestEnabled);
    const context: PrepareContext = {
      options: prepareOptions,
      tree: this.tree,
      pending: this.pending,
      txn: this.#writer,
      sequences: new SequenceNumbers(this.tree, this.log),
      access: new AccessControl({ skipAcl: false }, [
        new IpProvider(),
        new DigestProvider({ superDigest: null, algorithm: 'SHA1' }),
      ]),
      log: this.log,
      growthLimit: this.growthLimit,
      ensemble,
      keeper: null,
      largeMultis: null,
      onTooLong: () => {},
      warnings: new LogRateLimiter({ intervalMs: 60_000 }),
      onQuotaExceeded: (path) => this.quotaExceeded.push(path),
    };
    this.preparer = new Preparer(context, int64FromNumber(FIRST_ZXID), 0xfffff);
  }

  /** Changes the tree directly, without any checks. */
  make(op: TxnOp, session: Int64 = CLIENT.session?.id ?? INT64_ZERO): void {
    this.#madeCount += 1;
    this.tree.apply(encoded(txn(this.#madeCount, op, session)));
  }

  /** Creates a node whose number of creates so far is `cversion`. */
  makeParent(path: string, cversion: number): void {
    this.make(create(path));
    this.make(create(`${path}/first`, { parentCVersion: cversion }));
  }

  /** Sets a quota on a path. The limits and the usage are the data of their nodes. */
  makeQuota(path: string, limits: string, usage: string): void {
    const parts = path.split('/').slice(1);
    for (let i = 1; i <= parts.length; i += 1) {
      this.make(create(`/zookeeper/quota/${parts.slice(0, i).join('/')}`));
    }
    this.make(create(limitsPath(path), { data: Buffer.from(limits) }));
    this.make(create(statsPath(path), { data: Buffer.from(usage) }));
  }

  /** Prepares an operation. Its changes are pending until `apply`. */
  prepare(operation: Operation, asker: Asker = CLIENT): Txn {
    const body = bytesOf(operation);
    return this.prepareBytes(operation.op, body, asker);
  }

  /** Prepares an operation whose txn is too long to be proposed. */
  prepareTooLong(operation: Operation, asker: Asker = CLIENT): Txn {
    this.#writer.refusesNext = true;
    return this.prepare(operation, asker);
  }

  prepareBytes(op: number, body: Buffer, { session, ids }: Asker = CLIENT): Txn {
    const sessionId = session?.id ?? INT64_ZERO;
    const origin = { connection: null, session, sessionId, ids, owner: null };
    const request = new Request(origin, 1, op, 0, body);
    this.#waiting.push(this.preparer.prepare(request, this.wallMs));
    return decodeTxn(new JuteReader().reset(this.lastBytes)).txn;
  }

  /** The last transaction as it is logged. */
  get lastBytes(): Buffer {
    return Buffer.from(this.#writer.encoded);
  }

  /** Returns the name of the error that an operation results in, or OK. */
  verdict(operation: Operation, asker: Asker = CLIENT): string {
    return verdictOf(this.prepare(operation, asker));
  }

  /** Applies the oldest pending txns: `count` of them, or all by default. */
  apply(count: number = this.#waiting.length): TxnResult[] {
    return this.#waiting.splice(0, count).map((each) => {
      const result = this.tree.apply(each);
      this.pending.applied(each.header.zxid);
      return result;
    });
  }

  get waitingCount(): number {
    return this.#waiting.length;
  }
}

/** Returns the name of the error in the txn, or OK. */
export function verdictOf(prepared: Txn): string {
  return errorCodeName(prepared.type === OpCode.error ? prepared.body.err : ErrorCode.OK);
}

/** Returns the body of the request for an operation. */
export function bytesOf({ write }: Operation): Buffer {
  return written(write);
}
