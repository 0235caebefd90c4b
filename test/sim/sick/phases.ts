import { CreateMode } from '../../../protocol/create-mode.ts';
import { compareInt64 } from '../../../protocol/int64.ts';
import { PacketType } from '../../../protocol/packet-type.ts';
import type { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import type { EnsembleRun } from '../ensemble/ensemble-run.ts';
import type { SimClient } from '../ensemble/sim-client.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { Flow } from '../peer-network.ts';
import type { Plan } from './plan.ts';

export const QUORUM_PORT = 2888;
export const ELECTION_PORT = 3888;
/** Time in which an ensemble without a sick member must get anywhere. */
const PATIENCE_MS = 30_000;
/** Number of writes that a restarted follower misses. */
const MISSED_COUNT = 32;
/** Size of each, if the catch-up is to take long. */
export const LARGE_BYTES = 6000;
export const MISSED_BYTES: number = MISSED_COUNT * LARGE_BYTES;

/** Brings the phase of a plan about, and recognizes it by packets and by the states of members. */
export class Phases {
  /** The member that was stopped to bring the phase about; null if none was. */
  stopped: SimMember | null = null;
  /** The sender of each FOLLOWERINFO and OBSERVERINFO since the cause. */
  readonly joins: string[] = [];
  readonly #run: EnsembleRun;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #leader: SimMember;
  /** The follower that takes over, restarts or is demoted. */
  readonly #follower: SimMember;
  #onReached: ((victim: SimMember) => void) | null = null;
  /** Number of packets of the phase that pass before it counts as reached. */
  #skippedCount: number;

  /** All members must serve. */
  constructor(run: EnsembleRun, plan: Plan) {
    this.#run = run;
    this.#plan = plan;
    this.#random = run.world.random.fork();
    const { members, options } = run.ensemble;
    this.#leader = members.find(({ peer }) => peer?.mode === 'leader')!;
    this.#follower = this.#random.pick(members.filter(({ peer }) => peer?.mode === 'follower'));
    // Each follower sends or gets a packet, and votes and HANDOVER go back and forth.
    const followerCount = (options.voterCount + 1) / 2;
    const turnCount = plan.phase === 'voting' || plan.phase === 'HANDOVER' ? 3 : 1;
    const isSingle = plan.cause === 'restart of a follower';
    this.#skippedCount = isSingle ? 0 : this.#random.below(turnCount * followerCount);
  }

  /** Calls `onReached` at the very moment, and resolves after that. */
  async reach(client: SimClient, onReached: (victim: SimMember) => void): Promise<void> {
    const { network, members } = this.#run.ensemble;
    const { phase, cause } = this.#plan;
    if (cause === 'restart of a follower') await this.#leaveBehind(client);
    if (phase === 'elected') for (const { name } of members) network.setListenDelay(name, 5);
    this.#onReached = onReached;
    network.onWrite = (flow, bytes) => this.#onWrite(flow, bytes);
    this.#cause(client);
    if (phase === 'steady') this.#reached(this.#leader);
    await until(this.#run, `the phase ${phase} after ${cause}`, () => {
      const elect = phase === 'elected' ? members.find((it) => this.#isElect(it)) : undefined;
      if (elect !== undefined) this.#reached(elect);
      return this.#onReached === null;
    });
  }

  get leader(): SimMember {
    return this.#leader;
  }

  #isElect({ peer }: SimMember): boolean {
    return peer?.member?.peerState === 'LEADING' && peer.member.state === 'synchronizing';
  }

  async #leaveBehind(client: SimClient): Promise<void> {
    this.stopped = this.#follower;
    this.#follower.stop('kill');
    const data = '.'.repeat(this.#plan.sickness === 'slow link' ? LARGE_BYTES : 100);
    for (let i = 0; i < MISSED_COUNT; i++) {
      client.send({ kind: 'create', path: `/missed-${i}`, data, mode: CreateMode.PERSISTENT });
    }
    await until(this.#run, 'the missed writes', () => client.sentCount === 0);
  }

  #cause(client: SimClient): void {
    const { world } = this.#run;
    const { cause } = this.#plan;
    const leader = this.#leader;
    world.tell('world', `cause: ${cause}`);
    if (cause.endsWith('of the leader')) this.stopped = leader;
    switch (cause) {
      case 'nothing':
        break;
      case 'loss of the leader':
        leader.stop('crash');
        break;
      case 'crash of the leader':
        leader.stop('kill');
        leader.start();
        break;
      case 'restart of the leader':
        leader.shutDown();
        leader.start();
        break;
      case 'hand-over':
        leader.peer!.member!.handOvers.request(this.#follower.sid).catch((it) => world.fail(it));
        break;
      case 'restart of a follower':
        this.#follower.start();
        break;
      case 'reconfig':
        client.send({ kind: 'reconfig', joining: this.#changedLine(), leaving: null });
        break;
    }
  }

  #changedLine(): string {
    const { members, options } = this.#run.ensemble;
    const demotes = options.voterCount === 5;
    const { sid, name } = demotes ? this.#random.pick([this.#leader, this.#follower]) : members[3]!;
    const role = demotes ? 'observer' : 'participant';
    return `server.${sid}=${name}:${QUORUM_PORT}:${ELECTION_PORT}:${role};2181`;
  }

  #onWrite({ from, to, listener }: Flow, bytes: Buffer): void {
    // Packets of the synchronization are written one by one.
    const type = listener.port === QUORUM_PORT && bytes.length >= 12 ? bytes.readInt32BE(0) : null;
    if (type === PacketType.FOLLOWERINFO || type === PacketType.OBSERVERINFO) this.joins.push(from);
    const { phase } = this.#plan;
    if (this.#onReached === null || phase === 'steady' || phase === 'elected') return;
    if (phase === 'voting' ? listener.port !== ELECTION_PORT : type !== PacketType[phase]) return;
    if (phase === 'ACK' && bytes.readInt32BE(8) !== 0) return;
    if (phase === 'PROPOSAL' && !bytes.includes('/zookeeper/config')) return;
    if (this.#skippedCount-- > 0) return;
    if (phase === 'voting') this.#reached(this.#favourite());
    else this.#reached(this.#named(listener.host), this.#named(from === listener.host ? to : from));
  }

  /** Returns the voter that is about to win the election. */
  #favourite(): SimMember {
    const { members, options } = this.#run.ensemble;
    const voters = members.slice(0, options.voterCount).filter((it) => it.peer && !it.isWitness);
    const zxidOf = ({ peer }: SimMember) => peer!.replica.lastZxid;
    return voters.sort((a, b) => compareInt64(zxidOf(a), zxidOf(b))).at(-1)!;
  }

  #named(name: string): SimMember {
    return this.#run.ensemble.members.find((it) => it.name === name)!;
  }

  #reached(leader: SimMember, learner?: SimMember): void {
    const others = this.#run.ensemble.members.filter((it) => it.isUp && it !== leader);
    const any = this.#random.pick(others);
    const victims = { leader, learner: learner ?? any, successor: this.#follower, any };
    const onReached = this.#onReached;
    this.#onReached = null;
    onReached?.(victims[this.#plan.victim]);
  }
}

export async function until(
  { world }: EnsembleRun,
  what: string,
  isSo: () => boolean,
): Promise<void> {
  if (await world.runUntil(isSo, PATIENCE_MS)) return;
  throw new Violation('Convergence', `not in time: ${what}`);
}
