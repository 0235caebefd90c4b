/**
 * Curator with a server process that has just started, stops or restarts. Both servers open their
 * port before they grant sessions, and a client that is too early waits 1 to 2 s for its next
 * attempt. Curator's own tests allow less, so these wait for each event instead.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { describe, test } from 'node:test';
import { startApache } from '../../support/apache-server.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { APACHE, TARGETS } from '../../support/targets.ts';
import type { ServerOptions, TestServer } from '../../support/test-server.ts';
import { javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';

const SCENARIOS = {
  ttl: 'a closed PersistentTtlNode expires, whether it was touched or not',
  policies: 'a LeaderLatch resigns at SUSPENDED or at LOST, as its error policy says',
  breaker: 'a circuit breaker hides restarts from a LeaderLatch, which then leads again',
};
const properties = {
  'zookeeper.extendedTypesEnabled': 'true',
  'znode.container.checkIntervalMs': '1',
};

describe('Curator and restarts', { concurrency: 2 }, () => {
  for (const [scenario, title] of Object.entries(SCENARIOS)) {
    for (const target of TARGETS) {
      test(`${target.name}: ${title}`, {
        skip: target.skip || skipWithoutJavaSide(),
      }, async (t) => {
        const servers: TestServer[] = [];
        t.after(async () => {
          for (const server of servers) await server.stop();
        });
        const start = async (place: ServerOptions): Promise<void> => {
          const options = { ...place, config: { tickTime: '1000' } };
          servers.unshift(
            target === APACHE
              ? await startApache({ ...options, javaProperties: properties })
              : await startOkapi({ ...options, properties }),
          );
        };
        await start({});
        const { port, dataDir } = servers[0]!;
        const java = spawn(
          'java',
          [
            ...[...SMALL_JVM, '-Dokapi.log.level=OFF', '-cp', javaClasspath()],
            ...['okapi.CuratorRestartsMain', `127.0.0.1:${port}`, scenario],
          ],
          { timeout: 540_000 },
        );
        t.after(() => java.kill('SIGKILL'));
        const [exited, errors] = [once(java, 'exit'), text(java.stderr)];
        for await (const action of createInterface(java.stdout)) {
          assert.match(action, /^(stop|start)$/);
          await (action === 'stop' ? servers[0]!.kill('SIGTERM') : start({ port, dataDir }));
          java.stdin.write('\n');
        }
        assert.deepEqual(await exited, [0, null], await errors);
      });
    }
  }
});
