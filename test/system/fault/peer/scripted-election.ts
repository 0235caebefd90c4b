import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { readInitialMessage } from '../../../../protocol/election-handshake.ts';
import { FrameReader } from '../../../../protocol/framing.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import {
  decodeNotification,
  encodeNotification,
  type Notification,
} from '../../../../protocol/notification.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { frame } from '../../../support/frames.ts';

/** The server to be elected, and its history. */
export type Candidate = {
  readonly sid: number;
  readonly zxid: () => Zxid;
  /** Its current epoch, which is also that of its vote. */
  readonly epoch: () => number;
  readonly isLeading: () => boolean;
};

const MAX_FRAME_BYTES = 524_288;

/**
 * Listens on the election port of the server to be elected, and replies to each looking server with
 * a vote for it. It has the smallest sid, so that all others connect to it. As Apache's server, it
 * also sends its vote on each new connection; an empty voter waits for that.
 */
export class ScriptedElection {
  readonly #candidate: Candidate;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(candidate: Candidate) {
    this.#candidate = candidate;
    this.#server = createServer((socket) => this.#onConnected(socket));
  }

  async listen(port: number): Promise<void> {
    this.#server.listen(port, '127.0.0.1');
    await once(this.#server, 'listening');
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #onConnected(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#sockets.delete(socket));
    const frames = new FrameReader(MAX_FRAME_BYTES);
    let greeting: Buffer | null = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      if (greeting === null) {
        frames.push(chunk);
      } else {
        greeting = Buffer.concat([greeting, chunk]);
        const reading = readInitialMessage(greeting);
        if (reading.kind !== 'message') return;
        frames.push(greeting.subarray(reading.bytes));
        greeting = null;
        this.#vote(socket, { electionEpoch: int64FromNumber(1), config: '' });
      }
      while (frames.next() === 'frame') {
        this.#onNotification(socket, frames.buffer.subarray(frames.start, frames.end));
      }
    });
  }

  #onNotification(socket: Socket, body: Buffer): void {
    const heard = decodeNotification(body);
    if (heard?.state === 'LOOKING') this.#vote(socket, heard);
  }

  #vote(socket: Socket, heard: Pick<Notification, 'electionEpoch' | 'config'>): void {
    const { sid, zxid, epoch, isLeading } = this.#candidate;
    const vote = encodeNotification({
      state: isLeading() ? 'LEADING' : 'LOOKING',
      leader: int64FromNumber(sid),
      zxid: zxid(),
      electionEpoch: heard.electionEpoch,
      peerEpoch: int64FromNumber(epoch()),
      config: heard.config ?? '',
      lineage: null,
    });
    socket.write(frame(vote));
  }
}
