import { equalInt64 } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Txn } from '../../../storage/txn/txn-codec.ts';
import type { Random } from '../../support/random.ts';
import type { EnsembleRun } from '../ensemble/ensemble-run.ts';
import type { ClientProcess } from './client-process.ts';

/** Faults that aim at one process with a client, beside those of the ensemble. */
export const CLIENT_FAULTS = [
  'client killed',
  /** The program calls `client.close()` while its recipes are in use. */
  'client closed',
  'client paused',
  /** The client reaches no server, for about its session timeout. */
  'client isolated',
  /** The client's server reaches no other server, and the client reaches only that server. */
  'client isolated with its server',
  /** The reply to a write, mostly a renewal, is late, and nothing further reaches the servers. */
  'replies delayed',
  /** The connection breaks after the next write of a client has reached the leader. */
  'reply lost',
] as const;

export type ClientFault = (typeof CLIENT_FAULTS)[number];

export type ClientFaultsParts = {
  readonly run: EnsembleRun;
  readonly faults: readonly ClientFault[];
  /** Maximum time between two faults, in ms. */
  readonly faultMs: number;
  /** Returns the process for the next fault; null if there is none. */
  readonly pickVictim: (random: Random) => ClientProcess | null;
  readonly processes: () => readonly ClientProcess[];
};

type Route = readonly [from: string, to: string];

/** Causes faults of clients, determined by a seed, until `end`. */
export class ClientFaults {
  readonly #parts: ClientFaultsParts;
  readonly #random: Random;
  readonly #blocked = new Set<readonly Route[]>();
  /** Processes of which a write will get a late reply. */
  readonly #toDelay = new Set<ClientProcess>();
  #repliesToLose = 0;
  #isOver = false;

  constructor(parts: ClientFaultsParts) {
    this.#parts = parts;
    this.#random = parts.run.world.random.fork();
  }

  start(): void {
    this.#parts.run.checkers.proposals.listen((_, txn) => this.#onProposal(txn));
    if (this.#parts.faults.length > 0) this.#next();
  }

  end(): void {
    this.#isOver = true;
    for (const routes of this.#blocked) this.#unblock(routes);
  }

  #next(): void {
    const { run, faults, faultMs, pickVictim } = this.#parts;
    run.world.in(this.#random.between(1, faultMs), () => {
      if (this.#isOver) return;
      const victim = pickVictim(this.#random);
      if (victim?.isRunning === true) this.#cause(this.#random.pick(faults), victim);
      this.#next();
    });
  }

  #cause(fault: ClientFault, victim: ClientProcess): void {
    const { world, ensemble } = this.#parts.run;
    const { client, name } = victim;
    const servers = ensemble.members.map((member) => member.name);
    const percentOfSession = (low: number, high: number): number =>
      Math.ceil((client.sessionTimeoutMs * this.#random.between(low, high)) / 100);
    if (fault !== 'reply lost') {
      world.count(fault);
      victim.tell(`fault: ${fault}`);
    }
    switch (fault) {
      case 'client killed':
        victim.kill();
        break;
      case 'client closed':
        client.close().catch((error) => world.fail(error));
        break;
      case 'client paused':
        victim.pause(percentOfSession(10, 200));
        break;
      case 'client isolated':
        this.#block(bothWays([name], servers), percentOfSession(20, 200));
        break;
      case 'client isolated with its server': {
        const server = client.endpoint?.host ?? '';
        const others = servers.filter((each) => each !== server);
        this.#block(bothWays([name, server], others), percentOfSession(100, 300));
        break;
      }
      case 'replies delayed':
        this.#toDelay.add(victim);
        break;
      case 'reply lost':
        this.#repliesToLose += this.#random.between(1, 3);
        break;
    }
  }

  #onProposal(txn: Txn): void {
    const { type, header } = txn;
    if (this.#isOver || type === OpCode.closeSession) return;
    const { run, processes } = this.#parts;
    const writer = processes().find(
      ({ client }) => client.session !== null && equalInt64(client.session.id, header.clientId),
    );
    const server = writer?.client.endpoint?.host;
    if (writer === undefined || server === undefined) return;
    const isRenewal = txn.type === OpCode.multi && txn.body.ops.length === 1;
    if ((isRenewal || this.#random.chance(10)) && this.#toDelay.delete(writer)) {
      const { client, name } = writer;
      const requests = run.ensemble.members.map((member): Route => [name, member.name]);
      this.#block([[server, name]], this.#random.below(client.sessionTimeoutMs / 3));
      this.#block(requests, 2 * client.sessionTimeoutMs);
    } else if (this.#repliesToLose > 0 && this.#random.chance(50)) {
      this.#repliesToLose -= 1;
      run.world.count('reply lost');
      writer.tell('fault: reply lost');
      run.ensemble.network.reset(server, writer.name);
    }
  }

  /** Does nothing if a route is blocked already, because the end of one fault would end both. */
  #block(routes: readonly Route[], ms: number): void {
    const blocked = new Set([...this.#blocked].flat().map(String));
    if (this.#isOver || routes.some((route) => blocked.has(String(route)))) return;
    const { world, ensemble } = this.#parts.run;
    for (const [from, to] of routes) ensemble.network.block(from, to);
    this.#blocked.add(routes);
    world.in(ms, () => this.#unblock(routes));
  }

  #unblock(routes: readonly Route[]): void {
    if (!this.#blocked.delete(routes)) return;
    for (const [from, to] of routes) this.#parts.run.ensemble.network.unblock(from, to);
  }
}

function bothWays(here: readonly string[], there: readonly string[]): Route[] {
  return here.flatMap((a) =>
    there.flatMap((b): Route[] => [
      [a, b],
      [b, a],
    ]),
  );
}
