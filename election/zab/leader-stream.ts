import { SNAPSHOT_SIGNATURE } from '../../protocol/quorum-packet.ts';
import {
  QuorumPacketError,
  QuorumPacketReader,
  type QuorumPacketReaderOptions,
} from '../../protocol/quorum-packet-reader.ts';
import { SnapshotError } from '../../storage/snapshot/snapshot-error.ts';
import type { Learner } from './learner.ts';
import type { QuorumLink } from './quorum-link.ts';

/** Receives a snapshot as a stream, then stores it. */
export interface SnapshotReceiver {
  /** Whether the body of the snapshot is complete. */
  readonly isDone: boolean;
  /** Whether too much waits for the disk. The driver calls `proceed` when that ends. */
  readonly isBehind?: boolean;
  /**
   * Takes received bytes, which may be changed after the call. Returns the number of bytes taken:
   * all of them, except those after the end of the body.
   * @throws SnapshotError
   */
  push(chunk: Buffer): number;
  /**
   * Starts to store the snapshot. It is complete, and its signature was received.
   * @throws SnapshotError
   */
  store(): void;
}

/**
 * Passes the leader's stream to the learner, either as packets or as a snapshot. While the learner
 * is busy or its log is behind, it stops reading from the connection, so that backpressure reaches
 * the leader.
 */
export class LeaderStream {
  readonly #learner: Learner;
  readonly #link: Pick<QuorumLink, 'pause' | 'resume'>;
  readonly #reader: QuorumPacketReader;
  readonly #isLogBehind: () => boolean;
  #receiver: SnapshotReceiver | null = null;
  #isReading = false;
  #isPaused = false;

  constructor(
    options: QuorumPacketReaderOptions,
    learner: Learner,
    link: Pick<QuorumLink, 'pause' | 'resume'>,
    isLogBehind: () => boolean,
  ) {
    this.#isLogBehind = isLogBehind;
    this.#learner = learner;
    this.#link = link;
    this.#reader = new QuorumPacketReader(options);
  }

  /** Sets the receiver of the snapshot that the leader has announced. */
  receive(receiver: SnapshotReceiver): void {
    this.#receiver = receiver;
  }

  onBytes(chunk: Buffer): void {
    this.#learner.onBytes(chunk.length);
    this.#reader.push(chunk);
    this.proceed();
  }

  /**
   * Continues reading. The driver must call it when an operation that the learner waited for has
   * completed.
   */
  proceed(): void {
    // An operation may complete while a packet is being handled.
    if (this.#isReading) return;
    this.#isReading = true;
    try {
      while (this.#step());
    } catch (error) {
      if (!(error instanceof QuorumPacketError) && !(error instanceof SnapshotError)) throw error;
      this.#learner.end(error.message);
    } finally {
      this.#isReading = false;
    }
    const isLogBehind = this.#isLogBehind() || this.#receiver?.isBehind === true;
    this.#learner.setLogBehind(isLogBehind);
    this.#setPaused(this.#learner.wants === 'nothing' || isLogBehind);
  }

  /**
   * Passes on one packet or part of a snapshot. Returns false if nothing is buffered or the learner
   * is busy.
   */
  #step(): boolean {
    switch (this.#learner.wants) {
      case 'nothing':
        return false;
      case 'packets':
        if (!this.#reader.next()) return false;
        this.#learner.onPacket(this.#reader);
        return true;
      case 'snapshot':
        return this.#receiver !== null && this.#takeSnapshot(this.#receiver);
    }
  }

  #takeSnapshot(receiver: SnapshotReceiver): boolean {
    const reader = this.#reader;
    if (reader.bufferedBytes === 0) return false;
    if (!receiver.isDone) reader.skip(receiver.push(reader.peekRest()));
    if (!receiver.isDone) return false;
    const text = reader.nextText();
    if (text === undefined) return false;
    if (text !== SNAPSHOT_SIGNATURE) {
      const said = JSON.stringify(text);
      this.#learner.end(`the snapshot ends with ${said} instead of "${SNAPSHOT_SIGNATURE}"`);
      return false;
    }
    this.#receiver = null;
    this.#learner.onSnapshotReceived();
    receiver.store();
    return true;
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#link.pause();
    else this.#link.resume();
  }
}
