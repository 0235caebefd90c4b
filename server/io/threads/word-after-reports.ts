import { fourLetterWordOfCode } from '../../../config/four-letter-words.ts';
import type { Transport, TransportHandler } from '../../ports.ts';
import { ClientEvents } from '../sockets/client-events.ts';

const WORD_BYTES = 4;

/**
 * The events of a connection on a socket thread. A four-letter word is passed on when all threads
 * have reported their reads and closed connections, so that its reply includes them.
 */
export class WordAfterReports extends ClientEvents {
  /** Null after the first bytes. */
  #whenReported: (() => Promise<void>) | null;
  #word: Buffer | null = null;
  /** Whether the client has closed its side after the waiting word. */
  #hasEnded = false;

  /** @param whenReported resolves when all threads have reported what has happened until now */
  constructor(
    transport: Transport,
    handler: TransportHandler,
    handOver: ((firstBytes: Buffer) => void) | null,
    whenReported: () => Promise<void>,
  ) {
    super(transport, handler, handOver);
    this.#whenReported = whenReported;
  }

  override onData(chunk: Buffer): void {
    const whenReported = this.#whenReported;
    this.#whenReported = null;
    if (whenReported !== null && beginsWithWord(chunk)) {
      this.#word = Buffer.from(chunk);
      void whenReported().then(() => this.#passWord());
      return;
    }
    // Further bytes end the wait, so that they cannot accumulate here.
    this.#passWord();
    super.onData(chunk);
  }

  override onEnd(): void {
    if (this.#word === null) super.onEnd();
    else this.#hasEnded = true;
  }

  override onClose(): void {
    // No reply can arrive. Clients that reset at once pass all limits of connections, and their
    // words would delay all records behind them.
    this.#word = null;
    super.onClose();
  }

  #passWord(): void {
    const word = this.#word;
    if (word === null) return;
    this.#word = null;
    super.onData(word);
    if (this.#hasEnded) super.onEnd();
  }
}

function beginsWithWord(bytes: Buffer): boolean {
  return bytes.length >= WORD_BYTES && fourLetterWordOfCode(bytes.readInt32BE(0)) !== undefined;
}
