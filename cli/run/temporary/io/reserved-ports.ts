import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { CommandError } from '../../../command/exit.ts';
import { LOOPBACK } from '../temporary-layout.ts';

/** Systems give higher ports to outgoing connections, which could take that of a next leader. */
const FREE_PORTS = { from: 10_000, to: 30_000 } as const;
const MAX_ATTEMPTS = 200;

/**
 * Free TCP ports on the loopback interface. Each is reserved by the UDP port of the same number, so
 * that no other temporary ensemble takes it while its server starts or is stopped.
 */
export class ReservedPorts {
  readonly #sockets: Socket[] = [];

  /** Reserves consecutive ports. Resolves with null, and reserves none, if one is in use. */
  async range(first: number, count: number): Promise<readonly number[] | null> {
    const ports = Array.from({ length: count }, (_, index) => first + index);
    const before = this.#sockets.length;
    for (const port of ports) {
      if (await this.#reserve(port)) continue;
      for (const socket of this.#sockets.splice(before)) socket.close();
      return null;
    }
    return ports;
  }

  /** Reserves any consecutive ports. @throws CommandError */
  async anyRange(count: number): Promise<readonly number[]> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const ports = await this.range(randomInt(FREE_PORTS.from, FREE_PORTS.to - count), count);
      if (ports !== null) return ports;
    }
    throw new CommandError(
      `cannot find free ports: none could be opened on ${LOOPBACK}; check that the loopback interface is up`,
    );
  }

  release(): void {
    for (const socket of this.#sockets.splice(0)) socket.close();
  }

  async #reserve(port: number): Promise<boolean> {
    const socket = createSocket('udp4').unref();
    this.#sockets.push(socket);
    try {
      await once(socket.bind(port, LOOPBACK), 'listening');
    } catch {
      return false;
    }
    // Clients of `localhost` would reach a server on ::1 first.
    return (
      (await listenError(port, LOOPBACK)) === null &&
      (await listenError(port, '::1')) !== 'EADDRINUSE'
    );
  }
}

/** Resolves with the code of the error with which a server cannot listen; null if it can. */
async function listenError(port: number, host: string): Promise<string | null> {
  const server = createServer((socket) => socket.destroy());
  try {
    await once(server.listen(port, host), 'listening');
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code);
  }
  await once(server.close(), 'close');
  return null;
}
