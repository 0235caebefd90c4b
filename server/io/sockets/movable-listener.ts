import type { TlsContext } from '../../../lib/tls/tls-settings.ts';
import type { ClientAddress } from '../../role/member-host.ts';
import type { ClientListener } from './client-listener.ts';

/** Accepts client connections at an address that can change while the server runs. */
export class MovableListener implements ClientListener {
  readonly #open: (address: ClientAddress) => ClientListener;
  #address: ClientAddress;
  #current: ClientListener;
  /** Listeners of earlier addresses, whose clients stay connected. */
  readonly #former: ClientListener[] = [];
  /** Settles when the last move has ended. */
  #moved: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** @param open creates the listener of an address */
  constructor(address: ClientAddress, open: (address: ClientAddress) => ClientListener) {
    this.#open = open;
    this.#address = address;
    this.#current = open(address);
  }

  listen(): Promise<number> {
    return this.#current.listen();
  }

  /**
   * Listens at another address instead, and resolves with its port. If that is impossible, listens
   * at the former address again, and rejects. Resolves with null after `close`.
   */
  move(address: ClientAddress): Promise<number | null> {
    // One at a time, so that the former address is one that has worked.
    const move = (): Promise<number | null> => this.#move(address);
    const moved = this.#moved.then(move, move);
    this.#moved = moved;
    return moved;
  }

  async #move(address: ClientAddress): Promise<number | null> {
    const before = this.#address;
    try {
      return await this.#replace(address);
    } catch (error) {
      await this.#replace(before);
      throw error;
    }
  }

  updateTls(context: TlsContext): void {
    // A revocation also concerns the clients that have connected at a former address.
    for (const listener of [this.#current, ...this.#former]) listener.updateTls(context);
  }

  async #replace(address: ClientAddress): Promise<number | null> {
    if (this.#isClosed) return null;
    this.#current.close();
    this.#former.push(this.#current);
    this.#address = address;
    this.#current = this.#open(address);
    return this.#current.listen();
  }

  close(): void {
    this.#isClosed = true;
    this.#current.close();
  }
}
