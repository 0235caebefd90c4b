/**
 * How long a server without data takes from the start of its process to the first session that
 * reads: Okapi and Apache ZooKeeper in turn.
 *
 *   npm run bench -- start --rounds 7 --dir /tmp
 */
import { compareServers } from './compare-servers.ts';

await compareServers(
  'From the start of the process to the first read of a session',
  { what: 'no data', unit: 'ms', atMost: 0.35 },
  async (server) => server.firstReadMs,
);
