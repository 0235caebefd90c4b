import { STEPS_OF_LIMIT, silenceLimitOf } from '../../../election/zab/silence.ts';
import type { Timer } from '../../../lib/clock.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { FINALIZE_WAIT_MS } from '../../../server/replica/role/member.ts';
import { Violation } from '../checkers/violation.ts';
import type { Ensemble } from '../ensemble/ensemble.ts';
import type { EnsembleRun } from '../ensemble/ensemble-run.ts';
import { SimClient } from '../ensemble/sim-client.ts';
import type { SimMember } from '../ensemble/sim-member.ts';

/** The shortest timeout that docs/guarantees.md#failover recommends. */
const SESSION_TIMEOUT_MS = 10_000;
/** Pause of a client after a create that has succeeded, and before it repeats one that has not. */
const PAUSE_MS = 700;
const RETRY_MS = 50;
/** Messages and disk operations that follow each other from the first vote to a client's reply. */
const MESSAGES_OF_ELECTION = 20;
const DISK_OPERATIONS_OF_ELECTION = 50;
/** Nobody tells an observer that a vote is outdated, so it may first dial the wrong member. */
const REFUSED_MS = 500;
/** Time for which a run goes on after a violation, to report how long the outage lasts. */
const REPORT_MS = 25_000;

/**
 * Returns the silence limit plus one election, in ms. Silence is counted in steps, so it is noticed
 * up to one step late. An election waits for a better vote, may have to repeat a vote once, and
 * then synchronizes a quorum.
 */
export function boundOf({ options, members }: Ensemble): number {
  const { config, diskMs } = members[0]!;
  const silenceMs = silenceLimitOf(options)! * (1 + 1 / STEPS_OF_LIMIT);
  const votingMs = FINALIZE_WAIT_MS + config.ensemble!.minNotificationIntervalMs;
  const syncMs =
    MESSAGES_OF_ELECTION * options.latencyMs[1] + DISK_OPERATIONS_OF_ELECTION * diskMs[1];
  return Math.ceil(silenceMs + votingMs + syncMs);
}

/** The limits of the rule that docs/internals/testing.md states. */
export type Limits = {
  /** Returns whether a member looks for a leader, and cannot ask the established one for its vote. */
  readonly cannotJoin: (member: SimMember) => boolean;
  /** Returns whether the leader has just received a snapshot, and so has no log for the others. */
  readonly needsSnapshot: () => boolean;
};

/**
 * The liveness checker. **With any one member frozen, unreachable in one direction, or short of
 * disk, in any phase, the others commit again within the silence limit plus one election
 * ({@link boundOf}), and keep their clients.**
 *
 * Each member with data has a client that creates znodes. The clock starts with the sickness, also
 * if an election is running then, and again with each later create.
 */
export class Liveness {
  readonly #run: EnsembleRun;
  readonly #writers: readonly Writer[];
  #judged: readonly Writer[] = [];
  /** The writers whose member has not been stopped. */
  #kept: readonly Writer[] = [];

  constructor(run: EnsembleRun) {
    this.#run = run;
    const members = run.ensemble.members.filter(({ isWitness }) => !isWitness);
    this.#writers = members.map((member) => new Writer(run, member));
  }

  get isReady(): boolean {
    return this.#writers.every(({ client }) => client.isConnected);
  }

