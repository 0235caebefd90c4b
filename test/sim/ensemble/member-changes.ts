import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { Random } from '../../support/random.ts';
import type { Ensemble } from './ensemble.ts';
import type { EnsembleCheckers } from './ensemble-checkers.ts';
import type { SimClient } from './sim-client.ts';
import { MEMBERS_FILE } from './sim-config.ts';
import { hostName, type SimMember } from './sim-member.ts';
import type { World } from './world.ts';

export type MemberChangesParts = {
  readonly world: World;
  readonly ensemble: Ensemble;
  readonly checkers: EnsembleCheckers;
  readonly clients: () => readonly SimClient[];
};

/** Maximum time between two changes, in ms. */
const PAUSE_MS = 1500;
/** Time in which most changes are committed, in ms. */
const MAX_CHANGE_MS = 50;
/** Time without faults after which an operator looks for servers that do not serve. */
const PATIENCE_MS = 12_000;

type Place = { readonly role: 'participant' | 'observer'; readonly port: number };

/**
 * Changes the members of an ensemble at random moments, as an operator does with `reconfig`:
 * servers are removed and added, get another role, and move to other ports. A removed server
 * continues to run. If it restarts, it gets the zoo.cfg of a server that joins.
 */
export class MemberChanges {
  readonly #parts: MemberChangesParts;
  readonly #random: Random;
  #isOver = false;

  constructor(parts: MemberChangesParts) {
    this.#parts = parts;
    this.#random = parts.world.random.fork();
  }

  start(): void {
    for (const member of this.#parts.ensemble.members) {
      member.onUnconfigured = () => this.#configure(member);
    }
    this.#next();
  }

  /** Makes no further changes. Later, configures the servers that cannot find the others. */
  end(): void {
    this.#isOver = true;
    const { ensemble, checkers, world } = this.#parts;
    world.in(PATIENCE_MS, () => {
      for (const member of ensemble.members) {
        if (checkers.probeOf(member)?.service != null || !this.#isLost(member)) continue;
        member.stop('kill');
        this.#configure(member);
      }
    });
  }

  /**
   * Whether a server knows the present address of no voter, because they have moved meanwhile, or
   * only that of voters that cannot find the others either (docs/guarantees.md#failure-model).
   */
  #isLost(member: SimMember): boolean {
    if (member.peer?.member == null) return false;
    const { ensemble, checkers } = this.#parts;
    const serves = (it: SimMember): boolean => checkers.probeOf(it)?.service != null;
    const reached = new Set(this.#votersKnownTo(member));
    for (const voter of reached) for (const next of this.#votersKnownTo(voter)) reached.add(next);
    return reached.size === 0 || (![...reached].some(serves) && ensemble.members.some(serves));
  }

  /** Returns the voters whose present address a server knows. */
  #votersKnownTo({ peer }: SimMember): readonly SimMember[] {
    const known = peer?.member?.membership.committed.servers;
    const members = this.#members;
    return this.#parts.ensemble.members.filter(({ sid }) => {
      const place = members.get(sid);
      const port = known?.get(toServerId(sid))?.addresses[0]?.port;
      return place?.role === 'participant' && place.port === port;
    });
  }

  #next(): void {
    this.#parts.world.in(this.#random.between(100, PAUSE_MS), () => {
      if (this.#isOver) return;
      this.#change();
      this.#next();
    });
  }

  /** Members according to the last committed change, by sid. */
  get #members(): Map<number, Place> {
    const { ensemble, checkers } = this.#parts;
    const config = QuorumConfig.parse(checkers.tree.members ?? ensemble.initialMembers);
    return new Map(
      [...config.servers].map(([sid, { role, addresses }]) => [
        sid,
        { role, port: addresses[0]!.port },
      ]),
    );
  }

  #change(): void {
    const random = this.#random;
    const { ensemble, clients, world } = this.#parts;
    const connected = clients().filter(({ isConnected }) => isConnected);
    if (connected.length === 0) return;
    const members = this.#members;
    const joining: string[] = [];
    const leaving: number[] = [];
    // With several changes at once, quorums of the old and the new members need not overlap.
    const isLarge = random.chance(40);
    for (const { sid } of ensemble.members) {
      if (!random.chance(isLarge ? 60 : 30)) continue;
      const place = members.get(sid);
      const role = random.pick(['participant', 'participant', 'observer'] as const);
      const port = random.chance(30) ? random.pick([2888, 2988]) : (place?.port ?? 2888);
      if (place !== undefined && random.chance(30)) leaving.push(sid);
      else joining.push(lineOf(sid, { role, port }));
    }
    const change = {
      kind: 'reconfig',
      joining: joining.join() || null,
      leaving: leaving.join() || null,
    } as const;
    random.pick(connected).send(change, ({ err }) => {
      world.count(err === ErrorCode.OK ? 'members changed' : 'change of members rejected');
    });
    if (random.chance(40)) world.in(random.between(1, MAX_CHANGE_MS), () => this.#interrupt());
  }

  /**
   * Cuts the power of some servers, or of all, while they may know a change that is not committed,
   * and later starts them in another order.
   */
  #interrupt(): void {
    const random = this.#random;
    const { ensemble, world } = this.#parts;
    if (this.#isOver) return;
    world.count('change interrupted');
    const percentage = random.pick([40, 100]);
    for (const member of ensemble.members) {
      if (member.peer?.mode !== 'leader' && !random.chance(percentage)) continue;
      member.stop('crash');
      if (random.chance(50)) this.#restoreFirstFile(member);
      world.in(random.between(1, 2000), () => member.start());
    }
  }

  /** Writes the first zoo.cfg again, as a deployment tool does. */
  #restoreFirstFile(member: SimMember): void {
    const { ensemble, world } = this.#parts;
    // Without a change, other lines in zoo.cfg are taken for the will of an operator.
    const stored = String(member.disk.contentOf(MEMBERS_FILE));
    if (!/"committed": \[[^\]]*version=\w+(?<!00000000)"/.test(stored)) return;
    member.configure(ensemble.configOf([ensemble.initialMembers]));
    world.count('first zoo.cfg written again');
  }

  /** Writes the zoo.cfg of a server that cannot start, because it was removed. */
  #configure(member: SimMember): void {
    const { ensemble, world } = this.#parts;
    const members = this.#members;
    members.set(member.sid, { port: 2888, ...members.get(member.sid), role: 'observer' });
    member.configure(ensemble.configOf([...members].map(([sid, place]) => lineOf(sid, place))));
    member.forgetMembers();
    world.tell(member.name, 'is configured to join again');
    world.count('removed server restarted');
    world.in(100, () => member.start());
  }
}

function lineOf(sid: number, { role, port }: Place): string {
  return `server.${sid}=${hostName(sid)}:${port}:${port + 1000}:${role};2181`;
}
