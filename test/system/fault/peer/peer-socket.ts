import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { PacketType, packetTypeName } from '../../../../protocol/packet-type.ts';
import { decodeRequest, type LearnerRequest } from '../../../../protocol/quorum-bodies.ts';
import { encodePacket } from '../../../../protocol/quorum-packet.ts';
import { QuorumPacketReader } from '../../../../protocol/quorum-packet-reader.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';

/**
 * One side of a connection to a quorum port. The test decides what it sends, and it records what it
 * receives.
 */
export class PeerSocket {
  readonly #socket: Socket;
  readonly #reader: QuorumPacketReader = new QuorumPacketReader({ maxDataBytes: 1 << 20 });
  readonly #heard: string[] = [];
  /** Forwarded requests, oldest first. */
  readonly requests: LearnerRequest[] = [];
  #isClosed = false;
  #onChange: () => void = () => {};

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('error', () => {});
    socket.on('data', (chunk) => {
      this.#reader.push(chunk);
      while (this.#reader.next()) {
        const { type, zxid, data } = this.#reader;
        if (type === PacketType.REQUEST) this.requests.push(decodeRequest(data));
        this.#heard.push(`${packetTypeName(type)} ${zxidToString(zxid)}`);
      }
      this.#onChange();
    });
    socket.on('close', () => {
      this.#isClosed = true;
      this.#onChange();
    });
  }

  static async connect(port: number): Promise<PeerSocket> {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    return new PeerSocket(socket);
  }

  say(type: PacketType, zxid: Zxid, data: Buffer | null = null): void {
    this.sayBytes(encodePacket(type, zxid, data));
  }

  sayBytes(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  /**
   * Resolves with the next packet except PING, for example `ACK 0x100000000`. Resolves with
   * 'closed' if the connection has ended.
   */
  async next(): Promise<string> {
    for (;;) {
      const next = this.#heard.shift();
      if (next === undefined) {
        if (this.#isClosed) return 'closed';
        await new Promise<void>((resolve) => {
          this.#onChange = resolve;
        });
      } else if (!next.startsWith('PING')) {
        return next;
      }
    }
  }

  /**
   * Resolves with all packets up to one of the given type. Rejects if the connection is closed
   * before.
   */
  async until(type: PacketType): Promise<readonly string[]> {
    const heard: string[] = [];
    for (;;) {
      const next = await this.next();
      if (next === 'closed') throw new Error(`closed behind ${heard.join(', ') || 'nothing'}`);
      heard.push(next);
      if (next.startsWith(`${packetTypeName(type)} `)) return heard;
    }
  }

  close(): void {
    this.#socket.destroy();
  }
}

/** A quorum port on which a test simulates the leader. */
export class ScriptedLeaderPort {
  readonly #waiting: PeerSocket[] = [];
  #onLearner: () => void = () => {};
  readonly #server = createServer((socket) => {
    this.#waiting.push(new PeerSocket(socket));
    this.#onLearner();
  });

  async listen(port: number): Promise<void> {
    this.#server.listen(port, '127.0.0.1');
    await once(this.#server, 'listening');
  }

  /** Resolves with the next learner that connects. */
  async learner(): Promise<PeerSocket> {
    for (;;) {
      const learner = this.#waiting.shift();
      if (learner !== undefined) return learner;
      await new Promise<void>((resolve) => {
        this.#onLearner = resolve;
      });
    }
  }

  close(): void {
    this.#server.close();
    for (const learner of this.#waiting) learner.close();
  }
}
