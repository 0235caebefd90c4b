import { connect, type Socket } from 'node:net';

export type SmtpReply = {
  readonly code: number;
  /** Lines without their code. */
  readonly lines: readonly string[];
};

/** Longest reply that is accepted. */
const MAX_REPLY_LENGTH = 65_536;

type Waiting = {
  readonly resolve: (reply: SmtpReply) => void;
  readonly reject: (error: Error) => void;
};

/** The connection of an `SMTP_CHECK`. */
export class SmtpSocket {
  readonly #host: string;
  readonly #timeoutMs: number;
  readonly #socket: Socket;
  #received = '';
  #failure: Error | null = null;
  /** The promise that waits for a reply; null if none does. */
  #waiting: Waiting | null = null;

  /** @param options.timeoutMs limit for the connection, and for each reply */
  constructor(options: {
    readonly host: string;
    readonly port: number;
    readonly timeoutMs: number;
    readonly localAddress?: string;
    readonly localPort?: number;
  }) {
    const { host, timeoutMs, ...rest } = options;
    this.#host = host;
    this.#timeoutMs = timeoutMs;
    this.#socket = connect({ host, ...rest });
    this.#listen();
  }

  /** Sends a line, if there is one, and resolves with the next reply. */
  ask(text: string | null): Promise<SmtpReply> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== null) {
        reject(this.#failure);
        return;
      }
      if (text !== null) this.#socket.write(`${text}\r\n`);
      this.#waiting = { resolve, reject };
      this.#deliver();
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #listen(): void {
    const socket = this.#socket;
    const fail = (error: Error): void => {
      this.#failure ??= error;
      this.#waiting?.reject(this.#failure);
      socket.destroy();
    };
    socket.setEncoding('latin1');
    socket.setTimeout(this.#timeoutMs, () => {
      fail(
        new Error(`the mail server ${this.#host} has not replied in ${this.#timeoutMs / 1000} s`),
      );
    });
    socket.on('error', (error) => fail(error));
    socket.on('close', () => fail(new Error(`the mail server ${this.#host} has hung up`)));
    socket.on('data', (text: string) => {
      this.#received += text;
      if (this.#received.length > MAX_REPLY_LENGTH) fail(new Error('the reply is too long'));
      else this.#deliver();
    });
  }

  /** Passes a reply on when its last line has arrived: the one without a `-` after its code. */
  #deliver(): void {
    const reply = /^(?:\d{3}-[^\n]*\n)*(\d{3})(?:[ \r][^\n]*)?\n/.exec(this.#received);
    if (reply === null || this.#waiting === null) return;
    const [text, code] = reply;
    this.#received = this.#received.slice(text.length);
    const lines = text.trimEnd().split(/\r?\n/);
    this.#waiting.resolve({ code: Number(code), lines: lines.map((line) => line.slice(4)) });
    this.#waiting = null;
  }
}
