import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import path from 'node:path';
import { median } from '../../../cli/bench/figures.ts';
import { freePort } from '../../support/free-port.ts';
import { redirectLinks } from '../../support/loopback-links.ts';
import { skipUnless } from '../../support/program.ts';
import { inRepository } from '../../support/repository.ts';

const MARK = 1;
const PROBE_COUNT = 500;
/** For the loopback interface, and the wake-ups of the relay and the probe. */
const MAX_OVERHEAD_MS = 1;

export type Delay = {
  readonly roundTripMs: number;
  /** Receives the compiled relay. */
  readonly directory: string;
};

/** Returns the `skip` option of a test that needs {@link startRelay}. */
export function skipWithoutRelay(): string | false {
  const script = 'PATH=$PATH:/usr/sbin:/sbin; command -v nft && command -v gcc';
  return skipUnless(spawnSync('sh', ['-c', script]).status === 0, 'needs `nft` and `gcc`');
}

/**
 * Adds `roundTripMs` to new connections to `ports` or to `FAR_HOST`, half in each direction, until
 * the process ends. Only in a namespace of `enterLoopbackOnly`.
 */
export async function startRelay(
  ports: readonly number[],
  { roundTripMs, directory }: Delay,
): Promise<void> {
  const program = path.join(directory, 'delay-relay');
  execFileSync('gcc', [
    '-std=c23',
    '-O2',
    '-o',
    program,
    inRepository('test/bench/throughput/delay-relay.c'),
  ]);
  const relayPort = await freePort();
  const relay = spawn(program, [relayPort, MARK, Math.round(500 * roundTripMs)].map(String));
  relay.on('exit', (code, signal) => {
    throw new Error(`the relay between the members exited with ${signal ?? code}`);
  });
  await once(relay.stdout, 'data');
  relay.stdout.destroy();
  relay.stderr.destroy();
  relay.unref();
  redirectLinks(ports, { toPort: relayPort, exceptMark: MARK });
}

/**
 * Like {@link startRelay}, for a benchmark: rejects if the machine is too busy to keep the delay.
 *
 * @returns the round trip that was then measured, in ms
 */
export async function delayLinks(ports: readonly number[], delay: Delay): Promise<number> {
  const { roundTripMs } = delay;
  const probePort = await freePort();
  await startRelay([...ports, probePort], delay);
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
