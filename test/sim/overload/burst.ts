import { ErrorCode, errorCodeName } from '../../../protocol/error-code.ts';
import type { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import type { ClientOperation } from '../ensemble/client-operation.ts';
import type { SimClient } from '../ensemble/sim-client.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { Stage } from './stage.ts';

/** The burst overwrites these, so that the tree and its snapshots stay small. */
export const BURST_PATHS: readonly string[] = ['/burst-a', '/burst-b'];

const STEP_MS = 20;
const STALLED_WRITE_BYTES = 1_000_000;
const MAX_QUITS = 3;

/** Clients that pipeline large writes as a bulk load does, and repeat those that get no reply. */
export class Burst {
  readonly stallers: readonly SimClient[];
  readonly #writers: SimClient[];
  readonly #stage: Stage;
  readonly #random: Random;
  /** Number of writes that have not succeeded. */
  #missingCount: number;
  #quitCount = 0;
  #isStarted = false;

  /** Connects the clients. The ensemble must have a leader. */
  constructor(stage: Stage) {
    this.#stage = stage;
    this.#random = stage.world.random.fork();
    const { totalBytes, writeBytes, clientCount, stallerCount } = stage.profile.burst;
    this.#missingCount = Math.ceil(totalBytes / writeBytes);
    const servers = this.#firstServers();
    const connect = (count: number): SimClient[] =>
      Array.from({ length: this.isDone ? 0 : count }, () =>
        stage.addClient(this.#random.pick(servers).name),
      );
    this.#writers = connect(clientCount);
    this.stallers = connect(stallerCount);
  }

  get missingBytes(): number {
    return this.#missingCount * this.#stage.profile.burst.writeBytes;
  }

  get writtenBytes(): number {
    return Math.max(0, this.#stage.profile.burst.totalBytes - this.missingBytes);
  }

  get isDone(): boolean {
    return this.#missingCount === 0;
  }

  get isRunning(): boolean {
    return this.#isStarted && !this.isDone;
  }

  start(): void {
    this.#isStarted = true;
    const { world, profile, machines } = this.#stage;
    // Writers that time out before their turn can repeat committed writes for ever (limits.md).
    const patientFromMs = world.nowMs + (profile.burst.isPatient ? 0 : machines.syncLimitMs);
    world.tell('world', 'the burst starts');
    for (const [i, client] of this.stallers.entries()) {
      // Most send nearly all of it, so that 30 of them use up a small budget.
      const sentBytes = i % 3 === 1 ? this.#random.pick([4, 1000, 100_000]) : STALLED_WRITE_BYTES;
      client.stallIn(this.#newWrite(STALLED_WRITE_BYTES), sentBytes);
      world.count('stalled requests');
    }
    const step = (): void => {
      if (this.isDone) return;
      if (profile.burst.hasQuitters) this.#quitIfDue();
      for (const client of this.#writers) {
        const server = machines.named(client.server);
        client.isPatient =
          world.nowMs >= patientFromMs && machines.works(server) && !machines.mayLag(server);
        this.#fillSocket(client);
      }
      world.in(STEP_MS, step);
    };
    step();
  }

  /** A server cannot tell this from a client that has queued all of its writes at once. */
  #fillSocket(client: SimClient): void {
    const { burst, linkRate } = this.#stage.profile;
    const shareCount = Math.ceil(this.#missingCount / this.#writers.length);
    while (client.isConnected && client.sentCount < shareCount) {
      const sentCount = this.#writers.reduce((sum, it) => sum + it.sentCount, 0);
      if (sentCount >= this.#missingCount || client.unsentBytes > STEP_MS * linkRate) return;
      client.send(this.#newWrite(burst.writeBytes), ({ err }) => this.#onAnswer(client, err));
    }
  }

  #onAnswer({ name }: SimClient, err: number): void {
    // `Liveness` judges the end of a session.
    if (err === ErrorCode.SESSIONEXPIRED || err === ErrorCode.SESSIONMOVED) return;
    if (err !== ErrorCode.OK) {
      throw new Violation('BurstsComplete', `a write of ${name} fails with ${errorCodeName(err)}`);
    }
    this.#missingCount -= 1;
    this.#stage.world.count('large writes');
  }

  #quitIfDue(): void {
    const donePart = this.writtenBytes / this.#stage.profile.burst.totalBytes;
    const busy = this.#writers.filter(({ sentCount }) => sentCount > 0);
    if (busy.length === 0 || this.#quitCount >= donePart * MAX_QUITS) return;
    const client = this.#random.pick(busy);
    this.#quitCount += 1;
    this.#stage.world.count('clients that quit');
    if (this.#random.chance(50)) {
      client.move();
      return;
    }
    client.die();
    this.#writers[this.#writers.indexOf(client)] = this.#stage.addClient(client.server);
  }

  #newWrite(length: number): ClientOperation {
    const path = this.#random.pick(BURST_PATHS);
    return { kind: 'setData', path, data: this.#stage.newData(length), version: -1 };
  }

  #firstServers(): readonly SimMember[] {
    const { all, voters, leader } = this.#stage.machines;
    switch (this.#stage.profile.burst.route) {
      case 'leader':
        return [leader!];
      case 'follower':
        return [this.#random.pick(voters.filter((it) => it !== leader))];
      case 'observer':
        return all.slice(voters.length);
      case 'all':
        return all;
    }
  }
}
