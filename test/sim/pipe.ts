/** One direction of a connection: the data in transit, in order. */
export interface Pipe {
  readonly from: string;
  readonly to: string;
  /** Number of written bytes that the operating system has not taken. */
  readonly waitingBytes: number;
  /** Number of written bytes that the receiving process has not read. */
  readonly unreadBytes: number;
  /** Tells the receiver that the connection is established. */
  open(): void;
  write(bytes: Buffer, done: () => void): void;
  /** Closes the direction after all written data. */
  finish(): void;
  /** Ends the direction because the writer has ended. Its pending data may arrive or not. */
  abandon(): void;
  /** Interrupts the direction. Data in transit is lost, and the receiver is notified. */
  lose(reason: string): void;
  /** Continues after the route was restored, or when the receiver reads again. */
  resume(retransmitMs: number): void;
}

/** The end of a connection to which a pipe leads. */
export interface PipeReceiver {
  readonly isPaused: boolean;
  /** The opposite direction. */
  readonly outgoing: Pipe | undefined;
  open(): void;
  deliver(chunk: Buffer): void;
  close(reason: string): void;
}

export type PipeWay = {
  readonly from: string;
  readonly to: string;
  readonly receiver: PipeReceiver;
};

export type PipeItem =
  | { readonly kind: 'open' }
  | { readonly kind: 'bytes'; readonly bytes: Buffer }
  | { readonly kind: 'end'; readonly reason: string };
