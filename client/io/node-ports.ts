import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { type Endpoint, endpointToString } from '../connect-string.ts';
import type { ClientPorts, Clock, Connection, ConnectionEvents, Dialer } from '../ports.ts';
import { clearTimeout, setImmediate, setTimeout } from './real-timers.ts';
import { PLAIN_SOCKETS, type Sockets } from './sockets.ts';

/** Returns the clock, the network and the random numbers of this process. */
export function nodePorts(sockets: Sockets = PLAIN_SOCKETS): ClientPorts {
  const dialer: Dialer = {
    dial: (endpoint, events) => new SocketConnection(endpoint, events, sockets),
  };
  return { clock: CLOCK, dialer, random: () => Math.random() };
}

const CLOCK: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  setTimer: (delayMs, fn) => {
    // Rounded up: a timer that fires early would have to be set again.
    const timer = setTimeout(fn, Math.ceil(delayMs));
    return { cancel: () => clearTimeout(timer) };
  },
  defer: (fn) => {
    setImmediate(fn);
  },
};

const CLOSED = 'closed by the server';
/** First bytes of a TLS record with an alert. */
const TLS_ALERT = [0x15, 0x03];

class SocketConnection implements Connection {
  readonly #socket: Socket;
  readonly #openEvent: string;
  readonly #unsent: Buffer[] = [];

  constructor(endpoint: Endpoint, events: ConnectionEvents, sockets: Sockets) {
    const socket = sockets.open(endpoint);
    this.#socket = socket;
    this.#openEvent = sockets.openEvent;
    const closedEarly = `${CLOSED} before the session was open; ${sockets.silentReasons}`;
    let reason: string | null = null;
    let isOpen = false;
    let hasData = false;
    socket.on(sockets.openEvent, () => {
      isOpen = true;
      events.onOpen();
    });
    socket.on('data', (chunk) => {
      if (!hasData && TLS_ALERT.every((byte, at) => chunk[at] === byte)) {
        reason = 'it expects TLS on this port; connect with TLS, or to its clientPort';
        socket.destroy();
        return;
      }
      hasData = true;
      events.onData(chunk);
    });
    // The server has closed its side. A half-open session has no use.
    socket.on('end', () => {
      if (!hasData) reason ??= closedEarly;
      socket.destroy();
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      // A server that has not read everything closes with a reset.
      const isEarly = isOpen && !hasData && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
      reason = isEarly ? closedEarly : sockets.explain(error, endpoint);
    });
    socket.on('close', () => {
      events.onClosed(`${endpointToString(endpoint)}: ${reason ?? CLOSED}`);
    });
  }

  send(bytes: Buffer): void {
    // Requests of one turn are sent in one packet.
    if (this.#unsent.push(bytes) > 1) return;
    setImmediate(() => {
      const frames = this.#unsent.splice(0);
      this.#socket.write(frames.length === 1 ? frames[0]! : Buffer.concat(frames));
    });
  }

  close(): void {
    const socket = this.#socket;
    socket.removeAllListeners(this.#openEvent);
    socket.removeAllListeners('data');
    socket.removeAllListeners('close');
    // Closes at once: all expected replies have arrived, and a broken network would never accept
    // the rest.
    socket.destroy();
  }
}
