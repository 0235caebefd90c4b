import { ErrorCode } from '../../../protocol/error-code.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { Xid } from '../../../protocol/watch-event.ts';
import { handshakeFrame, requestFrame } from '../../support/frames.ts';
import type { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import type { EventLoop, EventSource } from './event-loop.ts';
import { type Call, type ClientHistory, fingerprint } from './history.ts';
import type { Profile } from './profile.ts';
import { Weight } from './scheduler.ts';
import { SimSocket, type SocketPeer } from './sim-socket.ts';
import { ADDRESSES, drawBurst, drawOpening, type Request } from './workload.ts';

/** Port of the first client. */
export const FIRST_PORT = 40_000;
/** Node.js reads at most so many bytes at once. */
const MAX_CHUNK_BYTES = 65_536;
/** int32 length, int xid, long zxid, int err. */
const REPLY_HEAD_BYTES = 20;

/**
 * A client that sends random requests and notes the replies. It lives on the thread that has its
 * socket. A request counts as sent when the thread reads it, and a reply as received when the
 * thread writes it, which leaves the server the least freedom.
 */
export class SimClient implements EventSource, SocketPeer {
  readonly history: ClientHistory;
  isStalled = false;
  readonly #loop: EventLoop;
  readonly #profile: Profile;
  readonly #random: Random;
  readonly #socket: SimSocket;
  /** Null after the server has accepted the connection. */
  #accept: ((socket: SimSocket) => void) | null;
  #state: 'connecting' | 'thinking' | 'sending' | 'waiting' | 'leaving' | 'done' = 'connecting';
  #burstCount = 0;
  #unsent: Buffer = handshakeFrame({ timeOutMs: 40_000 });
  /** Requests in `#unsent`, with the number of bytes that follow each. */
  #unsentCalls: { readonly call: Call; readonly laterBytes: number }[] = [];
  readonly #unanswered: Call[] = [];
  #received: Buffer = Buffer.alloc(0);
  #lastXid = 0;
  #isRefused = false;

  constructor(port: number, loop: EventLoop, profile: Profile, accept: (to: SimSocket) => void) {
    this.#loop = loop;
    this.#profile = profile;
    this.#random = loop.random.fork();
    const address = this.#random.pick(ADDRESSES);
    this.history = { port, address, calls: [], events: [] };
    this.#socket = new SimSocket(address, port, this);
    this.#accept = accept;
  }

  /** Whether it is the server's turn to do something for this client. */
  get isWaiting(): boolean {
    if (this.isStalled || this.#state === 'done') return false;
    return this.#state !== 'thinking' || this.#unanswered.length > 0;
  }

  get isReady(): boolean {
    if (this.#state === 'done' || !this.#socket.isReading) return false;
    return this.#unsent.length > 0 || this.#state === 'sending';
  }

  handle(): void {
    const accept = this.#accept;
    this.#accept = null;
    if (accept !== null) accept(this.#socket);
    else if (this.#unsent.length > 0) this.#sendChunk();
    else if (this.#burstCount < this.#profile.burstCount) this.#sendBurst();
    else if (this.#unanswered.length > 0) this.#state = 'waiting';
    else {
      this.#state = 'leaving';
      this.#socket.deliver(null);
    }
  }

  onBytes(bytes: Buffer): void {
    this.#loop.scheduler.step(Weight.EVENT);
    this.#received = Buffer.concat([this.#received, bytes]);
    while (this.#received.length >= 4) {
      const end = 4 + this.#received.readInt32BE(0);
      if (end < REPLY_HEAD_BYTES) this.#fail(`has received a frame of ${end} bytes`);
      if (this.#received.length < end) break;
      this.#onFrame(this.#received.subarray(0, end));
      this.#received = this.#received.subarray(end);
    }
  }

  onEnd(): void {
    if (this.#state === 'done') return;
    if (this.#state !== 'leaving' && !this.#isRefused) this.#fail('was disconnected');
    this.#state = 'done';
    this.#loop.scheduler.onClientDone();
  }

  #sendBurst(): void {
    const random = this.#random;
    const requests =
      this.#burstCount === 0
        ? drawOpening(this.#profile, random, this.history.port === FIRST_PORT)
        : drawBurst(this.#profile, random);
    this.#burstCount += 1;
    const frames = requests.map((request) => this.#encode(request));
    this.#unsent = Buffer.concat(frames.map(({ frame }) => frame));
    let laterBytes = this.#unsent.length;
    this.#unsentCalls = frames.map(({ call, frame }) => {
      laterBytes -= frame.length;
      return { call, laterBytes };
    });
    // Some bursts follow without waiting for the replies.
    if (random.chance(80)) this.#state = 'waiting';
    if (random.chance(8)) this.#stall();
    this.#sendChunk();
  }

  #encode([operation, path]: Request): { readonly call: Call; readonly frame: Buffer } {
    const xid = operation.op === OpCode.auth ? Xid.AUTH : ++this.#lastXid;
    const call = { xid, op: operation.op, path, sentUs: 0 };
    return { call, frame: requestFrame(operation, xid) };
  }

  #sendChunk(): void {
    const { length } = this.#unsent;
    const wanted = this.#random.chance(15) ? this.#random.between(1, length) : length;
    const chunk = this.#unsent.subarray(0, Math.min(wanted, MAX_CHUNK_BYTES));
    this.#unsent = this.#unsent.subarray(chunk.length);
    while ((this.#unsentCalls[0]?.laterBytes ?? -1) >= this.#unsent.length) {
      const { call } = this.#unsentCalls.shift()!;
      call.sentUs = this.#loop.scheduler.nowUs;
      this.history.calls.push(call);
      this.#unanswered.push(call);
    }
    this.#socket.deliver(Buffer.from(chunk));
  }

  /** Reads nothing for a while. */
  #stall(): void {
    if (this.isStalled) return;
    this.isStalled = true;
    this.#loop.setTimer(this.#random.below(3000), () => {
      this.isStalled = false;
      if (!this.#socket.destroyed) this.#socket.drain();
    });
  }

  #onFrame(frame: Buffer): void {
    if (this.#state === 'connecting') {
      this.#think();
      return;
    }
    const { events } = this.history;
    const [xid, zxid, err] = [frame.readInt32BE(4), frame.readInt32BE(12), frame.readInt32BE(16)];
    if (xid === Xid.NOTIFICATION) {
      // int type, int state, and the length of the path precede it.
      events.push({ zxid, path: frame.toString('utf8', REPLY_HEAD_BYTES + 12) });
      return;
    }
    // Replies to `auth` overtake others.
    const at = this.#unanswered.findIndex((call) => call.xid > 0 === xid > 0);
    const call = this.#unanswered[at];
    if (call?.xid !== xid) this.#fail(`expects reply ${call?.xid} and has received ${xid}`);
    this.#unanswered.splice(at, 1);
    const body = fingerprint(frame.subarray(REPLY_HEAD_BYTES));
    call.reply = { atUs: this.#loop.scheduler.nowUs, zxid, err, body, eventCount: events.length };
    this.#isRefused ||= err === ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH;
    const isAnswered = this.#unanswered.length + this.#unsent.length === 0;
    if (isAnswered && this.#state === 'waiting') this.#think();
  }

  /** Sends the next burst at once, or after a time in which all threads may fall asleep. */
  #think(): void {
    this.#state = this.#random.chance(60) ? 'sending' : 'thinking';
    if (this.#state === 'sending') return;
    this.#loop.setTimer(this.#random.below(this.#random.pick([300, 3000])), () => {
      if (this.#state === 'thinking') this.#state = 'sending';
    });
  }

  #fail(what: string): never {
    const violation = new Violation('RepliesInOrder', `client ${this.history.port} ${what}`);
    // The server may catch the exception.
    this.#loop.scheduler.end(violation);
    throw violation;
  }
}
