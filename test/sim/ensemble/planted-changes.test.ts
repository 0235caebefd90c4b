import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../protocol/create-mode.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { Violation } from '../checkers/violation.ts';
import { Scenario } from './scenario.ts';
import type { SimMember } from './sim-member.ts';

/**
 * Changes of the members from 1, 2 and 3 to 3, 4 and 5, in the situations in which they can do most
 * harm. Each scenario passes, and fails with a planted bug. `planted-bugs.test.ts` has further
 * bugs, which changes at random moments find.
 */

const OLD = [1, 2] as const;
const NEW = [4, 5] as const;
const LEADER = 3;

type Sabotage = (peer: QuorumPeer) => void;
type Play = (sabotage: Sabotage) => Promise<void>;

type PlantedBug = {
  readonly scenario: Play;
  readonly sabotage: Sabotage;
  /** Property that the bug violates. */
  readonly property: string;
};

const PLANTED: Readonly<Record<string, PlantedBug>> = {
  'commit by the new quorum only': {
    scenario: (sabotage) => interrupt({ without: OLD, returning: OLD }, sabotage),
    sabotage: ({ member }) => {
      const { membership } = member!;
      const { verifier } = membership.committed;
      const containsQuorum = verifier.containsQuorum.bind(verifier);
      // Before that, the first leader only gives the members a version.
      const isChanging = (): boolean => membership.isChanging && membership.proposed.version.lo > 0;
      verifier.containsQuorum = (acks) => isChanging() || containsQuorum(acks);
    },
    property: 'OneLeaderPerEpoch',
  },
  'commit by the old quorum only': {
    scenario: (sabotage) => interrupt({ without: NEW, returning: NEW }, sabotage),
    sabotage: (peer) => {
      onPropose(peer, ({ verifier }) => {
        const { membership } = peer.member!;
        const containsQuorum = verifier.containsQuorum.bind(verifier);
        verifier.containsQuorum = (acks) => membership.isChanging || containsQuorum(acks);
      });
    },
    property: 'PrimaryOrder',
  },
  'activation before the commit': {
    scenario: writeOnBothSides,
    sabotage: ({ member }) => {
      const { membership } = member!;
      const propose = membership.propose.bind(membership);
      membership.propose = (config) => {
        propose(config);
        if (member!.peerState !== 'LEADING') membership.commit(config);
      };
    },
    property: 'OneLeaderPerEpoch',
  },
  'a removed leader that goes on': {
    scenario: removeLeader,
    sabotage: (peer) => {
      onPropose(peer, (change) => {
        Object.assign(change, { keepsLeader: true });
      });
    },
    property: 'another server leads',
  },
};

for (const [bug, { scenario, sabotage, property }] of Object.entries(PLANTED)) {
  test(`a change of the members passes a scenario that finds: ${bug}`, async () => {
    equal(await violationOf(() => scenario(() => {})), null);
    equal(await violationOf(() => scenario(sabotage)), property);
  });
}

/** Returns the violated property; null if there is none. */
async function violationOf(run: () => Promise<void>): Promise<string | null> {
  try {
    await run();
    return null;
  } catch (error) {
    if (error instanceof Violation) return error.property;
    throw error;
  }
}

/** Calls `meddle` with each change that a server proposes. */
function onPropose(
  { member }: QuorumPeer,
  meddle: (change: { verifier: object & Verifier }) => void,
): void {
  const serve = member!.serve.bind(member);
  member!.serve = (service, epoch) => {
    const { role } = member!;
    if (role !== null && 'leader' in role) {
      const propose = role.leader.propose.bind(role.leader);
      role.leader.propose = (proposal, recordChange) =>
        propose(proposal, () => {
          const change = recordChange?.(proposal) ?? null;
          if (change !== null) meddle(change);
          return change;
        });
    }
    serve(service, epoch);
  };
}

type Verifier = { containsQuorum(acks: ReadonlySet<number>): boolean };

// -- scenarios ------------------------------------------------------------------------------------

