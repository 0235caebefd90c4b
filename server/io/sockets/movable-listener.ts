import type { ClientAddress } from '../../../election/membership/server-line.ts';
import type { TlsContext } from '../../../security/tls/tls-settings.ts';
import type { ClientListener } from './client-listener.ts';

/** Accepts client connections at an address that can change while the server runs; null is none. */
export class MovableListener {
  readonly #open: (address: ClientAddress) => ClientListener;
  #address: ClientAddress | null;
  #current: ClientListener | null;
  /** Listeners of earlier addresses, whose clients stay connected. */
  readonly #former: ClientListener[] = [];
  #isClosed = false;
  #port: number | null = null;

  /** @param open creates the listener of an address */
  constructor(address: ClientAddress | null, open: (address: ClientAddress) => ClientListener) {
    this.#open = open;
    this.#address = address;
    this.#current = address && open(address);
  }

  /** The address at which it listens now, with the port that the system may have chosen. */
  get open(): ClientAddress | null {
    if (this.#isClosed || this.#address === null || this.#port === null) return null;
    return { host: this.#address.host, port: this.#port };
  }

  async listen(): Promise<number | null> {
    this.#port = null;
    this.#port = (await this.#current?.listen()) ?? null;
    return this.#port;
  }

  /**
   * Listens at another address instead, and resolves with its port. If that is impossible, listens
   * at the former address again, and rejects. Resolves with null after `close`. The previous
   * move must have ended, so that the former address is one that has worked.
   */
  async move(address: ClientAddress | null): Promise<number | null> {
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
    for (const listener of [this.#current, ...this.#former]) listener?.updateTls(context);
  }

  async #replace(address: ClientAddress | null): Promise<number | null> {
    if (this.#isClosed) return null;
    this.#current?.close();
    if (this.#current !== null) this.#former.push(this.#current);
    this.#address = address;
    this.#current = address && this.#open(address);
    return this.listen();
  }

  close(): void {
    this.#isClosed = true;
    this.#current?.close();
  }
}
