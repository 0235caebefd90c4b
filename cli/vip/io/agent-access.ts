import type { Sockets } from '../../../client/io/sockets.ts';
import type { TlsOptions } from '../../../client/tls-options.ts';
import { watchTls } from '../../../security/tls/io/watch-tls.ts';
import { socketsLike } from '../../../vip/lease/io/own-source-sockets.ts';
import { type LoginDefaults, NO_DEFAULTS } from '../../connect/login-defaults.ts';
import { findServerAccess } from '../../connect/tls/io/find-server-access.ts';
import { PLAIN_ACCESS, type ServerAccess } from '../../connect/tls/io/server-access.ts';
import { findVipClientFile } from './find-vip-client-file.ts';

/**
 * How a running agent connects to its ensemble. It runs for longer than its certificate is valid:
 * when the files change, new connections use the new ones.
 */
export class AgentAccess implements ServerAccess {
  readonly sockets: Sockets = socketsLike(
    () => this.#current.sockets,
    (...args) => this.#current.sockets.open(...args),
  );
  readonly #file: string | null;
  readonly #log: (line: string) => void;
  #current: ServerAccess = PLAIN_ACCESS;
  #endWatch: () => void = () => {};

  private constructor(file: string | null, log: (line: string) => void) {
    this.#file = file;
    this.#log = log;
  }

  /**
   * Reads the client configuration.
   *
   * @param file as in `findVipClientFile`
   * @throws InvocationError
   */
  static async open(file: string | null, log: (line: string) => void): Promise<AgentAccess> {
    const access = new AgentAccess(findVipClientFile(file), log);
    await access.#load();
    return access;
  }

  get tls(): TlsOptions | false {
    return this.#current.tls;
  }

  get defaults(): LoginDefaults {
    return this.#current.defaults ?? NO_DEFAULTS;
  }

  /** Reads the files again. If they cannot be used, the previous content stays in use. */
  async reload(onDone: () => void = () => {}): Promise<void> {
    await this.#load().then(onDone, (error: Error) => this.#keep(error.message));
  }

  close(): void {
    this.#endWatch();
  }

  async #load(): Promise<void> {
    let endWatch = (): void => {};
    try {
      this.#current = await findServerAccess(this.#file, (settings) => {
        endWatch = watchTls(settings, {
          onChange: () =>
            void this.reload(() =>
              this.#log('using the new certificates for new connections to the ensemble'),
            ),
          onProblem: (reason) => this.#keep(reason),
        });
      });
    } catch (error) {
      endWatch();
      throw error;
    }
    this.#endWatch();
    this.#endWatch = endWatch;
  }

  #keep(reason: string): void {
    this.#log(`connections to the ensemble use the previous certificates: ${reason}`);
  }
}
