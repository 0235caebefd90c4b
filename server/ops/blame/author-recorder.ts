import type { Int64 } from 'jute-ts';
import type { Id } from '../../../protocol/generated/data.ts';
import type { TxnHeader } from '../../../protocol/generated/txn.ts';
import { int64ToNumber } from '../../../protocol/int64.ts';
import type { AuthorWriter } from '../../../storage/authors/author-writer.ts';
import { clientLine, unknownLine } from '../../../storage/authors/authors.ts';
import type { RequestOrigin } from '../../clients/request/request.ts';
import type { KnownClient } from './known-clients.ts';

/** The client that the open file names for a session. */
type Recorded = {
  readonly session: Int64;
  /** 0 if the client is connected to another server. */
  readonly port: number;
  /** They include the address. Empty if they are too large to keep. */
  readonly ids: readonly Id[];
  /** The identities that are too large; else null. */
  readonly largeIds: WeakRef<readonly Id[]> | null;
};

/** Memory of an identity beside its text, in bytes. */
const ID_BYTES = 48;
/**
 * Largest identities of a client that are kept, in bytes. Their memory counts toward the size of a
 * file, so a few clients with larger ones could end files faster than a disk creates them.
 */
const MAX_KEPT_BYTES = 2048;

/**
 * Decides which lines the files of authors need: one when the client of a session is new in the
 * file or has changed, and one when a transaction of that session comes from an unknown client.
 * It must see every applied transaction; after a gap, it begins a new file.
 */
export class AuthorRecorder {
  readonly #writer: AuthorWriter;
  readonly #describe: (origin: RequestOrigin) => KnownClient;
  /** By the low half of the session id, which needs no allocation. Bounded by the file's size. */
  readonly #recorded = new Map<number, Recorded>();
  #lastHi = 0;
  #lastLo = 0;

  constructor(writer: AuthorWriter, describe: (origin: RequestOrigin) => KnownClient) {
    this.#writer = writer;
    this.#describe = describe;
  }

  /**
   * Records a transaction.
   *
   * @param origin null if the client is unknown, or if there is none
   * @param isWrite whether it has changed a znode
   */
  onApplied(header: TxnHeader, origin: RequestOrigin | null, isWrite: boolean): void {
    const { clientId, zxid } = header;
    this.#advance(zxid);
    const recorded = this.#recorded.get(clientId.lo);
    if (recorded !== undefined) {
      if (origin !== null && recorded.session.hi === clientId.hi && isSame(recorded, origin)) {
        this.#writer.confirm(zxid);
        return;
      }
      this.#forget(recorded, zxid);
    }
    if (origin !== null && isWrite) this.#record(header, origin);
  }

  /**
   * Records the expiry of a session.
   *
   * @param client its last known client; undefined if there is none, or if no znode was deleted
   */
  onExpired(header: TxnHeader, client: KnownClient | undefined): void {
    const { clientId, zxid, time } = header;
    this.#advance(zxid);
    if (this.#recorded.get(clientId.lo)?.session.hi === clientId.hi) {
      this.#writer.confirm(zxid);
    } else if (client !== undefined && this.#open(zxid)) {
      this.#writer.add(clientLine(clientId, zxid, int64ToNumber(time), client));
      this.#writer.confirm(zxid);
    }
  }

  #advance({ hi, lo }: Int64): void {
    // A member applies the transactions of a synchronization without this class.
    if (hi !== this.#lastHi || (lo | 0) !== ((this.#lastLo + 1) | 0)) this.#writer.end();
    this.#lastHi = hi;
    this.#lastLo = lo;
    if (!this.#writer.isOpen && this.#recorded.size > 0) this.#recorded.clear();
  }

  #forget({ session }: Recorded, zxid: Int64): void {
    this.#recorded.delete(session.lo);
    // The line is written with the next confirmation, and until then the file ends before it.
    this.#writer.add(unknownLine(session, zxid));
  }

  #record({ clientId: session, zxid, time }: TxnHeader, origin: RequestOrigin): void {
    if (!this.#open(zxid)) return;
    const client = this.#describe(origin);
    const { ids } = origin;
    const idBytes = ids.reduce((sum, { id }) => sum + ID_BYTES + (id?.length ?? 0), 0);
    const isLarge = idBytes > MAX_KEPT_BYTES;
    this.#recorded.set(session.lo, {
      session,
      port: client.port,
      ids: isLarge ? [] : ids,
      largeIds: isLarge ? new WeakRef(ids) : null,
    });
    const memoryBytes = isLarge ? 0 : idBytes;
    this.#writer.add(clientLine(session, zxid, int64ToNumber(time), client), memoryBytes);
    this.#writer.confirm(zxid);
  }

  #open(zxid: Int64): boolean {
    return this.#writer.isOpen || this.#writer.begin(zxid);
  }
}

function isSame(recorded: Recorded, { connection, ids }: RequestOrigin): boolean {
  if (recorded.port !== (connection === null ? 0 : connection.transport.remotePort)) return false;
  const known = recorded.ids;
  if (known === ids) return true;
  if (recorded.largeIds !== null) return recorded.largeIds.deref() === ids;
  // Each forwarded request can have a list of its own.
  if (known.length !== ids.length) return false;
  for (let index = 0; index < ids.length; index++) {
    const { scheme, id } = ids[index]!;
    if (known[index]!.id !== id || known[index]!.scheme !== scheme) return false;
  }
  return true;
}
