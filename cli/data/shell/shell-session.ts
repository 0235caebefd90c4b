import { parseConnectString } from '../../../client/connect-string.ts';
import { isFinal, type OkapiClient, type StateListener } from '../../../client/okapi-client.ts';
import { ZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Identity } from '../../connect/login/login.ts';
import { nullIfFailed } from '../../connect/null-if.ts';

export type ShellSessionPorts = {
  /** Starts a client that is logged in as the command line says, without waiting for a server. */
  open(servers: string): OkapiClient;
  /** Receives the states of each client. */
  readonly onState: StateListener;
};

/** The session in which all commands of a shell run. `connect` and `renew` replace its client. */
export class ShellSession {
  readonly #ports: ShellSessionPorts;
  #servers: string;
  #client: OkapiClient;
  /** Identities of `addauth` that a server has accepted. */
  #identities: Identity[] = [];
  #isSilent = false;

  /** @throws ConnectStringError */
  constructor(servers: string, ports: ShellSessionPorts) {
    this.#ports = ports;
    this.#servers = servers;
    this.#client = this.#open();
  }

  /** The connect string. */
  get servers(): string {
    return this.#servers;
  }

  /** The present client, in any state. */
  get client(): OkapiClient {
    return this.#client;
  }

  /** The identities of `addauth`, as in `digest:bob:password`. */
  get addedAuth(): readonly string[] {
    return this.#identities.map(({ scheme, id }) => `${scheme}:${id}`);
  }

  get isConnected(): boolean {
    return this.#client.state === 'connected' || this.#client.state === 'connectedReadOnly';
  }

  /** Whether requests can still succeed without `connect` or `renew`. */
  get isAlive(): boolean {
    return !isFinal(this.#client.state) || this.#hasGivenUp;
  }

  /** Whether the client has expired before any server gave it a session. */
  get #hasGivenUp(): boolean {
    return this.#client.state === 'expired' && this.#client.session === null;
  }

  /**
   * Resolves with the client when it is connected.
   *
   * @param path names the request in the error
   * @throws ZkError CONNECTIONLOSS when each server has refused once; SESSIONEXPIRED; AUTHFAILED
   */
  async connected(path: string | null): Promise<OkapiClient> {
    if (this.#hasGivenUp) this.renew();
    const client = this.#client;
    if (this.isConnected) return client;
    let attemptCount = 0;
    let stop = (): void => {};
    const code = await new Promise<number>((resolve) => {
      stop = client.onConnectFailure(() => {
        attemptCount += 1;
        if (attemptCount >= client.roundLength) resolve(ErrorCode.CONNECTIONLOSS);
      });
      client.whenConnected().then(
        () => resolve(ErrorCode.OK),
        (error: ZkError) => resolve(this.#hasGivenUp ? ErrorCode.CONNECTIONLOSS : error.code),
      );
    });
    stop();
    if (code === ErrorCode.OK) return client;
    throw new ZkError({ code, path, operation: 'connect', mayHaveBeenExecuted: false });
  }

  /**
   * Closes the session, and starts one without the identities of `addauth`.
   *
   * @throws ConnectStringError, before the session is closed
   */
  async connect(servers: string): Promise<void> {
    parseConnectString(servers);
    await this.close();
    this.#servers = servers;
    this.#identities = [];
    this.#client = this.#open();
  }

  /** Replaces a session that has ended by one with the same identities. */
  renew(): void {
    this.#client = this.#open();
    for (const identity of this.#identities) void this.#send(identity);
  }

  /** Adds an identity. Without a connection it does not wait; a rejection ends the session. */
  async addAuth(identity: Identity): Promise<void> {
    const client = this.#client;
    const added = this.#send(identity).then((isAccepted) => {
      if (isAccepted && client === this.#client) this.#identities.push(identity);
    });
    if (!this.isConnected) return;
    let stop = (): void => {};
    await Promise.race([added, new Promise((resolve) => (stop = client.onState(resolve)))]);
    stop();
  }

  /** Closes the session, which deletes its ephemeral znodes. */
  async close(options: { readonly isSilent?: boolean } = {}): Promise<void> {
    this.#isSilent = options.isSilent === true;
    await this.#client.close();
  }

  #open(): OkapiClient {
    const client = this.#ports.open(this.#servers);
    client.onState((state, reason) => {
      if (!this.#isSilent && !this.#hasGivenUp) this.#ports.onState(state, reason);
    });
    return client;
  }

  /** Resolves with whether a server has accepted the identity. */
  async #send({ scheme, id }: Identity): Promise<boolean> {
    return (await this.#client.addAuth(scheme, id).catch(nullIfFailed)) !== null;
  }
}
