/**
 * `okapi member` changes all members of an ensemble on separate machines while clients read and
 * write: from three to five and back to three, and then each one is replaced by another machine.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { serverLines } from '../../../support/ensemble-base.ts';
import { contradictionText, findContradiction } from '../../../support/linearizability.ts';
import { OKAPI_MAIN, skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { runProgram } from '../../../support/program.ts';
import { findStepsBack } from '../../../support/session-order.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { type ClientReport, PATHS } from './client-report.ts';
import { ClientRun } from './client-run.ts';
import { findDoubleHolders } from './lock-client.ts';
import { MachineNetwork } from './machine-network.ts';
import { Member } from './member.ts';
import { sharedClockMs } from './register-client.ts';

const CLIENTS = 'clients';
const IDS = [1, 2, 3, 4, 5, 6, 7, 8] as const;
const FIRST = [1, 2, 3];
const SERVE_LIMIT_MS = 60_000;
const SESSION_TIMEOUT_MS = 30_000;
/** What all zoo.cfg files contain besides the lines that `okapi member add` writes. */
const COMMON = {
  skipACL: 'yes',
  'admin.enableServer': 'false',
  preAllocSize: '1024',
  // The command runs on another machine without credentials, and must read the members' settings.
  '4lw.commands.whitelist': 'srvr,ruok,mntr,isro,stat,conf',
};

/** Machines with servers, whose members are changed by the command. */
class Site {
  readonly #network: MachineNetwork;
  readonly #folder: string;
  readonly members = new Map<number, Member>();

  constructor(network: MachineNetwork, folder: string) {
    this.#network = network;
    this.#folder = folder;
  }

  hostOf(id: number): string {
    return this.#network.addressOf(machineOf(id));
  }

  addressesOf(ids: readonly number[]): string {
    return ids.map((id) => `${this.hostOf(id)}:2181`).join(',');
  }

  async startFirst(): Promise<void> {
    const first = await Promise.all(FIRST.map((id) => this.#make(id)));
    const limits = { tickTime: '200', initLimit: '25', syncLimit: '8', reconfigEnabled: 'true' };
    await Promise.all(first.map((it) => this.#start(it, { ...limits, ...serverLines(first) })));
  }

  /**
   * Prepares the machine of a new server with a command, starts the server, and repeats the
   * command.
   */
  async join(id: number, ...command: readonly string[]): Promise<void> {
    const file = path.join(this.#folder, `${id}.cfg`);
    const words = [...command, this.hostOf(id), '--id', `${id}`];
    const prepared = path.join(this.#folder, `${id}-prepared`);
    await this.member(...words, '--write', file, '--data-dir', prepared);
    const lines = (await readFile(file, 'utf8')).split('\n').filter((line) => /^[a-z]/.test(line));
    const settings = lines.map((line) => line.split(/=(.*)/s) as [string, string]);
    const config = Object.fromEntries(settings.filter(([key]) => key !== 'dataDir'));
    await this.#start(await this.#make(id), config);
    await this.member(...words);
  }

  /** Runs `okapi member` on the machine of the clients. */
  async member(...words: readonly string[]): Promise<void> {
    const args = [OKAPI_MAIN, 'member', ...words, '--server', this.addressesOf([...IDS])];
    const [command = '', ...rest] = this.#network.commandOn(CLIENTS, process.execPath, args);
    const { exitCode, stdout, stderr } = await runProgram({
      command,
      args: rest,
      timeoutMs: SERVE_LIMIT_MS,
    });
    assert.equal(exitCode, 0, `okapi member ${words.join(' ')}: ${stdout}${stderr}`);
  }

  async stop(id: number): Promise<void> {
    await this.members.get(id)?.stop();
    this.members.delete(id);
  }

  get leader(): Member {
    return [...this.members.values()].find(({ mode }) => mode === 'leader') ?? assert.fail('none');
  }

  #make(id: number): Promise<Member> {
    return Member.make(id, path.join(this.#folder, `${id}`), {
      network: this.#network,
      machine: machineOf(id),
      isReconfigurable: true,
      keepsConfigFile: true,
    });
  }

  async #start(member: Member, config: Readonly<Record<string, string>>): Promise<void> {
    this.members.set(member.sid, member);
    await member.start({ ...config, ...COMMON });
    await member.whenServing(AbortSignal.timeout(SERVE_LIMIT_MS));
  }
}

function machineOf(id: number): string {
  return `server${id}`;
}

test('no acknowledged write is lost while every member is replaced', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const network = MachineNetwork.make(t, [...IDS.map(machineOf), CLIENTS]);
  if (network === null) return;
  const temp = await makeTempDir('members');
  const site = new Site(network, temp.path);
  t.after(async () => {
    await Promise.all([...site.members.values()].map((member) => member.stop()));
    await temp.remove();
  });
  await site.startFirst();
  const clients = new ClientRun(
    {
      name: 'client',
      servers: site.addressesOf([...IDS]),
      lastServers: site.addressesOf([6, 7, 8]),
      seed: 1,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      registerClients: 8,
      lockClients: 2,
      maxRestMs: 20,
    },
    (program, args) => network.commandOn(CLIENTS, program, args),
  );
  t.after(() => clients.end());
  await clients.whenReady();
  const startMs = sharedClockMs();
  await site.join(4, 'add');
  await site.join(5, 'add');
  const leaving = [site.leader.sid, site.leader.sid === 1 ? 2 : 1];
  await site.member('remove', ...leaving.map(String));
  for (const id of leaving) await site.stop(id);
  for (const id of [6, 7, 8]) {
    const [old = 0] = site.members.keys();
    await site.join(id, 'replace', `${old}`);
    await site.stop(old);
  }
  assert.deepEqual([...site.members.keys()], [6, 7, 8]);
  const changedMs = sharedClockMs();
  // For comparison: what clients notice of an election.
  const { leader } = site;
  await leader.kill();
  await leader.start();
  await leader.whenServing(AbortSignal.timeout(SERVE_LIMIT_MS));
  const report = await clients.finish(SESSION_TIMEOUT_MS);
  check(report);
  const longest = longestWaitMs(report, startMs, changedMs);
  const ofElection = longestWaitMs(report, changedMs, sharedClockMs());
  t.diagnostic(
    `${report.operations.length} operations; longest time of a client without a reply: ${longest} ms ` +
      `during the changes, ${ofElection} ms after the kill of a leader`,
  );
});

/**
 * Returns the longest time between two replies to the same client, of which the second is in this
 * period.
 */
function longestWaitMs({ operations }: ClientReport, fromMs: number, toMs: number): number {
  const lastMs = new Map<string, number>();
  let longest = 0;
  for (const { client, completedMs } of operations) {
    if (completedMs === null) continue;
    const waitedMs = completedMs - (lastMs.get(client) ?? completedMs);
    lastMs.set(client, completedMs);
    if (completedMs >= fromMs && completedMs <= toMs) longest = Math.max(longest, waitedMs);
  }
  return Math.round(longest);
}

function check({ operations, observations, guardedWrites, lost }: ClientReport): void {
  for (const znode of PATHS.registers) {
    const own = operations.filter((operation) => operation.path === znode);
    const contradiction = findContradiction(own, { value: '', version: 0 });
    if (contradiction !== null) assert.fail(`${znode}: ${contradictionText(contradiction)}`);
  }
  assert.deepEqual(findStepsBack(observations).slice(0, 5), []);
  assert.deepEqual(findDoubleHolders(guardedWrites), []);
  assert.deepEqual(lost, [], 'sessions that were lost, or their ephemeral nodes');
}
