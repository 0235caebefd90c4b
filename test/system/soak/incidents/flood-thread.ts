/** A thread of `flood`: it connects, sends a handshake and resets the connection, until it ends. */
import { workerData } from 'node:worker_threads';
import { openSocket } from '../../../support/wire-client.ts';
import { handshakeOf, newSession, type Target } from '../raw-connection.ts';

export type FloodData = {
  readonly target: Target;
  /** Its one element counts the connections of all threads. */
  readonly counter: Int32Array;
};

const CONCURRENCY = 16;
/** Ends an attempt for which the server's backlog had no room. */
const CONNECT_LIMIT_MS = 200;

const { target, counter } = workerData as FloodData;
const handshake = handshakeOf(newSession(2000));

function attempt(): void {
  const socket = openSocket(target);
  const limit = setTimeout(() => socket.destroy(), CONNECT_LIMIT_MS);
  socket.on('connect', () => {
    clearTimeout(limit);
    Atomics.add(counter, 0, 1);
    socket.write(handshake);
    socket.resetAndDestroy();
  });
  socket.on('error', () => socket.destroy()).on('close', attempt);
}

for (let count = 0; count < CONCURRENCY; count += 1) attempt();
