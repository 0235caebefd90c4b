/**
 * By how much the memory of a server grows for each idle session: Okapi and Apache ZooKeeper in
 * turn. This includes garbage that the server has not collected, as an operator sees it.
 *
 *   npm run bench -- idle --rounds 5
 */
import { processMemory } from './at-size/process-facts.ts';
import { compareServers } from './compare-servers.ts';
import { openMany } from './long-steps/many-connections.ts';

const SESSIONS = 10_000;

await compareServers(
  `Growth of RssAnon with ${SESSIONS} sessions`,
  { what: 'each session', unit: 'B', atMost: 0.4 },
  async ({ pid, port }) => {
    const before = processMemory(pid).anonBytes;
    const cut = await openMany(port, SESSIONS);
    const after = processMemory(pid).anonBytes;
    await cut();
    return (after - before) / SESSIONS;
  },
);
