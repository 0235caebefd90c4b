import type { Int64 } from 'jute-ts';
import { Fifo } from '../../lib/fifo.ts';
import { writeInt32 } from '../../lib/int32.ts';
import type { Clock } from '../ports.ts';
import type { LateReply } from '../request/request.ts';
import type { ReplyOutput } from './reply-output.ts';

/** The connection whose replies are late. */
export interface LateRepliesOwner {
  /** Sends bytes, and calls `done` when the transport has taken them. */
  send(bytes: Buffer, done: () => void): void;
  /** Called when a reply of this length is written. */
  onWritten(frameBytes: number): void;
  /** Called when the last reply is back in the ordinary output, which must be sent. */
  onCaughtUp(): void;
}

/** A reply with its header, and the output before it. */
type Place = { readonly before: Buffer; readonly header: Buffer; readonly reply: LateReply };

/**
 * The replies of a connection whose bodies take several turns, in their order. One is written at a
 * time, and sent chunk by chunk as fast as the client reads. Everything after the last of them
 * waits in the ordinary output.
 */
export class LateReplies {
  readonly #owner: LateRepliesOwner;
  readonly #output: ReplyOutput;
  readonly #clock: Pick<Clock, 'afterTurn'>;
  readonly #places = new Fifo<Place>();

  constructor(owner: LateRepliesOwner, output: ReplyOutput, clock: Pick<Clock, 'afterTurn'>) {
    this.#owner = owner;
    this.#output = output;
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#places.count === 0;
  }

  add(xid: number, zxid: Int64, reply: LateReply): void {
    const output = this.#output;
    const before = output.takeCopy();
    output.begin(xid, zxid);
    this.#places.push({ before, header: output.takeCopy(), reply });
    if (this.#places.count === 1) this.#writeFirst();
  }

  /** Called when nothing more can be sent. */
  cancel(): void {
    for (const { reply } of this.#places.drain()) reply.cancel();
  }

  #writeFirst(): void {
    const { before, header, reply } = this.#places.first!;
    const write = (): void => {
      if (this.isEmpty) return;
      reply.write((err, body) => {
        const frameBytes = body.reduce((sum, { length }) => sum + length, header.length - 4);
        writeInt32(header, 0, frameBytes);
        writeInt32(header, header.length - 4, err);
        this.#owner.onWritten(frameBytes);
        this.#send([header, ...body].reverse());
      });
    };
    if (before.length === 0) {
      write();
      return;
    }
    // Not now: sending can resume the connection, while a transaction is being applied.
    this.#clock.afterTurn(() => {
      if (!this.isEmpty) this.#owner.send(before, write);
    });
  }

  /** @param chunks the next one last */
  #send(chunks: Buffer[]): void {
    if (this.isEmpty) return;
    const chunk = chunks.pop();
    if (chunk === undefined) {
      this.#places.shift();
      this.#writeFirst();
    } else if (chunks.length > 0 || this.#places.count > 1) {
      this.#owner.send(chunk, () => this.#clock.afterTurn(() => this.#send(chunks)));
    } else {
      // A socket thread answers reads as soon as the client has all replies. So the watch events
      // that have waited must arrive together with the end of the last one.
      this.#places.shift();
      const later = this.#output.takeCopy();
      this.#output.writeRaw(chunk);
      this.#output.writeRaw(later);
      this.#owner.onCaughtUp();
    }
  }
}
