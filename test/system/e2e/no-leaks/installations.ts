/** Servers with the shipped defaults. Only directories, addresses and ports are replaced. */
import { spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import type { TestContext } from 'node:test';
import { render, skipWithoutHelm } from '../../../deploy/helm/helm.ts';
import { ChildHandle } from '../../../support/child-handle.ts';
import { freePort } from '../../../support/free-port.ts';
import { OKAPI_MAIN } from '../../../support/okapi-server.ts';
import { needsPosix } from '../../../support/platform.ts';
import { makeFolder } from '../../../support/temp-dir.ts';
import { zooCfgOf } from '../../../support/test-server.ts';
import { planOf } from '../../../unit/cli/run/container/planned-container.ts';

export const HOST = '127.0.0.1';

type Keys = Readonly<Record<string, string>>;

export type Installation = {
  /** Resolves with the keys of zoo.cfg; with null if the server has no file. */
  readonly keys: () => Promise<Keys | null>;
  readonly skip?: string | false;
};

export const INSTALLATIONS: Readonly<Record<string, Installation>> = {
  'npm start': { keys: async () => null },
  'a plain zoo.cfg': { keys: async () => ({}) },
  'a zoo.cfg with all words, and keys for further ports': {
    keys: async () => ({
      '4lw.commands.whitelist': '*',
      'admin.serverPort': '8080',
      'metricsProvider.httpPort': '7000',
    }),
  },
  'the image': { keys: () => keysOfImage({}), skip: needsPosix('the paths of a container') },
  'the chart': { keys: () => keysOfChart(), skip: skipWithoutHelm() },
};

export type Site = {
  readonly pid: number;
  readonly dataDir: string;
  /** The keys as they are shipped. */
  readonly keys: Keys;
  readonly ports: { readonly client: number; readonly admin?: number; readonly metrics?: number };
  /** They are as open as those of Apache ZooKeeper. */
  readonly memberPorts: readonly number[];
};

export async function startSite(t: TestContext, { keys: read }: Installation): Promise<Site> {
  const [cwd, keys, client] = [makeFolder('no-leaks'), await read(), await freePort()];
  const dataDir = `${cwd}/data`;
  const own = Object.entries(keys ?? {}).filter(([key]) => !OF_MACHINE.test(key));
  const hasAdmin = keys?.['admin.enableServer'] === 'true' || keys?.['admin.serverPort'];
  const ports = {
    client,
    ...(hasAdmin && { admin: await freePort() }),
    ...(keys?.['metricsProvider.httpPort'] && { metrics: await freePort() }),
  };
  const memberPorts = keys?.['server.1'] ? [await freePort(), await freePort()] : [];
  const placed = {
    dataDir,
    clientPort: String(client),
    clientPortAddress: HOST,
    // `admin.serverAddress` would take the commands from the client port.
    ...(ports.admin && { 'admin.serverPort': String(ports.admin) }),
    ...(ports.metrics && {
      'metricsProvider.httpHost': HOST,
      'metricsProvider.httpPort': String(ports.metrics),
    }),
    ...(memberPorts.length > 0 && {
      'server.1': `${HOST}:${memberPorts.join(':')}`,
      standaloneEnabled: 'false',
    }),
  };
  if (keys !== null) {
    await writeFile(`${cwd}/zoo.cfg`, zooCfgOf({ ...Object.fromEntries(own), ...placed }));
  }
  if (memberPorts.length > 0) {
    await mkdir(dataDir);
    await writeFile(`${dataDir}/myid`, '1');
  }
  const args = [OKAPI_MAIN, 'server', keys === null ? `-DclientPort=${client}` : 'zoo.cfg'];
  const server = new ChildHandle(spawn(process.execPath, args, { cwd }));
  t.after(() => server.end());
  await server.untilLog(/"serving clients"|"waiting for a leader"/);
  return { pid: server.pid, dataDir, keys: keys ?? {}, ports, memberPorts };
}

/** Keys that need the directories or the network of a container. */
const OF_MACHINE = /^(server\.|data(Log)?Dir|declaredSize|electionAlg|quorumListenOnAllIPs)/;

async function keysOfImage(variables: Keys): Promise<Keys> {
  const { lines } = await planOf(variables, [], 'zookeeper-0');
  return Object.fromEntries(lines.map((line) => line.split(/=(.*)/s, 2)));
}

async function keysOfChart(): Promise<Keys> {
  const { container, liveConfig } = await render({});
  const liveConfigFile = `${makeFolder('live')}/zoo.cfg`;
  await writeFile(liveConfigFile, liveConfig);
  const variables = Object.fromEntries(container.env.map(({ name, value }: Keys) => [name, value]));
  return { ...(await keysOfImage(variables)), liveConfigFile };
}
