import { isFinal, type OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { CommandError } from '../../command/exit.ts';

export type KeptSessionPorts = {
  /** Opens a session, and logs in. @throws CommandError, ZkError */
  connect(): Promise<OkapiClient>;
  pause(ms: number): Promise<void>;
  /** Receives the reason when the connection is lost, and null when it is back. */
  onChange(problem: string | null): void;
};

/** Time for which a request waits for a connection. An election takes less. */
const PATIENCE_MS = 2000;
const RETRY_MS = 500;
/** Each rejected login is a line in the log of a server. */
const RETRY_LOGIN_MS = 10_000;

/** The session of a command that runs for days: it is replaced whenever it has ended. */
export class KeptSession {
  readonly #ports: KeptSessionPorts;
  #client: OkapiClient | null = null;
  #problem: string | null = 'no server has accepted a session yet';
  #isClosed = false;
  /** Resolves at the next connection. */
  #connected!: Promise<void>;
  #onConnected: () => void = () => {};

  constructor(ports: KeptSessionPorts) {
    this.#ports = ports;
    this.#awaitConnection();
  }

  /** The client if it is connected now; otherwise null. */
  get current(): OkapiClient | null {
    return this.#client?.state === 'connected' ? this.#client : null;
  }

  /** Begins with an open session, or with null to open one in the background. */
  start(first: OkapiClient | null): void {
    if (first === null) void this.#reopen();
    else this.#adopt(first);
  }

  /** Resolves with a connected client. @throws ApiError UNAVAILABLE */
  async client(): Promise<OkapiClient> {
    if (this.current === null)
      await Promise.race([this.#connected, this.#ports.pause(PATIENCE_MS)]);
    const client = this.current;
    if (client !== null) return client;
    throw new ApiError(
      'UNAVAILABLE',
      `okapi console has no connection: ${this.#problem}`,
      'it keeps trying; the Ensemble page shows the servers',
    );
  }

  /** Opens no further session. The owner of `connect` closes those that it has opened. */
  close(): void {
    this.#isClosed = true;
  }

  #adopt(client: OkapiClient): void {
    this.#client = client;
    const onState = (reason: string | null): void => {
      if (this.#isClosed || this.#client !== client) return;
      this.#setProblem(client.state === 'connected' ? null : (reason ?? 'the session has ended'));
      if (isFinal(client.state)) void this.#reopen();
    };
    client.onState((_, reason) => onState(reason));
    onState(client.lastFailure);
  }

  async #reopen(): Promise<void> {
    this.#client = null;
    while (!this.#isClosed) {
      try {
        this.#adopt(await this.#ports.connect());
        return;
      } catch (error) {
        if (!(error instanceof CommandError) && !isZkError(error)) throw error;
        const isRejected =
          isZkError(error, ErrorCode.AUTHFAILED) || error.code === 'LOGIN_REJECTED';
        this.#setProblem(error.message);
        if (isRejected) this.#ports.onChange(error.message);
        await this.#ports.pause(isRejected ? RETRY_LOGIN_MS : RETRY_MS);
      }
    }
  }

  #setProblem(problem: string | null): void {
    const hasChanged = (problem === null) !== (this.#problem === null);
    this.#problem = problem;
    if (!hasChanged) return;
    if (problem === null) this.#onConnected();
    else this.#awaitConnection();
    this.#ports.onChange(problem);
  }

  #awaitConnection(): void {
    this.#connected = new Promise((resolve) => {
      this.#onConnected = resolve;
    });
  }
}
