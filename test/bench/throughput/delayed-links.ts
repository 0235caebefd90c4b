import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import path from 'node:path';
import { median } from '../../../cli/bench/figures.ts';
import { freePort } from '../../support/free-port.ts';
import { redirectLinks } from '../../support/loopback-links.ts';
import { inRepository } from '../../support/repository.ts';

const MARK = 1;
const PROBE_COUNT = 500;
/** For the loopback interface, and the wake-ups of the relay and the probe. */
const MAX_OVERHEAD_MS = 1;

/**
 * Adds `roundTripMs` to new connections to `ports`, half in each direction, until the process ends.
 * Only in a namespace of `enterOwnNetwork`.
 *
 * @param directory receives the compiled relay
 * @returns the round trip that was then measured, in ms
 */
export async function delayLinks(
  ports: readonly number[],
  { roundTripMs, directory }: { readonly roundTripMs: number; readonly directory: string },
): Promise<number> {
  const program = path.join(directory, 'delay-relay');
  execFileSync('gcc', ['-O2', '-o', program, inRepository('test/bench/throughput/delay-relay.c')]);
  const [relayPort, probePort] = [await freePort(), await freePort()];
  const relay = spawn(program, [relayPort, MARK, Math.round(500 * roundTripMs)].map(String));
  relay.on('exit', (code, signal) => {
    throw new Error(`the relay between the members exited with ${signal ?? code}`);
  });
  await once(relay.stdout, 'data');
  relay.stdout.destroy();
  relay.stderr.destroy();
  relay.unref();
  redirectLinks([...ports, probePort], { toPort: relayPort, exceptMark: MARK });
  const measuredMs = await measureRoundTrip(probePort);
  if (measuredMs < roundTripMs || measuredMs > roundTripMs + MAX_OVERHEAD_MS) {
    throw new Error(`a round trip takes ${measuredMs} ms, not ${roundTripMs}; stop other programs`);
  }
  return measuredMs;
}

async function measureRoundTrip(port: number): Promise<number> {
  const echo = createServer({ noDelay: true }, (it) => it.pipe(it)).listen(port, '127.0.0.1');
  await once(echo, 'listening');
  const socket = connect({ host: '127.0.0.1', port, noDelay: true });
  const times: number[] = [];
  while (times.length < PROBE_COUNT) {
    const startMs = performance.now();
    socket.write('.');
    await once(socket, 'data');
    times.push(performance.now() - startMs);
  }
  socket.end();
  echo.close();
  return median(times);
}
