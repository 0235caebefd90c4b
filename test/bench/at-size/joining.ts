import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { freePort } from '../../support/free-port.ts';
import { BenchServer, type ServerKind } from './servers.ts';

const CONFIG = {
  tickTime: '2000',
  // Apache's leader drops a member that has not loaded the tree within this time.
  initLimit: '150',
  syncLimit: '15',
  reconfigEnabled: 'true',
  standaloneEnabled: 'false',
  skipACL: 'yes',
} as const;

/** A member's id, and its ports as its server line has them. */
export type Place = { readonly id: number; readonly clientPort: string; readonly line: string };

export type Joiner = {
  readonly home: string;
  readonly place: Place;
  readonly others: readonly Place[];
  readonly probe: string;
  /** Further lines of zoo.cfg. */
  readonly settings?: Readonly<Record<string, string>>;
};

/** Chooses free ports for a member. */
export async function newPlace(id: number): Promise<Place> {
  const [quorum, election, client] = [await freePort(), await freePort(), await freePort()];
  const line = `127.0.0.1:${quorum}:${election}:participant;127.0.0.1:${client}`;
  return { id, clientPort: `${client}`, line };
}

/**
 * Starts a member in `home`/ID, and resolves when it has answered a read of `probe`. Without
 * `others`, it is an ensemble of one; otherwise it follows their leader, and has no vote yet.
 */
export async function startAt(kind: ServerKind, facts: Joiner): Promise<BenchServer> {
  const { place, others, probe } = facts;
  const directory = path.join(facts.home, `${place.id}`);
  await mkdir(path.join(directory, 'data'), { recursive: true });
  await writeFile(path.join(directory, 'data', 'myid'), `${place.id}\n`);
  const lines = [...others, place].map(({ id, line }) => [`server.${id}`, line] as const);
  const config = {
    ...CONFIG,
    ...facts.settings,
    clientPort: place.clientPort,
    ...Object.fromEntries(lines),
  };
  return BenchServer.start(kind, directory, config, probe);
}
