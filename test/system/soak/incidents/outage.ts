import type { Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { openSocket } from '../../../support/wire-client.ts';
import type { Member } from '../member.ts';
import { handshakeOf, newSession } from '../raw-connection.ts';
import type { Scene } from './scene.ts';

/** More than the server keeps of refused connections, so that it must close the oldest. */
const CLIENT_COUNT = 600;
const MACHINE_COUNT = 20;
const MIN_WAVES = 4;
const PATIENCE_MS = 10_000;
/** Time for the server to accept a wave. If it needs more, the wave is only less sudden. */
const ACCEPT_MS = 300;
const HANDSHAKE = handshakeOf(newSession(4000));

/** Two members are killed. The clients of many machines try the third again and again. */
export async function outage({ members, veteran, ms }: Scene): Promise<string> {
  await Promise.all(members.all.filter((it) => it !== veteran).map((member) => member.kill()));
  const endMs = performance.now() + ms / 2;
  let waves = 0;
  for (; waves < MIN_WAVES || performance.now() < endMs; waves += 1) await wave(veteran);
  return `server ${veteran.sid} had no quorum, and refused ${waves * CLIENT_COUNT} clients`;
}

/** The handshakes arrive during a short pause of the server, which then refuses all at once. */
async function wave(member: Member): Promise<void> {
  const sockets = Array.from({ length: CLIENT_COUNT }, (_, index) => {
    const from = `127.0.4.${1 + (index % MACHINE_COUNT)}`;
    const socket = openSocket({ port: member.ports.client, from }).resume();
    const end = (): void => void socket.destroy();
    return socket.setTimeout(PATIENCE_MS, end).on('error', end);
  });
  const closed = sockets.map((socket) => untilOrClosed(socket, 'close'));
  await Promise.all(sockets.map((socket) => untilOrClosed(socket, 'connect')));
  await delay(ACCEPT_MS);
  const paused = member.freeze(0);
  for (const socket of sockets) socket.write(HANDSHAKE);
  await Promise.all([paused, ...closed]);
}

function untilOrClosed(socket: Socket, event: string): Promise<unknown> {
  return new Promise((resolve) => socket.once(event, resolve).once('close', resolve));
}
