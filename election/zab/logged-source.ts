import { PacketType } from '../../protocol/packet-type.ts';
import { encodePacket } from '../../protocol/quorum-packet.ts';
import { zxidOf } from '../../storage/log/txn-log-format.ts';
import type { ByteSource } from './learner-sender.ts';

/** Amount of data that is read before the learner needs it, in bytes. */
const READ_AHEAD_BYTES = 1 << 20;

/** Transactions of the log on disk, encoded as PROPOSAL and COMMIT for a learner. */
export class LoggedSource implements ByteSource {
  readonly #txns: AsyncGenerator<Buffer>;
  readonly #wake: () => void;
  readonly #onFailed: (error: Error) => void;
  #ready: Buffer[] = [];
  #readyBytes = 0;
  #isReading = false;
  #isDone = false;
  #isClosed = false;

  /**
   * @param txns see readLogged; the source closes it
   * @param wake called when data is available after `read` has returned 'later'
   * @param onFailed called once if the log cannot be read, and so the learner cannot be
   *   synchronized in this way
   */
  constructor(txns: AsyncGenerator<Buffer>, wake: () => void, onFailed: (error: Error) => void) {
    this.#txns = txns;
    this.#wake = wake;
    this.#onFailed = onFailed;
  }

  read(): Buffer | 'later' | 'end' {
    const piece = this.#ready.shift();
    if (piece !== undefined) this.#readyBytes -= piece.length;
    else if (this.#isDone) return 'end';
    if (!this.#isReading && !this.#isDone && this.#readyBytes === 0) void this.#readAhead();
    return piece ?? 'later';
  }

  close(): void {
    this.#isClosed = true;
    this.#ready = [];
    if (!this.#isReading) void this.#txns.return(undefined).catch(this.#onFailed);
  }

  /** Never rejects. */
  async #readAhead(): Promise<void> {
    this.#isReading = true;
    try {
      while (!this.#isClosed && this.#readyBytes < READ_AHEAD_BYTES) {
        const { done, value } = await this.#txns.next();
        if (done === true) {
          this.#isDone = true;
          break;
        }
        const zxid = zxidOf(value);
        this.#add(encodePacket(PacketType.PROPOSAL, zxid, value));
        this.#add(encodePacket(PacketType.COMMIT, zxid, null));
      }
      if (this.#isClosed) await this.#txns.return(undefined);
    } catch (error) {
      if (!this.#isClosed) this.#onFailed(error as Error);
      return;
    } finally {
      this.#isReading = false;
    }
    if (!this.#isClosed) this.#wake();
  }

  #add(packet: Buffer): void {
    this.#ready.push(packet);
    this.#readyBytes += packet.length;
  }
}
