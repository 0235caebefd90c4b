/**
 * One machine connects, sends a handshake and hangs up, in a loop. Sessions must come first: a
 * request may be overtaken by only so many connections, and a dead client must lose its lock.
 */
import { setTimeout as delay, setImmediate as endOfTurn } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { ErrorCode, errorCodeName } from '../../../../protocol/error-code.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { requestOf } from '../../../support/frames.ts';
import { Violation } from '../checks/violation.ts';
import { ConnectionLost, newSession, RawConnection } from '../raw-connection.ts';
import { createEphemeral, succeed } from '../workloads/reconnects.ts';
import type { FloodData } from './flood-thread.ts';
import type { Scene } from './scene.ts';

const THREAD_COUNT = 3;
const DEAD_TIMEOUT_MS = 2000;
const VICTIM_TIMEOUT_MS = 60_000;
/**
 * New connections that may come before the reply to a session. A server that makes them wait in its
 * backlog lets about a thousand pass; in one that queues them, each request waits behind more.
 */
const MAX_OVERTAKERS = 4000;
/** A pause of the server can delay one request, but not so many in a row. */
const MAX_DELAYED_COUNT = 3;
/** A slow machine floods longer, because fewer connections could not show such a queue. */
const MIN_CONNECTIONS = 5 * MAX_OVERTAKERS;
/** Thirty times the timeout of the dead client's session. */
const LOCK_LIMIT_MS = 60_000;
const ATTEMPT_COUNT = 10;

export async function flood(scene: Scene): Promise<string> {
  // On a very busy machine, an election can end the connections at any time.
  for (let attempt = 1; attempt <= ATTEMPT_COUNT; attempt += 1) {
    try {
      return await floodOnce(scene);
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      await scene.members.startAll();
    }
  }
  throw new Violation('SessionsFirst', `${ATTEMPT_COUNT} floods in a row have cut off a session`);
}

async function floodOnce({ members, veteran, random, ms }: Scene): Promise<string> {
  const port = veteran.ports.client;
  const lock = `/soak-dead-${random.next()}`;
  const counter = new Int32Array(new SharedArrayBuffer(4));
  const connections: RawConnection[] = [];
  const threads: Worker[] = [];
  const open = async (timeoutMs: number): Promise<RawConnection> => {
    const connection = new RawConnection({ port, from: '127.0.5.1' }, newSession(timeoutMs));
    connections.push(connection);
    await connection.opened;
    return connection;
  };
  try {
    const victim = await open(VICTIM_TIMEOUT_MS);
    const dead = await open(DEAD_TIMEOUT_MS);
    await succeed(dead, createEphemeral(lock));
    dead.destroy();
    const workerData: FloodData = { target: { port, from: '127.0.6.1' }, counter };
    const entry = new URL('./flood-thread.js', import.meta.url);
    while (threads.length < THREAD_COUNT) threads.push(new Worker(entry, { workerData }));

    await members.until('Progress', () => (counter[0]! > 0 ? null : 'the flood cannot connect'));
    const startedMs = performance.now();
    let worst = { overtakers: 0, waitMs: 0 };
    let isLocked = true;
    let delayed: number[] = [];
    const isShort = (): boolean =>
      performance.now() - startedMs < (counter[0]! < MIN_CONNECTIONS ? LOCK_LIMIT_MS : ms);
    while (isLocked || delayed.length > 0 || isShort()) {
      await delay(20);
      const askedMs = performance.now();
      // The watch makes it a request for the main thread.
      const reply = victim.codeOf(requestOf(OpCode.exists, lock, true));
      const overtakers = await countOvertakers(reply, counter);
      const code = await reply;
      if (code !== ErrorCode.OK && code !== ErrorCode.NONODE) {
        throw new Violation('ErrorCode', `exists ${lock} gives ${errorCodeName(code)}`);
      }
      delayed = overtakers > MAX_OVERTAKERS ? [...delayed, overtakers] : [];
      if (delayed.length === MAX_DELAYED_COUNT) {
        const behind = `behind ${delayed.join(', ')} new connections`;
        throw new Violation(
          'SessionsFirst',
          `requests of a session to server ${veteran.sid} have waited ${behind}`,
        );
      }
      isLocked = code === ErrorCode.OK;
      if (overtakers > worst.overtakers)
        worst = { overtakers, waitMs: performance.now() - askedMs };
      if (isLocked && askedMs > startedMs + LOCK_LIMIT_MS) {
        const timeout = `its session has a timeout of ${DEAD_TIMEOUT_MS} ms`;
        throw new Violation(
          'SessionsFirst',
          `a dead client keeps its lock for ${LOCK_LIMIT_MS} ms; ${timeout}`,
        );
      }
    }
    await succeed(victim, requestOf(OpCode.closeSession));
    const wait = `${worst.overtakers} while one request waited for ${Math.round(worst.waitMs)} ms`;
    return `server ${veteran.sid} got ${counter[0]} connections, at most ${wait}`;
  } finally {
    for (const connection of connections) connection.destroy();
    await Promise.all(threads.map((thread) => thread.terminate()));
  }
}

/**
 * Returns how many connections the flood has made before a reply was sent, at least. A pause of
 * this thread does not add to it: a count is used only if no reply is found afterwards.
 */
async function countOvertakers(reply: Promise<unknown>, counter: Int32Array): Promise<number> {
  let isOver = false;
  const over = (): void => {
    isOver = true;
  };
  reply.then(over, over);
  const first = Atomics.load(counter, 0);
  for (let overtakers = 0; ;) {
    await delay(10);
    const count = Atomics.load(counter, 0) - first;
    // Sockets are polled between the timers and the end of a turn.
    await endOfTurn();
    if (isOver) return overtakers;
    overtakers = count;
  }
}
