import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../../support/random.ts';
import type { SmallDisk } from '../small-disk.ts';
import type { Ensemble } from './ensemble.ts';
import type { CutKind, MachineNetwork } from './machine-network.ts';
import type { Member } from './member.ts';

/** A temporary fault. */
export type Fault = {
  /** Name for the output of a failed test. */
  readonly name: string;
  begin(): Promise<void>;
  end(): Promise<void>;
};

export type FaultPlace = {
  readonly ensemble: Ensemble;
  readonly network: MachineNetwork;
  /** The machine of the clients. */
  readonly clients: string;
  /** The file system that only server 1 uses. */
  readonly smallDisk: SmallDisk;
};

/** Returns a random fault. It affects the leader as often as all other members together. */
export function drawFault(random: Random, place: FaultPlace): Fault {
  const { ensemble } = place;
  const victim = random.chance(50) ? ensemble.currentLeader : undefined;
  const member = victim ?? random.pick(ensemble.all);
  const other = random.pick(ensemble.all.filter((it) => it !== member));
  const kind: CutKind = random.chance(70) ? 'blackhole' : 'unreachable';
  return random.weighted([
    [25, () => killed([member])],
    [10, () => killed(ensemble.all)],
    [20, () => paused(member)],
    [15, () => partitioned(place, member, kind)],
    [10, () => cutOneWay(place, { from: member, to: ensemble.all, kind })],
    [10, () => cutOneWay(place, { from: other, to: [member], kind })],
    [10, () => unplugged(place, member)],
    [5, () => withoutClients(place, member, kind)],
    [10, () => fullDisk(place)],
  ])();
}

/** Starts a fault, waits, and ends it. */
export async function suffer(fault: Fault, durationMs: number): Promise<void> {
  await fault.begin();
  await delay(durationMs);
  await fault.end();
}

function named(members: readonly Member[]): string {
  return members.map(({ sid, mode }) => `${sid} (${mode ?? 'no leader'})`).join(', ');
}

/** Kills members, and starts them again. */
export function killed(members: readonly Member[]): Fault {
  return {
    name: `kill -9 of ${named(members)}`,
    begin: async () => {
      await Promise.all(members.map((member) => member.kill()));
    },
    end: async () => {
      await Promise.all(members.map((member) => member.start()));
    },
  };
}

/** Pauses the process of a member. */
export function paused(member: Member): Fault {
  return {
    name: `SIGSTOP of ${named([member])}`,
    begin: () => member.pause(),
    end: () => member.resume(),
  };
}

/** Loses packets between pairs of machines, each in one direction. */
function cut(
  { network }: Pick<FaultPlace, 'network'>,
  facts: {
    readonly name: string;
    readonly kind: CutKind;
    readonly ways: readonly (readonly [from: string, to: string])[];
  },
): Fault {
  const { name, kind, ways } = facts;
  return {
    name: `${name} (${kind})`,
    begin: async () => {
      for (const [from, to] of ways) network.cut(from, to, kind);
    },
    end: async () => {
      for (const [from, to] of ways) network.heal(from, to);
    },
  };
}

/** Separates a member from the others. Clients reach all members. */
export function partitioned(
  place: Pick<FaultPlace, 'ensemble' | 'network'>,
  member: Member,
  kind: CutKind,
): Fault {
  const { machine } = member;
  const others = place.ensemble.all.filter((it) => it !== member).map((it) => it.machine);
  const ways = others.flatMap((other) => [[machine, other] as const, [other, machine] as const]);
  return cut(place, { name: `partition of ${named([member])}`, kind, ways });
}

/** Separates each member from all others. Clients reach all members. */
export function allLinksCut(place: Pick<FaultPlace, 'ensemble' | 'network'>, kind: CutKind): Fault {
  const machines = place.ensemble.all.map((it) => it.machine);
  const ways = machines.flatMap((from) =>
    machines.filter((to) => to !== from).map((to) => [from, to] as const),
  );
  return cut(place, { name: 'no links between the members', kind, ways });
}

function cutOneWay(
  place: FaultPlace,
  facts: { readonly from: Member; readonly to: readonly Member[]; readonly kind: CutKind },
): Fault {
  const { from, kind } = facts;
  const to = facts.to.filter((it) => it !== from);
  const { machine } = from;
  const ways = to.map((it) => [machine, it.machine] as const);
  return cut(place, { name: `nothing from ${named([from])} to ${named(to)}`, kind, ways });
}

function withoutClients(place: FaultPlace, member: Member, kind: CutKind): Fault {
  const { machine } = member;
  const ways = [
    [machine, place.clients],
    [place.clients, machine],
  ] as const;
  return cut(place, { name: `no clients at ${named([member])}`, kind, ways });
}

/**
 * Fills the disk completely: the server acknowledges nothing until there is free space, and the
 * others continue without it.
 */
function fullDisk({ smallDisk }: FaultPlace): Fault {
  return {
    name: 'full disk of 1',
    begin: () => smallDisk.leave(0),
    end: () => smallDisk.clear(),
  };
}

function unplugged({ network }: FaultPlace, member: Member): Fault {
  const { machine } = member;
  return {
    name: `cable out of ${named([member])}`,
    begin: async () => network.setCable(machine, 'down'),
    end: async () => network.setCable(machine, 'up'),
  };
}
