import type { Clock } from '../../election/ports.ts';
import type { Random } from '../support/random.ts';
import type { Bandwidth } from './bandwidth.ts';
import type { Pipe, PipeItem, PipeReceiver, PipeWay } from './pipe.ts';

type Routes = {
  readonly clock: Clock;
  readonly random: Random;
  latency(): number;
  isBlocked(from: string, to: string): boolean;
};

/**
 * A pipe with limited bandwidth and the flow control of TCP. Bytes wait in the writing process, in
 * its send buffer, on the wire, and in the receive buffer. The receiver gets one segment in a turn.
 */
export class MeteredPipe implements Pipe {
  readonly from: string;
  readonly to: string;
  readonly #routes: Routes;
  readonly #bandwidth: Bandwidth;
  readonly #bufferBytes: number;
  readonly #receiver: PipeReceiver;
  readonly #onOver: () => void;
  /** Writes that the send buffer has not taken completely. */
  #waiting: { bytes: Buffer; readonly done: () => void }[] = [];
  #sendBuffer: Buffer[] = [];
  /** What is on the wire or in the receive buffer. */
  #sent: { readonly item: PipeItem; readonly atMs: number }[] = [];
  /** Positions in the stream. */
  #writtenBytes = 0;
  #takenBytes = 0;
  #sentBytes = 0;
  #readBytes = 0;
  #state: 'open' | 'ending' | 'ended' | 'lost' = 'open';
  #isAbandoned = false;
  #isSending = false;
  #isDelivering = false;

  constructor(routes: Routes, way: PipeWay, bandwidth: Bandwidth, onOver: () => void) {
    this.from = way.from;
    this.to = way.to;
    this.#routes = routes;
    this.#receiver = way.receiver;
    this.#bandwidth = bandwidth;
    this.#bufferBytes = bandwidth.options.socketBufferBytes;
    this.#onOver = onOver;
  }

  get waitingBytes(): number {
    const fits = this.#writtenBytes - this.#sentBytes <= this.#bufferBytes;
    return fits ? 0 : this.#writtenBytes - this.#takenBytes;
  }

  get unreadBytes(): number {
    return this.#writtenBytes - this.#readBytes;
  }

  open(): void {
    this.#transmit({ kind: 'open' }, 0);
  }

  write(bytes: Buffer, done: () => void): void {
    if (this.#state !== 'open') return;
    // A closed socket answers data with a reset, which also reaches a process that does not read.
    const { outgoing } = this.#receiver;
    if (outgoing instanceof MeteredPipe && outgoing.#isAbandoned) outgoing.lose('connection reset');
    this.#writtenBytes += bytes.length;
    this.#waiting.push({ bytes, done });
    this.#sendIn(0);
  }

  finish(): void {
    if (this.#state !== 'open') return;
    this.#state = 'ending';
    this.#sendIn(0);
  }

  abandon(): void {
    this.#fillSendBuffer();
    this.#waiting = [];
    this.#isAbandoned = true;
    if (this.#routes.random.chance(50)) this.finish();
    else this.lose('connection reset');
  }

  lose(reason: string): void {
    if (this.#state === 'lost') return;
    this.#state = 'lost';
    this.#waiting = [];
    this.#sendBuffer = [];
    this.#sent = [];
    this.#transmit({ kind: 'end', reason }, 0);
  }

  resume(retransmitMs: number): void {
    this.#deliverIn(this.#routes.random.between(0, retransmitMs));
  }

  #sendIn(delayMs: number): void {
    if (this.#isSending) return;
    this.#isSending = true;
    this.#routes.clock.setTimer(delayMs, () => {
      this.#isSending = false;
      this.#send();
    });
  }

  #send(): void {
    this.#fillSendBuffer();
    if (this.#sendBuffer.length === 0) {
      if (this.#state !== 'ending') return;
      this.#state = 'ended';
      this.#transmit({ kind: 'end', reason: 'closed by the other side' }, 0);
      return;
    }
    if (this.#sentBytes - this.#readBytes >= this.#bufferBytes) return;
    const bytes = this.#takeSegment();
    this.#sentBytes += bytes.length;
    const delayMs = this.#bandwidth.reserve(this, bytes.length, this.#routes.clock.monotonicMs());
    this.#transmit({ kind: 'bytes', bytes }, delayMs);
    this.#sendIn(delayMs);
  }

  /** Copies as late as a socket does, to detect writers that reuse a buffer before `done`. */
  #fillSendBuffer(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const roomBytes = this.#bufferBytes - (this.#takenBytes - this.#sentBytes);
      // As in Linux, a writer is woken only when a good part of the buffer is free.
      if (roomBytes < Math.min(next.bytes.length, this.#bufferBytes / 3)) return;
      const part = Buffer.from(next.bytes.subarray(0, roomBytes));
      if (part.length > 0) this.#sendBuffer.push(part);
      this.#takenBytes += part.length;
      next.bytes = next.bytes.subarray(part.length);
      if (next.bytes.length === 0) this.#waiting.shift()?.done();
    }
  }

  #takeSegment(): Buffer {
    const parts: Buffer[] = [];
    let roomBytes = this.#bandwidth.segmentBytes(this);
    while (roomBytes > 0 && this.#sendBuffer.length > 0) {
      const next = this.#sendBuffer.shift()!;
      if (next.length > roomBytes) this.#sendBuffer.unshift(next.subarray(roomBytes));
      parts.push(next.subarray(0, roomBytes));
      roomBytes -= next.length;
    }
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }

  #transmit(item: PipeItem, transferMs: number): void {
    const delayMs = transferMs + this.#routes.latency();
    this.#sent.push({ item, atMs: this.#routes.clock.monotonicMs() + delayMs });
    if (this.#sent.length === 1) this.#deliverIn(delayMs);
  }

  #deliverIn(delayMs: number): void {
    if (this.#isDelivering) return;
    this.#isDelivering = true;
    this.#routes.clock.setTimer(delayMs, () => {
      this.#isDelivering = false;
      this.#deliver();
    });
  }

  #deliver(): void {
    const [next] = this.#sent;
    if (next === undefined || this.#routes.isBlocked(this.from, this.to)) return;
    if (this.#receiver.isPaused && next.item.kind === 'bytes') return;
    const delayMs = Math.max(0, next.atMs - this.#routes.clock.monotonicMs());
    if (delayMs === 0) this.#deliverItem(this.#sent.shift()!.item);
    if (this.#sent.length > 0) this.#deliverIn(delayMs);
  }

  #deliverItem(item: PipeItem): void {
    switch (item.kind) {
      case 'open':
        this.#receiver.open();
        break;
      case 'bytes':
        this.#readBytes += item.bytes.length;
        if (this.#sendBuffer.length > 0) this.#sendIn(0);
        this.#receiver.deliver(item.bytes);
        break;
      case 'end':
        this.#onOver();
        this.#receiver.close(item.reason);
        break;
    }
  }
}
