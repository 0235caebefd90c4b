import { AuthStatus, encodeAuthMessage, readAuthMessage } from '../../protocol/quorum-auth.ts';
import type { SaslAttempt } from '../../security/sasl/mechanism.ts';
import { SaslError } from '../../security/sasl-error.ts';
import type { Link, LinkEvents } from '../ports.ts';
import { HeldWrites } from './held-writes.ts';
import type { PeerPort } from './sasl-peers.ts';

export type DialledLinkOptions = {
  readonly port: PeerPort;
  /** Begins the exchange, when the connection is open. See `SaslLogin.begin`. */
  readonly begin: () => SaslAttempt | Promise<SaslAttempt>;
  /** Called when an exchange has begun, and failed. */
  readonly onFailed: (reason: string) => void;
  /** Called when the authentication has succeeded, has failed, or is not needed any more. */
  readonly onSettled: () => void;
};

/**
 * A connection that this server opens, and on which it authenticates. What is written meanwhile
 * waits, except for the initial message on the election port.
 */
export class DialledLink implements Link, LinkEvents {
  readonly #options: DialledLinkOptions;
  readonly #events: LinkEvents;
  /** Null until the first token is sent. */
  #attempt: SaslAttempt | null = null;
  #link: Link | null = null;
  #state: 'connecting' | 'authenticating' | 'open' | 'closed' = 'connecting';
  readonly #held: HeldWrites = new HeldWrites();
  #received: Buffer = Buffer.alloc(0);
  #isEnding = false;
  #isPaused = false;

  constructor(options: DialledLinkOptions, events: LinkEvents) {
    this.#options = options;
    this.#events = events;
  }

  /** Sets the connection below, which has no event before. */
  start(link: Link): void {
    this.#link = link;
  }

  /** Closes the connection, which is not authenticated in time. */
  fail(reason: string): void {
    if (this.#state === 'open' || this.#state === 'closed') return;
    this.#link?.destroy();
    this.onClosed(reason);
  }

  get unsentBytes(): number {
    return (this.#link?.unsentBytes ?? 0) + this.#held.bytes;
  }

  write(bytes: Buffer, done?: () => void): void {
    if (this.#state === 'authenticating') {
      this.#held.add(bytes, done);
      return;
    }
    this.#link?.write(bytes, done);
    // This was the initial message.
    if (this.#state === 'connecting') this.#authenticate();
  }

  flush(): void {
    this.#link?.flush?.();
  }

  pause(): void {
    this.#isPaused = true;
    if (this.#state === 'open') this.#link?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#state === 'open') this.#link?.resume();
  }

  end(): void {
    if (this.#state === 'authenticating') this.#isEnding = true;
    else this.#close((link) => link.end());
  }

  destroy(): void {
    this.#close((link) => link.destroy());
  }

  onOpen(): void {
    if (this.#options.port === 'election') this.#events.onOpen();
    else this.#authenticate();
  }

  onData(chunk: Buffer): void {
    if (this.#state === 'open') {
      this.#events.onData(chunk);
      return;
    }
    if (this.#state === 'closed') return;
    this.#received = Buffer.concat([this.#received, chunk]);
    try {
      while (this.#state === 'authenticating') if (!this.#readMessage()) return;
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      this.#options.onFailed(error.message);
      this.fail(`cannot authenticate by SASL: ${error.message}`);
    }
  }

  onDrain(): void {
    if (this.#state === 'open') this.#events.onDrain?.();
  }

  onClosed(reason: string): void {
    if (this.#state === 'closed') return;
    const isAuthenticating = this.#state === 'authenticating';
    this.#state = 'closed';
    this.#options.onSettled();
    if (this.#isEnding) return;
    this.#events.onClosed(isAuthenticating ? `no authentication by SASL: ${reason}` : reason);
  }

  #authenticate(): void {
    this.#state = 'authenticating';
    const start = (attempt: SaslAttempt): void => {
      if (this.#state !== 'authenticating') return;
      this.#attempt = attempt;
      this.#send(attempt.client.start());
    };
    const begun = this.#options.begin();
    if (!(begun instanceof Promise)) start(begun);
    else begun.then(start, (error: Error) => this.fail(`no Kerberos ticket: ${error.message}`));
  }

  #send(token: Buffer): void {
    this.#link?.write(encodeAuthMessage({ status: AuthStatus.IN_PROGRESS, token }));
  }

  /** Handles the next message of the exchange. Returns false if it is incomplete. */
  #readMessage(): boolean {
    const reading = readAuthMessage(this.#received);
    if (reading.kind === 'more') return false;
    const attempt = this.#attempt;
    if (reading.kind === 'other' || attempt === null)
      throw new SaslError('the server does not expect it');
    const { status, token } = reading.message;
    this.#received = this.#received.subarray(reading.bytes);
    switch (status) {
      case AuthStatus.IN_PROGRESS:
        this.#send(attempt.client.respond(token));
        return true;
      case AuthStatus.SUCCESS:
        attempt.client.finish(token);
        attempt.accepted();
        this.#open();
        return true;
      default:
        throw new SaslError(attempt.rejected());
    }
  }

  #open(): void {
    this.#state = 'open';
    this.#options.onSettled();
    if (this.#link !== null) this.#held.releaseTo(this.#link);
    if (this.#isEnding) {
      this.end();
      return;
    }
    if (this.#isPaused) this.#link?.pause();
    if (this.#options.port === 'quorum') this.#events.onOpen();
    if (this.#received.length > 0) this.#events.onData(this.#received);
    this.#received = Buffer.alloc(0);
  }

  #close(how: (link: Link) => void): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#options.onSettled();
    if (this.#link !== null) how(this.#link);
  }
}
