import { OpCode } from '../../../protocol/op-code.ts';
import type { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import type { EnsembleRun } from '../ensemble/ensemble-run.ts';
import type { SimClient } from '../ensemble/sim-client.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { DisconnectCauses } from './disconnect-causes.ts';

export const EVENTS = [
  'kill the leader',
  /** The next leader is killed at any moment from its election on; with three voters, only one. */
  'kill two leaders',
  'kill the leader of slow disks',
  'pause the leader',
  'pause a learner',
  'cut all links',
  'cut off the leader',
  /** The learner returns to the same leader, which may still have its requests. */
  'cut off a learner',
  'reset the links of a learner',
  /** For longer than `syncLimit`, so that its clients must be released. */
  'isolate a member',
  'hand over',
  'restart the leader',
  /** A client leaves a learner that is cut off from everybody. Then the leader changes. */
  'leave a learner unnoticed',
  /** A client gives up a write, and closes its connection to a member that has no leader. */
  'close during a failover',
] as const;

export type Event = (typeof EVENTS)[number];

const SILENCING_EVENTS: readonly Event[] = [
  'pause the leader',
  'cut all links',
  'cut off the leader',
];

export const SESSION_TIMEOUT_MS = 20_000;
/** Outages that exceed the silence limit, and end well within `syncLimit`. */
const OUTAGE_MS = [1500, 3500] as const;
/** A member counts at least this silence in the shortest outage, and less between two PINGs. */
const SILENT_MS = 1000;
const ISOLATION_MS = 7000;
/** Time in which all members must serve after an event. */
const RECOVERY_MS = 30_000;

/** Plays events on a whole ensemble. Clients send pipelines shortly before and during each. */
export class Events {
  readonly #run: EnsembleRun;
  readonly #causes: DisconnectCauses;
  readonly #random: Random;
  readonly #cuts: [from: string, to: string][] = [];
  /** Role of the last leader that was silent. If it has outlasted that, its limit has grown. */
  #silenced: unknown = null;

  constructor(run: EnsembleRun, causes: DisconnectCauses) {
    this.#run = run;
    this.#causes = causes;
    this.#random = run.world.random.fork();
  }

  /** Resolves when the event is over. */
  async play(event: Event): Promise<void> {
    const { world, ensemble, load } = this.#run;
    await this.#until('all members serve', () => ensemble.members.every(this.#serves));
    await this.#until('clients connect', () => load.clients.some((it) => it.isConnected));
    // Without the silence limit, which the next PINGs announce, an isolated leader is replaced so
    // late that the clients of all members are released.
    await world.run(event === 'isolate a member' ? 600 : this.#random.pick([0, 600, 600]));
    await this.#endSilence();
    world.tell('world', event);
    world.count(event);
    await this.#burst();
    await this.#play(event);
    this.#heal();
    for (const member of ensemble.members) member.start();
    await this.#until('all members serve again', () => ensemble.members.every(this.#serves));
    for (const member of ensemble.members) member.diskMs = [0, 2];
    this.#causes.isolated = null;
  }

  /**
   * A member can serve throughout an outage, which ends for it only when a packet arrives. The wait
   * of its clients counts from its last contact with a quorum (docs/guarantees.md#failover), so an
   * outage that began before then would add to the last one, and the two could exceed the limit.
   */
  async #endSilence(): Promise<void> {
    const { members } = this.#run.ensemble;
    const hasContact = (it: SimMember): boolean => this.#serves(it) && !this.#servesInSilence(it);
    if (members.every(hasContact)) return;
    await this.#until('all members have contact again', () => members.every(hasContact));
  }

  async #play(event: Event): Promise<void> {
    const { world, ensemble } = this.#run;
    const { members, network } = ensemble;
    const random = this.#random;
    const leader = members.find((it) => it.peer?.mode === 'leader');
    if (leader === undefined) return;
    const learner = random.pick(members.filter((it) => it !== leader));
    const outageMs = random.between(...OUTAGE_MS);
    const role = leader.peer?.member?.role;
    if (SILENCING_EVENTS.includes(event)) this.#silenced = role;
    switch (event) {
      case 'kill the leader':
        return this.#replace(leader);
      case 'kill two leaders':
        return this.#killTwice(leader);
      case 'kill the leader of slow disks':
        for (const member of members) member.diskMs = [0, 40];
        await this.#burst();
        return this.#replace(leader);
      case 'pause the leader':
        return this.#pause(leader, outageMs);
      case 'pause a learner':
        return this.#pause(learner, outageMs);
      case 'cut all links':
        for (const member of members) this.#cutOff(member);
        return this.#wait(outageMs);
      case 'cut off the leader':
        this.#cutOff(leader, random.pick(['from', 'to', 'both']));
        return this.#wait(outageMs);
      case 'cut off a learner':
        this.#cutOff(learner, random.pick(['from', 'to', 'both']));
        return this.#wait(outageMs);
      case 'reset the links of a learner':
        // Its writes are then still in flight when it returns.
        for (const member of members) if (member !== learner) member.diskMs = [20, 100];
        await this.#burst();
        network.reset(learner.name, leader.name);
        return this.#wait(300);
      case 'isolate a member':
        // A silence limit near `syncLimit` leaves no time to replace the leader.
        return this.#isolate(role === this.#silenced ? learner : random.pick([leader, learner]));
      case 'hand over':
        leader.peer?.member?.handOvers.request(null).catch((error) => world.fail(error));
        return this.#wait(100);
      case 'restart the leader':
        leader.shutDown();
        await this.#burst();
        return this.#until('the leader stops', () => !leader.isUp);
      case 'leave a learner unnoticed':
        return this.#leaveUnnoticed(leader);
      case 'close during a failover':
        return this.#abandonWrite();
    }
  }

  async #replace(leader: SimMember): Promise<void> {
    leader.stop('kill');
    await this.#burst();
    await this.#until('another leader', () => this.#leads.length > 0);
  }

  async #killTwice(leader: SimMember): Promise<void> {
    const { world, ensemble } = this.#run;
    if (ensemble.options.voterCount < 5) return this.#replace(leader);
    leader.stop('kill');
    const elected = (): SimMember | undefined =>
      ensemble.members.find(({ peer }) => peer?.member?.peerState === 'LEADING');
    await this.#until('an election', () => elected() !== undefined);
    const next = elected()!;
    await world.run(this.#random.below(10 * (ensemble.options.latencyMs[1] + 4)));
    await this.#replace(next);
  }

  async #pause(member: SimMember, ms: number): Promise<void> {
    member.pause();
    await this.#wait(ms);
    member.resume();
    await this.#wait(300);
  }

  async #isolate(member: SimMember): Promise<void> {
    const { world, load } = this.#run;
    this.#causes.isolated = member;
    this.#cutOff(member);
    await this.#wait(ISOLATION_MS);
    const kept = load.clients.find((it) => it.isConnected && it.server === member.name);
    if (kept === undefined) return;
    world.tell(kept.name, `is still connected to ${member.name}`);
    throw new Violation('ClientsAreReleased', `${member.name} keeps a client beyond syncLimit`);
  }

  /** The client learns by a sync that its write has not happened, and the write must not. */
  async #leaveUnnoticed(leader: SimMember): Promise<void> {
    const { ensemble, load } = this.#run;
    const client = load.clients.find((it) => it.isConnected && it.server !== leader.name);
    const left = ensemble.members.find(({ name }) => name === client?.server);
    if (client === undefined || left === undefined) return;
    this.#cutOff(left);
    client.send({ kind: 'setData', path: '/', data: `${this.#run.world.nowMs} ms`, version: -1 });
    await this.#run.world.run(2 * ensemble.options.latencyMs[1] + 1);
    this.#cut(client.name, left.name);
    client.move();
    await this.#syncElsewhere(client);
    for (const { name } of ensemble.members) ensemble.network.reset(left.name, name);
    this.#heal(({ name }) => name !== client.name);
    await this.#replace(leader);
    await this.#until('the learner returns', () => this.#serves(left));
  }

  /** Checks AbandonedWrites: no write is proposed once the end of its connection has arrived. */
  async #abandonWrite(): Promise<void> {
    const { world, ensemble, load, checkers } = this.#run;
    const client = load.clients.findLast((it) => it.isConnected);
    const member = ensemble.members.find(({ name }) => name === client?.server);
    if (client === undefined || member === undefined) return;
    const data = `abandoned at ${world.nowMs} ms`;
    const write = (): void => client.send({ kind: 'setData', path: '/', data, version: -1 });
    const isPending = this.#random.chance(50);
    this.#cutOff(member, 'from');
    if (isPending) write();
    await world.run(2 * ensemble.options.latencyMs[1] + 1);
    for (const { name } of ensemble.members) ensemble.network.reset(member.name, name);
    await this.#until('the member stops serving', () => !this.#serves(member));
    if (!client.isConnected || client.server !== member.name) return;
    // The end of the connection waits behind requests that the member does not process.
    client.send({ kind: 'sync', path: '/' });
    await world.run(100);
    if (!client.isConnected || client.server !== member.name) return;
    if (!isPending) write();
    client.rest(3000);
    world.count('abandoned writes');
    checkers.proposals.listen((_sid, txn) => {
      if (txn.type !== OpCode.setData || `${txn.body.data}` !== data) return;
      world.fail(new Violation('AbandonedWrites', `${member.name} has submitted '${data}'`));
    });
    await world.run(100);
  }

  /** Gives up after a second, as when the client has chosen the server that it cannot reach. */
  async #syncElsewhere(client: SimClient): Promise<void> {
    const { world } = this.#run;
    if (!(await world.runUntil(() => client.isConnected, 1000))) return;
    let isSynced = false;
    client.send({ kind: 'sync', path: '/' }, () => {
      isSynced = true;
    });
    await world.runUntil(() => isSynced, 1000);
  }

  /** Lets the clients send a few requests each, and returns while those are at any stage. */
  async #burst(): Promise<void> {
    const { world, load, ensemble } = this.#run;
    const random = this.#random;
    const spanMs = 3 * ensemble.options.latencyMs[1] + 4;
    for (const client of load.clients) {
      for (let i = random.below(4); i > 0; i--) {
        world.in(random.below(spanMs), () => load.prompt(client));
      }
      if (!random.chance(3)) continue;
      world.in(random.below(spanMs), () => {
        if (client.isConnected) client.send({ kind: 'close' });
      });
    }
    await world.run(random.between(spanMs >> 1, spanMs));
  }

  async #wait(ms: number): Promise<void> {
    await this.#burst();
    await this.#run.world.run(ms);
  }

  readonly #serves = (member: SimMember): boolean =>
    this.#run.checkers.probeOf(member)?.service != null;

  readonly #servesInSilence = (member: SimMember): boolean => {
    const role = member.peer?.member?.role;
    if (role == null || !('silentMs' in role)) return false;
    return this.#serves(member) && role.silentMs >= SILENT_MS;
  };

  get #leads(): readonly SimMember[] {
    return this.#run.ensemble.members.filter((it) => it.peer?.mode === 'leader');
  }

  async #until(what: string, isSo: () => boolean): Promise<void> {
    if (await this.#run.world.runUntil(isSo, RECOVERY_MS)) return;
    throw new Violation('Convergence', `not in time: ${what}`);
  }

  #cutOff(member: SimMember, direction: 'from' | 'to' | 'both' = 'both'): void {
    for (const { name } of this.#run.ensemble.members.filter((it) => it !== member)) {
      if (direction !== 'to') this.#cut(member.name, name);
      if (direction !== 'from') this.#cut(name, member.name);
    }
  }

  #cut(from: string, to: string): void {
    this.#run.ensemble.network.block(from, to);
    this.#cuts.push([from, to]);
  }

  /** Restores the routes from all hosts, or from the chosen ones. */
  #heal(isChosen: (host: { readonly name: string }) => boolean = () => true): void {
    for (const [from, to] of this.#cuts.splice(0)) {
      if (isChosen({ name: from })) this.#run.ensemble.network.unblock(from, to);
      else this.#cuts.push([from, to]);
    }
  }
}
