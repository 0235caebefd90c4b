import { equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import type { Link } from '../../election/ports.ts';
import { Random } from '../support/random.ts';
import { World } from './ensemble/world.ts';
import { SimPeerNetwork } from './peer-network.ts';

const DATA = Buffer.alloc(1_000_000, 'seventeen letters');
const bandwidth = { bytesPerMs: 1000, socketBufferBytes: 100_000 };

/** Opens a connection on each route. */
async function connect(...routes: (readonly [from: string, to: string])[]) {
  const world = new World(new Random(1));
  const network = new SimPeerNetwork({ clock: world.clock, random: world.random, bandwidth });
  const hostOf = (name: string) => network.hostOf(name) ?? network.startHost(name);
  const ignore = (): void => {};
  const connections = routes.map(([from, to], port) => {
    const seen = { chunks: [] as Buffer[], far: null as Link | null, drainCount: 0, endMs: 0 };
    hostOf(to).listen([{ host: null, port }], {
      onListening: ignore,
      onFailed: ignore,
      onLink: (link) => {
        seen.far = link;
        const onClosed = (): void => {
          seen.endMs = world.nowMs;
        };
        return { onData: (chunk) => seen.chunks.push(chunk), onClosed };
      },
    });
    const events = {
      onOpen: ignore,
      onData: ignore,
      onClosed: ignore,
      onDrain: () => seen.drainCount++,
    };
    return { seen, link: hostOf(from).dial({ host: to, port }, 100, events) };
  });
  await world.run(10);
  return { world, connections };
}

for (const [what, other, seconds] of [
  ['from one host share its bandwidth', ['a', 'c'], '2.0'],
  ['to one host share its bandwidth', ['c', 'b'], '2.0'],
  ['in opposite directions share nothing', ['b', 'a'], '1.0'],
] as const) {
  test(`transfers ${what}`, async () => {
    const { world, connections } = await connect(['a', 'b'], other);
    for (const { link } of connections) {
      link.write(DATA);
      link.end();
    }
    await world.run(5000);
    for (const { seen } of connections) {
      equal((seen.endMs / 1000).toFixed(1), seconds);
      ok(seen.chunks.length > 100);
      ok(Buffer.concat(seen.chunks).equals(DATA));
    }
  });
}

test('a receiver that pauses stops the sender when both buffers are full', async () => {
  const { world, connections } = await connect(['a', 'b']);
  const { link, seen } = connections[0]!;
  seen.far!.pause();
  link.write(DATA);
  await world.run(5000);
  equal(Math.ceil((DATA.length - link.unsentBytes) / bandwidth.socketBufferBytes), 2);
  equal(seen.chunks.length + seen.drainCount, 0);
  seen.far!.resume();
  await world.run(5000);
  equal(seen.drainCount, 1);
  ok(Buffer.concat(seen.chunks).equals(DATA));
});