  start(): void {
    for (const writer of this.#writers) writer.start();
  }

  /** Returns the client of a member with data. */
  clientOf(member: SimMember): SimClient {
    return this.#writers.find((it) => it.member === member)!.client;
  }

  /**
   * Starts the clock. The clients of other members than the healthy ones move to those.
   *
   * @param restarted a member whose clients have to connect again
   */
  begin(healthy: readonly SimMember[], restarted: SimMember | null): void {
    this.#judged = this.#writers.filter(({ member }) => healthy.includes(member));
    this.#kept = this.#judged.filter(({ member }) => member !== restarted);
    for (const writer of this.#writers) {
      if (this.#judged.includes(writer)) writer.restartClock();
      else if (this.#judged.length > 0) writer.moveTo(this.#judged[0]!.member);
    }
  }

  /** Lets `ms` pass. @throws Violation, whose message begins with `what` */
  async watch(what: string, ms: number, limits: Limits): Promise<void> {
    const { world, ensemble } = this.#run;
    const boundMs = boundOf(ensemble);
    const isObserver = ({ member }: Writer): boolean =>
      member.peer?.member?.learnerType === 'observer';
    const canJoin = (it: Writer): boolean => !limits.cannotJoin(it.member);
    const late = (): Writer | undefined =>
      this.#judged.find(
        (it) => it.waitedMs > boundMs + (isObserver(it) ? REFUSED_MS : 0) && canJoin(it),
      );
    const lost = (): Writer | undefined =>
      this.#kept.find((it) => !it.client.isConnected && canJoin(it) && !limits.needsSnapshot());
    if (!(await world.runUntil(() => (late() ?? lost()) !== undefined, ms))) return;
    const writer = late();
    if (writer === undefined) {
      throw new Violation('ClientsAreKept', `${what}: ${lost()!.member.name} disconnects a client`);
    }
    const sinceMs = world.nowMs - writer.waitedMs;
    world.tell(writer.client.name, `has waited for more than ${boundMs} ms`);
    const isOver = await world.runUntil(() => writer.waitedMs === 0, REPORT_MS);
    const waited = `waits ${isOver ? '' : 'over '}${world.nowMs - sinceMs} ms for a create, of ${boundMs} ms allowed`;
    throw new Violation('OthersCommit', `${what}: a client of ${writer.member.name} ${waited}`);
  }

  /** Closes all sessions. */
  async finish(): Promise<void> {
    for (const writer of this.#writers) writer.isClosing = true;
    const isOver = (): boolean => this.#writers.every(({ client }) => client.isOver);
    if (await this.#run.world.runUntil(isOver, REPORT_MS)) return;
    throw new Violation('Convergence', 'a session cannot be closed');
  }
}

/** A client of one member that creates a znode after the other, and repeats what fails. */
class Writer {
  readonly member: SimMember;
  readonly client: SimClient;
  isClosing = false;
  readonly #run: EnsembleRun;
  readonly #servers: string[];
  /** Time since which it wants a create; in the future during a pause. */
  #wantsSinceMs = 0;
  #count = 0;
  #timer: Timer | null = null;

  constructor(run: EnsembleRun, member: SimMember) {
    this.#run = run;
    this.member = member;
    this.#servers = [member.name];
    const options = {
      name: `10.0.1.${member.sid}`,
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      servers: this.#servers,
      restartsXids: false,
    };
    this.client = new SimClient(options, run.world, run.ensemble.network, run.checkers);
  }

  get waitedMs(): number {
    return Math.max(0, this.#run.world.nowMs - this.#wantsSinceMs);
  }

  start(): void {
    this.client.start();
    this.#drive();
  }

  restartClock(): void {
    this.#wantsSinceMs = this.#run.world.nowMs;
    this.#drive();
  }

  moveTo({ name }: SimMember): void {
    this.#servers[0] = name;
    this.client.move();
  }

  #drive(): void {
    const { world } = this.#run;
    const { client } = this;
    if (client.isOver) return;
    const pauseMs = this.#wantsSinceMs - world.nowMs;
    this.#timer?.cancel();
    this.#timer = world.clock.setTimer(Math.max(RETRY_MS, pauseMs), () => this.#drive());
    if (!client.isConnected || client.sentCount > 0) return;
    if (this.isClosing) client.send({ kind: 'close' });
    else if (pauseMs <= 0) this.#create();
  }

  #create(): void {
    const { world } = this.#run;
    const sentAtMs = world.nowMs;
    const path = `/${this.member.name}-${this.#count++}`;
    this.client.send({ kind: 'create', path, data: '', mode: CreateMode.PERSISTENT }, ({ err }) => {
      // A create from before the sickness may have been committed before it.
      if (err !== ErrorCode.OK || sentAtMs < this.#wantsSinceMs) return;
      this.#wantsSinceMs = world.nowMs + PAUSE_MS;
    });
  }
}
