import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Log } from '../../../lib/log.ts';
import { TurnQueue } from '../../../lib/turn-queue.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import { SystemClock } from '../system-clock.ts';

/**
 * Processes the ends of connections, which take Node.js and the system longer than most requests.
 * If many clients leave at once, for instance after a network failure, the requests of the others
 * are processed in between.
 */
export class SocketCloser {
  readonly #log: Pick<Log, 'error'>;
  readonly #ends = new TurnQueue<() => void>(new SystemClock(), TurnBudget.SOCKET_ENDS, (run) => {
    run();
    return 1;
  });

  constructor(log: Pick<Log, 'error'>) {
    this.#log = log;
  }

  /** Closes a socket at once, and discards its unsent bytes if Node.js can. */
  reset(socket: Socket): void {
    // Node.js cannot reset a connection with TLS. While the system shuts a socket down, a reset
    // fails with EINVAL, and Node.js then never closes the file.
    if (socket instanceof TLSSocket || (socket.writableEnded && !socket.writableFinished)) {
      socket.destroy();
      return;
    }
    // Node.js emits this error within the call. The other listeners ignore errors.
    socket.on('error', this.#onResetFailed);
    socket.resetAndDestroy();
    socket.off('error', this.#onResetFailed);
  }

  readonly #onResetFailed = (error: Error): void => {
    this.#log.error(
      { error: error.message },
      'cannot close the socket of a client, whose file stays open until the server restarts',
    );
  };

  /** Closes a socket that has nothing more to send. */
  close(socket: Socket): void {
    this.add(() => socket.destroy());
  }

  /** Calls `run` at the end of this turn or of a later one. */
  add(run: () => void): void {
    this.#ends.defer(run);
  }
}
