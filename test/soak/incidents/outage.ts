import { setTimeout as delay } from 'node:timers/promises';
import { handshakeOf, newSession, openSocket, type Target } from '../raw-connection.ts';
import { actors } from '../stage.ts';
import type { Scene } from './scene.ts';

/** More than the server keeps of refused connections, so that it must close the oldest. */
const CLIENT_COUNT = 600;
const MACHINE_COUNT = 20;
const MIN_WAVES = 4;
const PATIENCE_MS = 10_000;

/** Two members are killed. The clients of many machines try the third again and again. */
export async function outage({ members, veteran, ms }: Scene): Promise<string> {
  await Promise.all(members.all.filter((it) => it !== veteran).map((member) => member.kill()));
  const endMs = performance.now() + ms / 2;
  let waves = 0;
  for (; waves < MIN_WAVES || performance.now() < endMs; waves += 1) {
    await actors(CLIENT_COUNT, (index) =>
      attempt({ port: veteran.ports.client, from: `127.0.4.${1 + (index % MACHINE_COUNT)}` }),
    );
    await delay(100);
  }
  return `server ${veteran.sid} had no quorum, and refused ${waves * CLIENT_COUNT} clients`;
}

function attempt(target: Target): Promise<void> {
  return new Promise((resolve) => {
    const socket = openSocket(target).resume();
    socket.setTimeout(PATIENCE_MS, () => socket.destroy());
    socket.on('error', () => socket.destroy()).on('close', () => resolve());
    socket.write(handshakeOf(newSession(4000)));
  });
}
