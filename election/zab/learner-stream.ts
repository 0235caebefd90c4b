import type { QuorumPacket } from '../../protocol/generated/quorum.ts';
import { PacketType } from '../../protocol/packet-type.ts';
import { QuorumPacketError, QuorumPacketReader } from '../../protocol/quorum-packet-reader.ts';
import type { LoggedNeighbours } from '../../storage/log/log-search.ts';
import type { LearnerHandler } from './learner-handler.ts';

/**
 * A server that serves learners, as seen by their connections: a leader, or a follower that serves
 * observers.
 */
export interface LearnerHost {
  /**
   * Adds a connected server. Returns null if there are too many; the caller then closes the
   * connection.
   */
  connect(): LearnerHandler | null;
  onPacket(learner: LearnerHandler, packet: QuorumPacket): void;
  /**
   * Reports the neighbours of the learner's last zxid in the log. Null if the log does not contain
   * the missing transactions, or if they are larger than a snapshot.
   */
  onLogExamined(learner: LearnerHandler, logged: LoggedNeighbours | null): void;
  disconnected(learner: LearnerHandler): void;
  /** Records that the snapshot for `learner` has been sent or is no longer needed. */
  onSnapshotSent(learner: LearnerHandler): void;
  refuse(learner: LearnerHandler, why: string): void;
}

/**
 * Length limit of packets from a learner that is not synchronized. A learner sends no longer ones
 * in that state, but clients of other protocols often do.
 */
const MAX_LEARNER_INFO_BYTES = 64 << 10;

/**
 * Splits the stream from a learner into packets, and passes them to the server that serves it.
 * Closes the connection if the bytes are not valid packets.
 */
export class LearnerStream {
  readonly #host: LearnerHost;
  readonly #learner: LearnerHandler;
  readonly #reader: QuorumPacketReader;
  readonly #maxDataBytes: number;

  /** @param options `maxDataBytes`: length limit of a packet's data from a synchronized learner */
  constructor(
    options: { readonly maxDataBytes: number },
    host: LearnerHost,
    learner: LearnerHandler,
  ) {
    this.#host = host;
    this.#learner = learner;
    this.#maxDataBytes = options.maxDataBytes;
    this.#reader = new QuorumPacketReader(options);
  }

  onBytes(chunk: Buffer): void {
    const [host, learner, reader] = [this.#host, this.#learner, this.#reader];
    learner.onBytes();
    reader.push(chunk);
    try {
      while (learner.state !== 'closed') {
        reader.maxDataBytes = learner.isSynchronized
          ? this.#maxDataBytes
          : Math.min(MAX_LEARNER_INFO_BYTES, this.#maxDataBytes);
        if (!reader.next()) return;
        // An acknowledgement includes all earlier ones.
        if (reader.type === PacketType.ACK && learner.isSynchronized) {
          learner.traffic.receivedCount += reader.skipSeries();
        }
        host.onPacket(learner, reader);
      }
    } catch (error) {
      if (!(error instanceof QuorumPacketError)) throw error;
      host.refuse(learner, error.message);
    }
  }
}
