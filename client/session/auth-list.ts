import { Fifo } from '../../lib/fifo.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { Xid } from '../../protocol/watch-event.ts';
import { setFrameXid } from '../request.ts';

/**
 * `request` is null after its submitter has received a reply; the frame is sent on every
 * connection.
 */
type Auth<R> = { readonly frame: Buffer; request: R | null };

/**
 * The identities of a session. A server forgets them with the connection, so they are sent again on
 * every new one. Their replies have an xid of their own, and arrive in the order in which they were
 * sent.
 */
export class AuthList<R extends { readonly frame: Buffer }> {
  readonly #auths = new Set<Auth<R>>();
  readonly #sent = new Fifo<Auth<R>>();

  get awaitsReply(): boolean {
    return this.#sent.count > 0;
  }

  /** Adds a request `auth`. Call `send` afterwards if there is a connection. */
  add(request: R): Auth<R> {
    const auth: Auth<R> = { frame: request.frame, request };
    setFrameXid(auth.frame, Xid.AUTH);
    this.#auths.add(auth);
    return auth;
  }

  /** Returns the frame to send, and expects its reply from now on. */
  send(auth: Auth<R>): Buffer {
    this.#sent.push(auth);
    return auth.frame;
  }

  /** Returns the frames that are sent first on a new connection. */
  sendAll(): readonly Buffer[] {
    return [...this.#auths].map((auth) => this.send(auth));
  }

  /** Records a reply, and returns the request to resolve; null if it was resolved before. */
  onReply(err: number): R | null {
    const auth = this.#sent.shift();
    if (auth === undefined) return null;
    // A server that rejects an identity now would reject it on the next connection, too.
    if (err !== ErrorCode.OK) this.#auths.delete(auth);
    const { request } = auth;
    auth.request = null;
    return request;
  }

  /** Forgets pending replies after the connection was lost. */
  onDisconnected(): void {
    this.#sent.drain();
  }

  /** Removes all identities, and returns the requests without a reply. */
  clear(): readonly R[] {
    const waiting = [...this.#auths].flatMap(({ request }) => (request === null ? [] : [request]));
    this.#auths.clear();
    this.#sent.drain();
    return waiting;
  }
}
