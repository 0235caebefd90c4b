import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { OKAPI_MAIN } from '../../../support/okapi-server.ts';
import { runProgram } from '../../../support/program.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { compileFailingFiles } from '../failing-files.ts';
import { CuratorClients } from './curator-clients.ts';
import { Ensemble } from './ensemble.ts';
import type { Fault } from './faults.ts';
import { MachineNetwork } from './machine-network.ts';
import type { Member } from './member.ts';

const CLIENTS = 'clients';
const CONFIG = {
  // Timings of Apache ZooKeeper's zoo_sample.cfg.
  tickTime: '2000',
  initLimit: '10',
  syncLimit: '5',
  preAllocSize: '1024',
  reconfigEnabled: 'true',
  skipACL: 'yes',
};
/** Time limit for elections and commands, also on a busy machine. */
const LIMIT_MS = 180_000;

export type SiteOptions = {
  readonly size: number;
  /** Ids of the members that are servers of Apache ZooKeeper. */
  readonly apaches: readonly number[];
};

/** An ensemble and a JVM for Curator clients, each on its own machine. */
export class CuratorSite {
  readonly network: MachineNetwork;
  readonly ensemble: Ensemble;
  readonly clients: CuratorClients;
  readonly #folder: string;

  /** Starts a site that ends with `scope`. Without a prerequisite, skips it and returns null. */
  static async start(
    scope: Pick<TestContext, 'after' | 'skip'>,
    { size, apaches }: SiteOptions,
  ): Promise<CuratorSite | null> {
    const machines = Array.from({ length: size }, (_, index) => `server${index + 1}`);
    const network = MachineNetwork.make(scope, [...machines, CLIENTS]);
    if (network === null) return null;
    const temp = await makeTempDir('curator');
    scope.after(() => temp.remove());
    const preload = compileFailingFiles(temp.path, 'slow');
    if (preload === null) {
      scope.skip('gcc is not installed');
      return null;
    }
    await writeFile(tokenFileIn(temp.path), 'token of the test');
    const ensemble = await Ensemble.start(scope, network, {
      machines,
      apaches,
      limitMs: LIMIT_MS,
      config: { ...CONFIG, 'http.tokenFile': tokenFileIn(temp.path) },
      env: { ...preload, SLOW_FILE: slowFileIn(temp.path) },
    });
    const site = new CuratorSite(network, ensemble, temp.path);
    scope.after(() => site.clients.end());
    await ensemble.whenWhole();
    return site;
  }

  private constructor(network: MachineNetwork, ensemble: Ensemble, folder: string) {
    this.network = network;
    this.ensemble = ensemble;
    this.#folder = folder;
    this.clients = new CuratorClients(ensemble.servers, (program, args) =>
      network.commandOn(CLIENTS, program, args),
    );
  }

  get leader(): Member {
    return this.ensemble.currentLeader ?? assert.fail('there is no leader');
  }

  /** The follower with the highest id. */
  get follower(): Member {
    const followers = this.ensemble.all.filter(({ mode }) => mode === 'follower');
    return followers.at(-1) ?? assert.fail('there is no follower');
  }

  /** Resolves when all members serve and all clients work. */
  async whenRecovered(): Promise<void> {
    // A member may not have noticed a fault yet. It has when its clients write again.
    await this.clients.settle();
    await this.ensemble.whenWhole();
    await this.clients.settle();
  }

  /** Delays each fsync of all members. */
  slowDisks(syncMs: number): Fault {
    const file = slowFileIn(this.#folder);
    return {
      name: `each fsync takes ${syncMs} ms`,
      begin: () => writeFile(file, String(syncMs)),
      end: () => rm(file),
    };
  }

  /** Runs `okapi handover` on the machine of the clients. */
  async handOver(): Promise<void> {
    const [command = '', ...args] = this.network.commandOn(CLIENTS, process.execPath, [
      ...[OKAPI_MAIN, 'handover', '--server', this.leader.address],
      ...['--token-file', tokenFileIn(this.#folder)],
    ]);
    const { exitCode, stdout, stderr } = await runProgram({ command, args, timeoutMs: LIMIT_MS });
    assert.equal(exitCode, 0, `okapi handover: ${stdout}${stderr}`);
  }
}

function tokenFileIn(folder: string): string {
  return path.join(folder, 'token');
}

function slowFileIn(folder: string): string {
  return path.join(folder, 'slow');
}