/** Starts an ensemble of 1, 2 and 3, led by 3, which 4 and 5 follow without a vote. */
async function start(sabotage: Sabotage): Promise<Scenario> {
  const scenario = new Scenario({
    voterCount: 5,
    hasFiles: true,
    settings: { reconfigEnabled: true, standaloneEnabled: false, skipACL: 'yes' },
    serversOf: (sid) => (sid > LEADER ? [...OLD, LEADER, ...NEW] : [...OLD, LEADER]).map(lineOf),
  });
  const { members } = scenario.ensemble;
  const begin = async (sids: readonly number[]): Promise<void> => {
    for (const member of members) {
      if (!sids.includes(member.sid)) continue;
      member.start();
      await scenario.until('it has recovered', () => member.peer !== null);
      sabotage(member.peer!);
    }
    const all = membersOf(scenario, sids);
    await scenario.until('they serve', () => all.every(scenario.serves));
  };
  await begin([...OLD, LEADER]);
  await begin(NEW);
  equal(scenario.leader.sid, LEADER);
  return scenario;
}

function lineOf(sid: number): string {
  return `server.${sid}=zk${sid}:2888:3888:participant;2181`;
}

function membersOf(scenario: Scenario, sids: readonly number[]): readonly SimMember[] {
  return sids.map((sid) => scenario.ensemble.member(sid));
}

/**
 * Proposes the change, which does not reach the members `without` it, and then cuts their power and
 * that of the leader.
 */
async function change(scenario: Scenario, without: readonly number[]): Promise<void> {
  const client = await scenario.client(membersOf(scenario, [LEADER]));
  const { network } = scenario.ensemble;
  const leader = scenario.ensemble.member(LEADER);
  for (const { name } of membersOf(scenario, without)) network.block(leader.name, name);
  client.send({ kind: 'reconfig', joining: NEW.map(lineOf).join(), leaving: OLD.join() });
  await scenario.world.run(100);
  leader.stop('crash');
  for (const member of membersOf(scenario, without)) {
    member.stop('crash');
    network.unblock(leader.name, member.name);
  }
  client.die();
}

async function startAll(scenario: Scenario): Promise<void> {
  const { ensemble } = scenario;
  ensemble.start();
  await scenario.until('all serve', () => ensemble.members.every(scenario.serves));
}

/** Interrupts the change. Of the servers that lost their power, some return before the others. */
async function interrupt(
  { without, returning }: { readonly [which in 'without' | 'returning']: readonly number[] },
  sabotage: Sabotage,
): Promise<void> {
  const scenario = await start(sabotage);
  await change(scenario, without);
  for (const member of membersOf(scenario, returning)) member.start();
  await scenario.world.run(5000);
  await startAll(scenario);
}

/** Interrupts the change. The old and the new members then cannot reach each other. */
async function writeOnBothSides(sabotage: Sabotage): Promise<void> {
  const scenario = await start(sabotage);
  const { network } = scenario.ensemble;
  await change(scenario, OLD);
  const cut = (how: 'block' | 'unblock'): void => {
    for (const a of membersOf(scenario, OLD)) {
      for (const b of membersOf(scenario, NEW)) {
        network[how](a.name, b.name);
        network[how](b.name, a.name);
      }
    }
  };
  cut('block');
  for (const member of membersOf(scenario, OLD)) member.start();
  await scenario.world.run(5000);
  for (const leader of scenario.ensemble.members.filter(scenario.leads)) {
    const client = await scenario.client([leader]);
    const node = { path: `/by-${leader.sid}`, data: '', mode: CreateMode.PERSISTENT };
    await scenario.ask(client, { kind: 'create', ...node });
    client.die();
  }
  cut('unblock');
  await startAll(scenario);
}

async function removeLeader(sabotage: Sabotage): Promise<void> {
  const scenario = await start(sabotage);
  const client = await scenario.client(membersOf(scenario, OLD));
  await scenario.ask(client, { kind: 'reconfig', joining: null, leaving: `${LEADER}` });
  await scenario.until('another server leads', () => membersOf(scenario, OLD).some(scenario.leads));
}
