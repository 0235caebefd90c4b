/** `eligibilityOf` for every combination of members in small ensembles. */
import { equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../../../election/membership/server-id.ts';
import { compareHistories } from '../../../../../../election/vote/vote.ts';
import type {
  KnownMembers,
  PeerReport,
} from '../../../../../../server/replica/role/joining/peer-report.ts';
import {
  eligibilityOf,
  type VoteEligibility,
} from '../../../../../../server/replica/role/joining/vote-eligibility.ts';
import { data, empty, membersOf, probeRound, upTo } from './reports.ts';

const STATES = [
  'intact',
  'lagging',
  'incomplete',
  'unreadable',
  'empty',
  'foreign',
  'unreachable',
] as const;
type State = (typeof STATES)[number];
type World = {
  readonly states: readonly State[];
  readonly hasDeclaredSize: boolean;
  /** Whether the members that have kept their data follow the first intact one. */
  readonly hasLeader: boolean;
};

/** The last committed write. Intact members have it, and damaged ones have lost it. */
const LAST = data(10);
const isKept = (state: State): boolean => state === 'intact' || state === 'lagging';
const isDamaged = (state: State): boolean => state === 'incomplete' || state === 'unreadable';
const isQuorum = (count: number, { states }: World): boolean => count > states.length / 2;

const KNOWN_MEMBERS = new Map<string, KnownMembers>();

/** Parsing the members again in each world would take most of the time of these tests. */
function membersKnownTo(id: number, size: number): KnownMembers {
  const key = `${id} of ${size}`;
  if (!KNOWN_MEMBERS.has(key)) KNOWN_MEMBERS.set(key, membersOf(size));
  return KNOWN_MEMBERS.get(key)!;
}

function reportOf(id: number, { states, hasDeclaredSize, hasLeader }: World): PeerReport {
  const state = states[id - 1]!;
  const leader = hasLeader && isKept(state) ? toServerId(states.indexOf('intact') + 1) : null;
  const members = hasDeclaredSize && state === 'empty' ? null : membersKnownTo(id, states.length);
  const common = {
    hasDeclaredSize,
    members,
    leader,
    wanted: hasDeclaredSize ? upTo(states.length) : [],
  };
  const lost = { needsQuorum: false, committed: LAST.position!.zxid, text: 'a file' };
  const own: Record<State, Partial<PeerReport>> = {
    intact: LAST,
    lagging: data(5),
    incomplete: { ...data(7), damage: lost },
    unreadable: { ...data(0), damage: { ...lost, needsQuorum: true, committed: null } },
    empty: {},
    foreign: data(20, '0000000b'),
    unreachable: {},
  };
  return empty(id, { ...common, ...own[state] });
}

function decide(id: number, world: World): VoteEligibility {
  const { states, hasDeclaredSize } = world;
  const ids = upTo(states.length).filter((it) => it !== id && states[it - 1] !== 'unreachable');
  const others = ids.map((it) => reportOf(it, world));
  const round = probeRound(hasDeclaredSize ? states.length : 0, reportOf(id, world), ...others);
  if (hasDeclaredSize) return eligibilityOf(round);
  const asked = states[id - 1] === 'empty' ? others : [];
  const reports = asked.map(({ id: other, lineage }) => {
    const kind = lineage!.hasZnodes ? 'znodes' : 'empty member';
    return [other, { kind, lineage }] as const;
  });
  const bootstrap = { voters: new Map(reports), hasVoted: false, elapsedMs: 1e6, loadLimitMs: 1 };
  return eligibilityOf({ ...round, bootstrap });
}

function* worlds(size: number, hasDeclaredSize: boolean): Generator<World> {
  for (let code = 0; code < STATES.length ** size; code++) {
    const states = upTo(size).map(
      (id) => STATES[Math.floor(code / STATES.length ** (id - 1)) % STATES.length]!,
    );
    const world = { states, hasDeclaredSize, hasLeader: false };
    yield world;
    const canLead = states.includes('intact') && isQuorum(states.filter(isKept).length, world);
    if (canLead) yield { ...world, hasLeader: true };
  }
}

function checkSafety(id: number, world: World, it: VoteEligibility): void {
  const { states, hasDeclaredSize, hasLeader } = world;
  const state = states[id - 1]!;
  if (isDamaged(state) || (hasDeclaredSize && state === 'empty'))
    ok(it.kind !== 'vote', 'it has a vote');
  if (it.kind === 'bootstrap') ok(states.every((one) => one === 'empty') && id === 1);
  if (it.kind === 'vote' && state === 'empty' && it.isCandidate) {
    ok(states.every((one) => one === 'empty' || one === 'unreachable'));
  }
  if (it.kind !== 'catch up') return;
  if (hasLeader) {
    equal(`${it.leaders}`, `${states.indexOf('intact') + 1}`);
    ok(it.floor === null && !it.isCandidate, 'it votes beside a leader');
    return;
  }
  ok(!states.includes('unreachable'), 'a silent voter may have the last write');
  ok(!states.includes('unreadable'), 'unreadable files may have the last write');
  for (const other of upTo(states.length)) {
    ok(compareHistories(it.floor!, reportOf(other, world).position!) >= 0, 'a history is longer');
  }
  if (states.includes('incomplete')) ok(states.includes('intact'), 'a committed write is lost');
}

function checkProgress(id: number, world: World, it: VoteEligibility): void {
  const { states, hasLeader } = world;
  const state = states[id - 1]!;
  if (state === 'foreign') return;
  if (hasLeader) ok(it.kind === 'vote' || it.kind === 'catch up', 'it stays out beside a leader');
  const isOutnumbered = isQuorum(states.filter((one) => one === 'foreign').length, world);
  if (isKept(state) && !isOutnumbered) equal(it.kind, 'vote');
  // If the others need help, and all that is left can be compared, the longest history leads.
  const isComparable = states.every((one) => isKept(one) || one === 'incomplete');
  const isLost = !states.includes('intact');
  const isNeeded = !isQuorum(states.filter(isKept).length, world);
  if (state === 'incomplete' && isComparable && isNeeded && !isLost) equal(it.kind, 'catch up');
}

function checkReason(id: number, { states, hasLeader }: World, { reason }: VoteEligibility): void {
  const own = states[id - 1]!;
  const named = reason.servers.map((it) => states[it - 1]!);
  if (reason.kind === 'no-reply') ok(named.every((it) => it === 'unreachable'));
  if (reason.kind === 'foreign-data') ok(states.includes('foreign'));
  if (reason.kind === 'repairing') ok(isDamaged(own));
  if (reason.kind === 'damaged') ok(!hasLeader && states.some(isDamaged));
  if (reason.kind === 'no-intact-copy') {
    ok(!hasLeader && named.every((it) => isDamaged(it) || it === 'empty'));
  }
  if (hasLeader && !isKept(own))
    ok(!reason.text.includes('there is no leader') || own === 'foreign');
  equal(reason.text.includes('a file'), isDamaged(own));
}

for (const hasDeclaredSize of [false, true]) {
  for (const size of [1, 2, 3, 4, 5]) {
    test(`every ensemble of ${size} ${hasDeclaredSize ? 'declared' : 'static'} members`, () => {
      // The order of five members adds nothing to that of four, and much time.
      const isSorted = ({ states }: World): boolean =>
        states.every((it, at) => at === 0 || STATES.indexOf(states[at - 1]!) <= STATES.indexOf(it));
      for (const world of worlds(size, hasDeclaredSize)) {
        if (size === 5 && !isSorted(world)) continue;
        for (const id of upTo(size)) {
          if (world.states[id - 1] === 'unreachable') continue;
          const it = decide(id, world);
          try {
            for (const check of [checkSafety, checkProgress, checkReason]) check(id, world, it);
          } catch (cause) {
            const decision = `${it.kind}: ${it.reason.text}`;
            throw new Error(`server ${id} of ${JSON.stringify(world)}: ${decision}`, { cause });
          }
        }
      }
    });
  }
}
