/** Where a server is to listen: a host name or an address; null: every interface. */
export type ListenAddress = { readonly host: string | null; readonly port: number };

/** A socket that listens at one address. */
export type OpenSocket = {
  /** The one that the operating system has chosen, if 0 was asked for. */
  readonly port: number;
  close(): void;
};

export type ListeningSetPorts = {
  /**
   * Returns all addresses of a name, and of an address the address itself. Rejects if it cannot be
   * resolved.
   */
  readonly resolve: (host: string) => Promise<readonly string[]>;
  /**
   * Listens at an address; null: every interface. Rejects with the error of the operating system.
   */
  readonly open: (address: string | null, port: number) => Promise<OpenSocket>;
  /** Calls `fire` once after `delayMs`, unless it is cancelled. */
  readonly setTimer: (delayMs: number, fire: () => void) => { cancel(): void };
};

export type ListeningSetEvents = {
  /** Others can connect, at every address that this machine has. @param port of the first one */
  readonly onListening: (port: number) => void;
  /** There is no address to listen at, or one is in use. Nothing is open, and nothing follows. */
  readonly onFailed: (error: Error) => void;
};

/** Time between two looks for addresses that have come up since. */
const RETRY_MS = 30_000;
/** Errors that mean that this machine does not have the address, or not now. */
const NOT_HERE: readonly (string | undefined)[] = ['EADDRNOTAVAIL', 'EAFNOSUPPORT'];

/**
 * Listens at every address of the names that a server is configured with: those of IPv6 and of
 * IPv4, and those that a name gets later. Addresses that this machine does not have are skipped, as
 * long as it has one of them.
 */
export class ListeningSet {
  readonly #places: readonly ListenAddress[];
  readonly #ports: ListeningSetPorts;
  readonly #events: ListeningSetEvents;
  readonly #open = new Map<string, OpenSocket>();
  #timer: { cancel(): void } | null = null;
  #isClosed = false;

  constructor(
    places: readonly ListenAddress[],
    ports: ListeningSetPorts,
    events: ListeningSetEvents,
  ) {
    // Every interface includes each of them.
    const wildPorts = new Set(places.filter(({ host }) => host === null).map(({ port }) => port));
    this.#places = places.filter(({ host, port }) => host === null || !wildPorts.has(port));
    this.#ports = ports;
    this.#events = events;
  }

  /** Begins to listen. Nothing is reported from within this call. */
  start(): void {
    void this.#start();
  }

  /** Stops listening. Reports nothing any more. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    for (const socket of this.#open.values()) socket.close();
    this.#open.clear();
  }

  async #start(): Promise<void> {
    const problem = await this.#openMissing();
    if (this.#isClosed) return;
    const [first] = this.#open.values();
    if (first !== undefined && (problem === null || problem.isPassing)) {
      this.#events.onListening(first.port);
      this.#retryLater();
      return;
    }
    this.close();
    this.#events.onFailed(problem?.error ?? new Error('there is no address to listen on'));
  }

  /**
   * Names may get addresses, and this machine too. Of addresses alone that it has there is nothing
   * to expect.
   */
  #retryLater(): void {
    if (this.#places.every(({ host, port }) => this.#open.has(keyOf(host, port)))) return;
    this.#timer = this.#ports.setTimer(RETRY_MS, () => {
      void this.#openMissing().then(() => {
        if (!this.#isClosed) this.#retryLater();
      });
    });
  }

  /**
   * Opens what is not open yet. Returns the first problem; one that is not passing comes before the
   * others.
   */
  async #openMissing(): Promise<Problem | null> {
    let found: Problem | null = null;
    for (const place of this.#places) {
      const problem = await this.#openPlace(place);
      if (found === null || (problem?.isPassing === false && found.isPassing)) found = problem;
    }
    return found;
  }

  async #openPlace({ host, port: asked }: ListenAddress): Promise<Problem | null> {
    let addresses: readonly (string | null)[] = [null];
    try {
      if (host !== null) addresses = [...new Set(await this.#ports.resolve(host))];
    } catch (error) {
      return { error: error as Error, isPassing: true };
    }
    let found: Problem | null = null;
    let port = asked;
    for (const address of addresses) {
      const key = keyOf(address, asked);
      if (this.#isClosed || this.#open.has(key)) continue;
      try {
        const socket = await this.#ports.open(address, port);
        port = socket.port;
        if (this.#isClosed) socket.close();
        else this.#open.set(key, socket);
      } catch (error) {
        const isPassing = NOT_HERE.includes((error as { readonly code?: string }).code);
        if (found === null || found.isPassing) found = { error: error as Error, isPassing };
      }
    }
    return found;
  }
}

/** Why a place is not open. A passing one prevents nothing as long as there is another address. */
type Problem = { readonly error: Error; readonly isPassing: boolean };

function keyOf(address: string | null, port: number): string {
  return `${address ?? '*'} ${port}`;
}
