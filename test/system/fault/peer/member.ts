import path from 'node:path';
import type { TestContext } from 'node:test';
import { layOut } from '../../../support/ensemble-base.ts';
import { freePort } from '../../../support/free-port.ts';
import { startOkapi } from '../../../support/okapi-server.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import type { TestServer } from '../../../support/test-server.ts';

/** Ports of a server for other servers. */
export type PeerPorts = { readonly quorum: number; readonly election: number };

export async function peerPorts(): Promise<PeerPorts> {
  return { quorum: await freePort(), election: await freePort() };
}

/**
 * Starts the last server of an ensemble whose other members the test simulates. `peers` are the
 * ports of server 1, 2, ...
 */
export async function startMember(
  t: TestContext,
  peers: readonly PeerPorts[],
  config: Readonly<Record<string, string>> = {},
): Promise<TestServer> {
  const temp = await makeTempDir('member');
  const { dataDir } = await layOut(peers.length, path.join(temp.path, 'data'), peers.at(-1));
  const lines = peers.map(
    ({ quorum, election }, i) => [`server.${i + 1}`, `127.0.0.1:${quorum}:${election}`] as const,
  );
  const server = await startOkapi({
    dataDir,
    ready: 'answering',
    config: {
      tickTime: '500',
      initLimit: '10',
      syncLimit: '4',
      standaloneEnabled: 'false',
      ...Object.fromEntries(lines),
      ...config,
    },
  });
  t.after(async () => {
    await server.stop();
    await temp.remove();
  });
  return server;
}
