/**
 * Runs the recipes of Okapi's client on the commands of a `RecipeProcess` that the benchmark uses.
 * Usage: okapi-process.js host:port
 */
import { createInterface } from 'node:readline';
import { connect, type OkapiClient } from '../../../client/index.ts';
import { Lock, TreeCache } from '../../../client/recipes/index.ts';
import type { RecipeCommands } from '../../compat/recipes/recipe-process.ts';
import { usedHeapBytes } from '../../support/used-heap.ts';

type Op = 'open' | 'contend' | 'fill' | 'release' | 'heap';

const servers = process.argv[2] ?? '';
const clients: OkapiClient[] = [];
const caches = new Map<string, TreeCache>();

const COMMANDS: {
  readonly [K in Op]: (args: Parameters<RecipeCommands[K]>[0]) => Promise<unknown>;
} = {
  async open({ count }) {
    await Promise.all(clients.splice(0).map((client) => client.close()));
    while (clients.length < count) {
      clients.push(await connect({ servers, sessionTimeoutMs: 120_000 }));
    }
  },
  async contend({ path, ms }) {
    const deadlineMs = performance.now() + ms;
    let holder: OkapiClient | undefined;
    let handoverCount = 0;
    const contend = async (client: OkapiClient): Promise<void> => {
      const lock = new Lock(client, path);
      while (performance.now() < deadlineMs) {
        const held = await lock.acquire();
        if (holder !== client) handoverCount += 1;
        holder = client;
        await held.release();
      }
    };
    await Promise.all(clients.map(contend));
    return handoverCount;
  },
  async fill({ key, path }) {
    const cache = await new TreeCache(clients[0]!, path).start();
    caches.set(key, cache);
    return cache.size;
  },
  async release({ key }) {
    await caches.get(key)?.close();
    caches.delete(key);
  },
  async heap() {
    // The first collection only schedules the release of buffers, which are outside V8's heap.
    usedHeapBytes();
    return usedHeapBytes() + process.memoryUsage().arrayBuffers;
  },
};

for await (const line of createInterface(process.stdin)) {
  const { id, op, ...args } = JSON.parse(line);
  const result = await COMMANDS[op as Op](args);
  process.stdout.write(`${JSON.stringify({ id, result })}\n`);
}
process.exit(0);
