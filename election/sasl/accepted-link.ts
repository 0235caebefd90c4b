import { readInitialMessage } from '../../protocol/election-handshake.ts';
import {
  AuthStatus,
  encodeAuthMessage,
  peekLearnerSid,
  readAuthMessage,
} from '../../protocol/quorum-auth.ts';
import type { SaslServer } from '../../security/sasl/mechanism.ts';
import { SaslError } from '../../security/sasl-error.ts';
import { type ServerId, serverIdFromInt64 } from '../membership/server-id.ts';
import type { Link, LinkEvents } from '../ports.ts';
import { HeldWrites } from './held-writes.ts';
import type { PeerPort, SaslPeers } from './sasl-peers.ts';

type Receiver = Omit<LinkEvents, 'onOpen'>;

export type AcceptedLinkOptions = {
  readonly port: PeerPort;
  readonly peers: SaslPeers;
  /** Called when the authentication has failed. */
  readonly onFailed: (reason: string) => void;
};

/**
 * A connection that another server has opened, and on which it authenticates. What is received is
 * passed on afterwards, without the messages of the authentication, and what is written waits.
 */
export class AcceptedLink implements Link, Receiver {
  readonly #options: AcceptedLinkOptions;
  readonly #link: Link;
  readonly #held: HeldWrites = new HeldWrites();
  #receiver: Receiver | null = null;
  #exchange: SaslServer | null = null;
  #state: 'waiting' | 'open' | 'closed' = 'waiting';
  #received: Buffer = Buffer.alloc(0);

  constructor(options: AcceptedLinkOptions, link: Link) {
    this.#options = options;
    this.#link = link;
  }

  /** Sets the receiver of the events, of which there was none before. */
  start(receiver: Receiver): void {
    this.#receiver = receiver;
  }

  get unsentBytes(): number {
    return this.#link.unsentBytes + this.#held.bytes;
  }

  write(bytes: Buffer, done?: () => void): void {
    if (this.#state === 'waiting') this.#held.add(bytes, done);
    else this.#link.write(bytes, done);
  }

  pause(): void {
    this.#link.pause();
  }

  resume(): void {
    this.#link.resume();
  }

  end(): void {
    this.#link.end();
  }

  destroy(): void {
    this.#link.destroy();
  }

  onData(chunk: Buffer): void {
    if (this.#state === 'open') {
      this.#receiver?.onData(chunk);
      return;
    }
    if (this.#state === 'closed') return;
    this.#received = Buffer.concat([this.#received, chunk]);
    try {
      while (this.#state === 'waiting') {
        const name = this.#exchange?.identity?.name;
        if (!(name === undefined ? this.#readMessage() : this.#admit(name))) return;
      }
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      this.#link.write(encodeAuthMessage({ status: AuthStatus.ERROR, token: Buffer.alloc(0) }));
      // deviates: Apache's server retains the connection unless authentication is required.
      this.#fail(error.message);
    }
  }

  onDrain(): void {
    this.#receiver?.onDrain?.();
  }

  onClosed(reason: string): void {
    if (this.#state === 'closed') return;
    const isWaiting = this.#state === 'waiting';
    // A server that only wants to be dialled back closes at once.
    if (isWaiting && this.#exchange === null && !this.#options.peers.isRequired) this.#open();
    this.#state = 'closed';
    this.#receiver?.onClosed(reason);
  }

  /** Handles the next message of the exchange. Returns false if it is incomplete. */
  #readMessage(): boolean {
    const start = this.#startOfExchange();
    if (start === null) return false;
    const reading = readAuthMessage(this.#received.subarray(start));
    if (reading.kind === 'more') return false;
    if (reading.kind === 'other') {
      if (this.#exchange !== null) throw new SaslError('it has not finished');
      if (this.#options.peers.isRequired) this.#fail('it does not authenticate');
      else this.#open();
      return true;
    }
    const { acceptor } = this.#options.peers;
    this.#exchange ??= acceptor.newExchange();
    const token = this.#exchange.reply(reading.message.token);
    this.#received = Buffer.concat([
      this.#received.subarray(0, start),
      this.#received.subarray(start + reading.bytes),
    ]);
    const { identity } = this.#exchange;
    if (identity !== null) {
      const sid = this.#claimedSid();
      const refusal = acceptor.refusalOf?.(identity.name, sid === 'more' ? null : sid) ?? null;
      if (refusal !== null) throw new SaslError(refusal);
    }
    const status = identity === null ? AuthStatus.IN_PROGRESS : AuthStatus.SUCCESS;
    this.#link.write(encodeAuthMessage({ status, token }));
    return true;
  }

  /**
   * Opens the connection if the authenticated name may have the claimed id, which a learner sends
   * only after the exchange. Returns false if the id is incomplete.
   */
  #admit(name: string): boolean {
    const { refusalOf } = this.#options.peers.acceptor;
    const sid = refusalOf === undefined ? null : this.#claimedSid();
    if (sid === 'more') return false;
    const refusal = refusalOf?.(name, sid) ?? null;
    if (refusal === null) this.#open();
    else this.#fail(refusal);
    return true;
  }

  /** Returns null if the bytes have no valid id, so that no receiver takes them for a member's. */
  #claimedSid(): ServerId | null | 'more' {
    if (this.#options.port === 'quorum') {
      const sid = peekLearnerSid(this.#received);
      return sid === null || sid === 'more' ? sid : (serverIdFromInt64(sid) ?? null);
    }
    const reading = readInitialMessage(this.#received);
    if (reading.kind === 'more') return 'more';
    return reading.kind === 'message' ? (serverIdFromInt64(reading.message.sid) ?? null) : null;
  }

  /** Returns where the first message of the exchange begins; null if that is not known yet. */
  #startOfExchange(): number | null {
    if (this.#options.port === 'quorum') return this.#received.length > 0 ? 0 : null;
    const reading = readInitialMessage(this.#received);
    if (reading.kind === 'invalid') return 0;
    if (reading.kind === 'more' || reading.bytes === this.#received.length) return null;
    return reading.bytes;
  }

  /** Passes on what was received. */
  #open(): void {
    this.#state = 'open';
    this.#held.releaseTo(this.#link);
    const received = this.#received;
    this.#received = Buffer.alloc(0);
    if (received.length > 0) this.#receiver?.onData(received);
  }

  #fail(reason: string): void {
    this.#state = 'closed';
    this.#options.onFailed(reason);
    this.#link.end();
    this.#receiver?.onClosed(`no authentication by SASL: ${reason}`);
  }
}
