/** A MARK, and those who wait for it. */
type Mark = { readonly returned: Promise<void>; readonly resolve: () => void };

/**
 * The MARKs of one socket thread. One is on its way at a time, and all who ask meanwhile share the
 * next one, so that a flood of connections cannot fill the rings with them.
 */
export class Marks {
  readonly #send: () => void;
  #sent: Mark | null = null;
  #next: Mark | null = null;
  /** Number of MARKs that have returned. */
  returnedCount = 0;

  constructor(send: () => void) {
    this.#send = send;
  }

  /** Resolves when a MARK has returned that was sent after this call began. */
  whenReturned(): Promise<void> {
    this.#next ??= createMark();
    const { returned } = this.#next;
    if (this.#sent === null) this.#sendNext();
    return returned;
  }

  onReturned(): void {
    this.returnedCount += 1;
    // The end of a connection before the mark is handled at the end of the turn.
    if (this.#sent !== null) setImmediate(this.#sent.resolve);
    this.#sendNext();
  }

  #sendNext(): void {
    this.#sent = this.#next;
    this.#next = null;
    if (this.#sent !== null) this.#send();
  }
}

function createMark(): Mark {
  let resolve = (): void => {};
  const returned = new Promise<void>((own) => {
    resolve = own;
  });
  return { returned, resolve };
}
