/** A process that holds many connections, so that all of them are cut at once when it is killed. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { writeGetDataRequest } from '../../../protocol/generated/proto.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { WireSession } from '../../support/wire-client.ts';
import { RequestEncoder } from '../at-size/tree.ts';

/**
 * What the connections have when their process freezes: a reply that was not read, so that the
 * system resets them, a watch of the root, or nothing.
 */
export type Holding = 'reply' | 'watch' | 'nothing';

/** Connections that are opened at a time. */
const BATCH = 100;
/** Time for which a process that nobody kills stays. */
const FROZEN_MS = 60_000;
const STDOUT = 1;

/** Opens connections with a session each, and returns a function that cuts them. */
export async function openMany(
  port: number,
  count: number,
  holding: Holding = 'nothing',
): Promise<() => Promise<void>> {
  const args = [String(port), String(count), holding];
  const child = fork(fileURLToPath(import.meta.url), args, { silent: true });
  child.stderr?.pipe(process.stderr);
  const ended = once(child, 'exit');
  const [output] = (await Promise.race([once(child.stdout!, 'data'), ended])) as [unknown];
  if (String(output) !== 'open') throw new Error(`cannot open ${count} connections`);
  return async () => {
    child.kill('SIGKILL');
    await ended;
  };
}

async function hold(port: number, count: number, holding: string): Promise<void> {
  const connections: WireSession[] = [];
  while (connections.length < count) {
    const opening = Array.from({ length: BATCH }, () => WireSession.open({ port }));
    connections.push(...(await Promise.all(opening)));
  }
  const encoder = new RequestEncoder();
  if (holding === 'watch') {
    const watch = encoder.frame(1, OpCode.getData, (writer) => {
      writeGetDataRequest(writer, { path: '/', watch: true });
    });
    await Promise.all(connections.map((connection) => connection.request(watch)));
  } else if (holding === 'reply') {
    const ping = encoder.frame(1, OpCode.ping);
    for (const connection of connections) connection.send(ping, () => {});
  }
  writeSync(STDOUT, 'open');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, FROZEN_MS);
  process.exit();
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [port, count, holding = ''] = process.argv.slice(2);
  await hold(Number(port), Number(count), holding);
}
