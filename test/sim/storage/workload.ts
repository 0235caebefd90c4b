import type { Int64, JuteWriter } from 'jute-ts';
import { incrementInt64, int64FromNumber } from '../../../protocol/int64.ts';
import type { Database } from '../../../storage/database.ts';
import { encoded, encodeTxn } from '../../support/encode-txn.ts';
import { growingWriter } from '../../support/frames.ts';
import { Random } from '../../support/random.ts';
import { randomDatabaseTxn } from '../../unit/storage/checkpoint-fixtures.ts';
import type { History, LoggedTxn } from '../checkers/history.ts';

/** Percentage of transactions with which a new epoch starts. */
const NEW_EPOCH_PERCENT = 2;

/**
 * Creates the transactions of one life as a leader does, from a tree with all proposed
 * transactions.
 */
export class Workload {
  readonly #random: Random;
  readonly #txnRandom: Random;
  readonly #history: History;
  readonly #proposed: Database;
  readonly #digestEnabled: boolean;
  readonly #maxValueBytes: number;
  readonly #writer: JuteWriter = growingWriter();
  readonly #buffer: Buffer = Buffer.alloc(4096);
  #zxid: Int64;

  constructor(
    random: Random,
    history: History,
    start: {
      readonly zxid: Int64;
      readonly digestEnabled: boolean;
      readonly maxValueBytes: number;
    },
  ) {
    this.#random = random;
    this.#txnRandom = Random.withState(random.next());
    this.#history = history;
    this.#proposed = history.replay();
    this.#zxid = start.zxid;
    this.#digestEnabled = start.digestEnabled;
    this.#maxValueBytes = start.maxValueBytes;
  }

  /** Returns the next transaction and adds it to the history. */
  next(wallMs: number): LoggedTxn {
    const last = this.#zxid;
    const isNewEpoch = last.lo > 0 && this.#random.chance(NEW_EPOCH_PERCENT);
    const zxid = isNewEpoch ? { hi: last.hi + 1, lo: 1 } : incrementInt64(last);
    this.#zxid = zxid;
    const made = randomDatabaseTxn(
      this.#txnRandom,
      this.#history.txns.length + 1,
      this.#proposed,
      this.#maxValueBytes,
    );
    const time = int64FromNumber(Math.floor(wallMs));
    const txn = { ...made, header: { ...made.header, zxid, time } };
    this.#proposed.apply(encoded(txn));
    const digest = this.#digestEnabled ? this.#proposed.tree.digest : null;
    encodeTxn(this.#writer.reset(this.#buffer), txn, digest);
    const bytes = Buffer.from(this.#writer.buffer.subarray(0, this.#writer.offset));
    const logged = { txn, bytes };
    this.#history.append(logged);
    return logged;
  }
}
