import { compareInt64, equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { epochOf, type Zxid } from '../../../protocol/zxid.ts';
import type { Txn } from '../../../storage/txn/txn-codec.ts';
import type { Random } from '../../support/random.ts';
import type { Proposal, ProposalListener } from './checkers/proposals.ts';
import type { Ensemble } from './ensemble.ts';
import type { Fault, Profile } from './profile.ts';
import type { SimMember } from './sim-member.ts';
import type { World } from './world.ts';

export type FaultsParts = {
  readonly world: World;
  readonly ensemble: Ensemble;
  readonly profile: Pick<Profile, 'ensemble' | 'faults' | 'faultMs'>;
  /** Returns the members that a fault may choose, at least one; absent for all. */
  readonly targets?: () => readonly SimMember[];
  readonly isLeading: (member: SimMember) => boolean;
  readonly onProposal: (listener: ProposalListener) => void;
  /** Reports each transaction when the first server applies it. Only 'lost ACKs' needs it. */
  readonly onCommitted?: (listener: (proposal: Proposal) => void) => void;
  readonly clients: () => readonly { readonly name: string }[];
  readonly onFault: (fault: Fault) => void;
};

/** Causes faults, determined by a seed, and ends all of them with `healAll`. */
export class Faults {
  readonly #parts: FaultsParts;
  readonly #random: Random;
  readonly #cuts = new Set<string>();
  #crashesInJob = false;
  #losesWrite = false;
  #losesAcks = false;
  /** Members whose disks a fault has stopped. */
  readonly #hung = new Set<SimMember>();
  #isOver = false;

  constructor(parts: FaultsParts) {
    this.#parts = parts;
    this.#random = parts.world.random.fork();
  }

  start(): void {
    const { profile, onProposal, onCommitted } = this.#parts;
    onCommitted?.((proposal) => this.#onCommitted(proposal));
    // Among many faults, an ensemble is rarely whole when this one is chosen.
    this.#losesAcks = profile.faults.includes('lost ACKs');
    onProposal((sid, txn) => this.#onProposal(sid, txn));
    if (profile.faults.length > 0) this.#next();
  }

  /** Ends all faults and starts all servers. */
  healAll(): void {
    const { world, ensemble } = this.#parts;
    this.#isOver = true;
    world.tell('world', 'all is well from now on');
    this.#unblockAll();
    this.#resumeDisks();
    for (const member of ensemble.members) {
      ensemble.network.setResolvable(member.name, true);
      ensemble.network.setListenDelay(member.name, 0);
      member.diskMs = [0, 2];
      member.disk.alienBytes = 0;
      member.disk.failNoMore();
      member.resume();
      member.start();
    }
  }

  #next(): void {
    const { world, profile } = this.#parts;
    world.in(this.#random.between(1, profile.faultMs), () => {
      if (this.#isOver) return;
      const fault = this.#random.pick(profile.faults);
      this.#parts.onFault(fault);
      this.#do(fault);
      this.#next();
    });
  }

  #do(fault: Fault): void {
    const random = this.#random;
    const { world, ensemble, isLeading, clients } = this.#parts;
    const { members, network } = ensemble;
    const targets = this.#parts.targets?.() ?? members;
    const member = random.pick(targets);
    switch (fault) {
      case 'crash':
        this.#stop(member);
        break;
      case 'restart':
        member.shutDown();
        this.#startLater(member);
        break;
      case 'crash all': {
        // This is a power failure of the data center, or a command on all machines.
        const how = random.pick(['kill', 'crash'] as const);
        for (const each of members) this.#stop(each, how);
        break;
      }
      case 'crash leader':
        for (const each of members) if (isLeading(each)) this.#stop(each);
        break;
      case 'cut':
        this.#block(member.name, random.pick(targets).name);
        this.#healLater();
        break;
      case 'partition':
        this.#partition();
        this.#healLater();
        break;
      case 'client cut':
        if (clients().length === 0) break;
        this.#block(random.pick(clients()).name, member.name);
        this.#healLater();
        break;
      case 'reset':
        world.tell('world', `resets connections of ${member.name}`);
        for (const each of [...members, ...clients()]) network.reset(member.name, each.name);
        break;
      case 'slow disk': {
        // Virtual machines often share the same physical disks.
        const slow = random.pick([[member], members]);
        const ms = random.pick([20, 100, 500]);
        for (const each of slow) each.diskMs = [0, ms];
        world.tell(slow.map(({ name }) => name).join(', '), `a write takes up to ${ms} ms`);
        this.#later(3000, () => {
          for (const each of slow) each.diskMs = [0, 2];
        });
        break;
      }
      case 'disk error':
        member.failDisk();
        this.#startLater(member);
        break;
      case 'full disk':
        world.tell(member.name, 'has a full disk');
        member.disk.alienBytes = member.disk.freeBytes;
        this.#later(3000, () => {
          member.disk.alienBytes = 0;
        });
        break;
      case 'wall clock':
        member.shiftWall(random.pick([-3_600_000, -1000, 1000, 3_600_000]));
        break;
      case 'pause':
        member.pause();
        this.#later(random.pick([100, 1000, 5000]), () => member.resume());
        break;
      case 'unknown host':
        world.tell('world', `nobody knows where ${member.name} is`);
        network.setResolvable(member.name, false);
        this.#later(2000, () => network.setResolvable(member.name, true));
        break;
      case 'cut leader':
        if (this.#cuts.size > 0) break;
        for (const each of members) if (isLeading(each)) this.#cutOff(each);
        // The others need time to elect another leader, and that leader to expire sessions.
        world.in(random.between(1000, 5000), () => this.#unblockAll());
        break;
      case 'slow listening':
        world.tell(member.name, 'listens late');
        network.setListenDelay(member.name, random.pick([100, 600, 2000]));
        this.#later(6000, () => network.setListenDelay(member.name, 0));
        break;
      case 'crash in a job':
        this.#crashesInJob = true;
        break;
      case 'wrong election':
        world.tell('world', `names ${member.name} as the next leader`);
        for (const each of members) {
          const named = each.peer?.member;
          // A new server takes a designation for a role, and would not ask for the history.
          if (random.chance(70) && named?.joining.hasOwnData) named.designated(member.sid);
        }
        break;
      case 'lost write':
        this.#losesWrite = true;
        break;
      case 'lost ACKs':
        this.#losesAcks = true;
        break;
    }
  }

  /** Sometimes a follower restarts at the same time, so that the leader sees a connection close. */
  #cutOff(leader: SimMember): void {
    const others = this.#parts.ensemble.members.filter((each) => each !== leader);
    const direction = this.#random.pick(['from', 'to', 'both']);
    if (this.#random.chance(30)) this.#stop(this.#random.pick(others), 'kill');
    for (const { name } of others) {
      if (direction !== 'to') this.#block(leader.name, name);
      if (direction !== 'from') this.#block(name, leader.name);
    }
  }

  #onProposal(sid: number, { type, header }: Txn): void {
    if (this.#losesWrite && !this.#isOver) this.#loseWrite(this.#parts.ensemble.member(sid));
    const isOwn = equalInt64(header.clientId, INT64_ZERO);
    const isJob = isOwn || type === OpCode.closeSession || type === OpCode.reconfig;
    if (!this.#crashesInJob || !isJob) return;
    this.#crashesInJob = false;
    const { world, ensemble, profile } = this.#parts;
    // Within two round trips, the transaction is lost, or logged by some servers, or committed.
    this.#later(4 * profile.ensemble.latencyMs[1] + 4, () => {
      if (this.#isOver) return;
      world.count('crashed in a job');
      this.#stop(ensemble.member(sid));
    });
  }

  #loseWrite(leader: SimMember): void {
    const { world, ensemble } = this.#parts;
    this.#losesWrite = false;
    world.count('lost a write');
    for (const { name } of ensemble.members) this.#block(leader.name, name);
    world.in(4 * leader.diskMs[1], () => {
      if (this.#isOver) return;
      this.#stop(leader, 'crash');
      for (const { name } of ensemble.members) ensemble.network.reset(leader.name, name);
      this.#unblockAll();
    });
  }

  #onCommitted({ zxid }: Proposal): void {
    if (!this.#losesAcks || this.#isOver || this.#cuts.size + this.#hung.size > 0) return;
    const { ensemble, isLeading } = this.#parts;
    const lastOf = ({ peer }: SimMember): Zxid => peer!.replica.database.lastProcessedZxid;
    const leader = ensemble.members.find(
      (it) => isLeading(it) && epochOf(lastOf(it)) === epochOf(zxid),
    );
    const follower = ensemble.members.find(
      (it) => it.peer?.mode === 'follower' && equalInt64(lastOf(it), zxid),
    );
    if (leader !== undefined && follower !== undefined) this.#loseAcks(leader, follower);
  }

  #loseAcks(leader: SimMember, follower: SimMember): void {
    const random = this.#random;
    const { world, ensemble, clients } = this.#parts;
    const { members, network } = ensemble;
    this.#losesAcks = false;
    world.count('lost the ACK of an early commit');
    const { lastProcessedZxid } = follower.peer!.replica.database;
    for (const member of members) {
      if (member.peer?.mode !== 'follower') continue;
      if (compareInt64(member.peer.replica.lastDurable, lastProcessedZxid) >= 0) {
        this.#block(member.name, leader.name);
        continue;
      }
      // It still answers PINGs, and so confirms the leader for a sync.
      world.tell(member.name, 'has a disk that hangs');
      member.isDiskHung = true;
      this.#hung.add(member);
    }
    const next = (lowMs: number, highMs: number, run: () => void): void =>
      world.in(random.between(lowMs, highMs), () => {
        if (!this.#isOver) run();
      });
    next(20, 150, () => {
      world.tell('world', `resets the clients and observers of ${follower.name}`);
      const observers = members.filter(({ peer }) => peer?.mode === 'observer');
      for (const { name } of [...observers, ...clients()]) network.reset(follower.name, name);
      next(0, 200, () => {
        network.reset(follower.name, leader.name);
        if (random.chance(40)) {
          follower.stop(random.pick(['kill', 'crash'] as const));
          follower.start();
        }
        network.unblock(follower.name, leader.name);
        next(400, 1000, () => {
          this.#unblockAll();
          this.#resumeDisks();
        });
      });
    });
  }

  #resumeDisks(): void {
    for (const member of this.#hung) member.isDiskHung = false;
    this.#hung.clear();
  }

  #stop(member: SimMember, how = this.#random.pick(['kill', 'crash'] as const)): void {
    member.stop(how);
    this.#startLater(member);
  }

  /** Restarts a server after some time, as an operator would. */
  #startLater(member: SimMember): void {
    this.#later(2000, () => member.start());
  }

  #partition(): void {
    const { members } = this.#parts.ensemble;
    const here = new Set(members.filter(() => this.#random.chance(40)));
    for (const a of members) {
      for (const b of members) if (here.has(a) !== here.has(b)) this.#block(a.name, b.name);
    }
  }

  #block(from: string, to: string): void {
    if (from === to) return;
    this.#parts.world.tell('world', `lets nothing through from ${from} to ${to}`);
    this.#parts.ensemble.network.block(from, to);
    this.#cuts.add(`${from} ${to}`);
  }

  #healLater(): void {
    this.#later(4000, () => this.#unblockAll());
  }

  #unblockAll(): void {
    if (this.#cuts.size > 0) this.#parts.world.tell('world', 'lets everything through');
    for (const cut of this.#cuts) {
      const [from = '', to = ''] = cut.split(' ');
      this.#parts.ensemble.network.unblock(from, to);
    }
    this.#cuts.clear();
  }

  #later(ms: number, run: () => void): void {
    this.#parts.world.in(this.#random.between(1, ms), run);
  }
}
