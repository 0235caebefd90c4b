import type { Config } from '../../config/config-type.ts';
import type { ProcessResources } from '../ops/startup/process-resources.ts';
import { planThreads } from '../ops/startup/thread-plan.ts';
import { StartError } from '../start-error.ts';
import type { SocketOwner } from './sockets/client-listener.ts';
import { serveSocket } from './sockets/serve-socket.ts';
import { SocketListener } from './sockets/socket-listener.ts';
import { createSocketTurns } from './sockets/socket-turns.ts';
import type { SocketThreadParts } from './threads/socket-threads.ts';
import { SocketThreads } from './threads/socket-threads.ts';

/**
 * Starts the socket threads that `socketThreads` asks for, and logs their number. If those of
 * `auto` cannot start, the main thread serves the clients.
 *
 * @param parts `onThreadFailure` must end the process; see {@link SocketThreads.supervise}
 * @throws StartError if a configured number of threads cannot start
 */
export async function startSocketOwner(
  config: Config,
  resources: ProcessResources,
  parts: SocketThreadParts & { readonly onThreadFailure: (reason: string) => void },
): Promise<{ readonly sockets: SocketOwner; readonly threadCount: number }> {
  const { log } = parts;
  const { count, answersReads, reason } = planThreads(config, resources);
  if (count === 0) {
    log.info({ socketThreads: 0, reason }, 'using no socket threads');
    return { sockets: mainThread(parts), threadCount: 0 };
  }
  const isAuto = config.socketThreads === 'auto';
  try {
    const sockets = await SocketThreads.start(count, {
      ...parts,
      readers: answersReads ? parts.readers : null,
    });
    sockets.supervise(parts.onThreadFailure);
    const level = isAuto || count === config.socketThreads ? 'info' : 'warn';
    const threads = count === 1 ? 'one socket thread' : `${count} socket threads`;
    log[level]({ socketThreads: count, reason }, `using ${threads}`);
    return { sockets, threadCount: count };
  } catch (error) {
    const problem = `cannot start a socket thread: ${(error as Error).message}; raise the limits of tasks, open files and memory, or set a lower socketThreads`;
    if (!isAuto) throw new StartError(problem);
    log.warn({ socketThreads: 0, reason: problem }, 'using no socket threads');
    return { sockets: mainThread(parts), threadCount: 0 };
  }
}

function mainThread(parts: SocketThreadParts): SocketOwner {
  const { log, accept, onHttp } = parts;
  const turns = createSocketTurns(log, parts.garbage);
  return {
    createAcceptor: (options) =>
      new SocketListener(options, log, {
        ...parts,
        onAccepted: () => turns.inputs.onAccepted(),
        onSocket: (socket) => serveSocket(socket, turns, accept, onHttp),
      }),
    whenRead: () => new Promise((resolve) => turns.inputs.afterInput(resolve)),
    end: () => Promise.resolve(),
  };
}
