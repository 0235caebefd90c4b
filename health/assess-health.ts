import { compareSettings } from '../config/shared-settings.ts';
import { type ServerId, toServerId } from '../election/membership/server-id.ts';
import type { ServerLine } from '../election/membership/server-line.ts';
import { addressText } from './address.ts';
import type {
  KnownServer,
  LearnedEnsemble,
  OtherAddress,
  ServerDifference,
} from './learned-ensemble.ts';
import { isRunning } from './member-answer.ts';
import { logsDespiteStall, type ProbeResult, roleOf, stallOf } from './probe-result.ts';
import type { ProbeSet } from './probe-set.ts';

const UNPROVEN = 'does not tell its id and its members; add conf to its 4lw.commands.whitelist';
const NAME_IT = 'name its address, or add ;<clientPort> to its server line';

/** Decides the state of each server from the answers. */
export function assessHealth(probes: ProbeSet): LearnedEnsemble {
  const { config, leader } = probes;
  const listed = probes.lines.map((line) => serverOfLine(line, probes));
  const unlisted = probes.hints.named.flatMap((address) => {
    const seen = probes.at(address);
    if (seen === undefined || seen.id === null || probes.answersOf(seen.id)[0] !== seen) return [];
    return listed.some(({ id }) => id === seen.id)
      ? []
      : [provenServer(seen.id, null, seen, probes)];
  });
  const servers = [...listed, ...new Map(unlisted.map((it) => [it.id, it])).values()];
  return {
    config,
    members: servers.filter(({ id }) => config?.servers.has(id) === true),
    guests: servers.filter(({ id }) => config?.servers.has(id) !== true),
    others: otherAddresses(servers, probes),
    answers: probes.own,
    leader,
    witnesses: witnessesOf(servers, probes),
    differences: differencesOf(servers, probes),
  };
}

function serverOfLine(line: ServerLine, probes: ProbeSet): KnownServer {
  const id = toServerId(line.id);
  const [own] = probes.answersOf(id);
  if (own !== undefined) return provenServer(id, line, own, probes);
  const { stated, guessed } = probes.placesOf(line);
  const answers = stated.flatMap((address) => probes.at(address) ?? []);
  const instead = answers.find(({ answer }) => isRunning(answer)) ?? answers[0] ?? null;
  const role = attestedRole(line, probes);
  const base = {
    id,
    line,
    role: null,
    isAttested: role !== null,
    address: instead?.address ?? null,
    probeResult: null,
    instead,
  };
  const failure = instead?.answer.kind === 'unavailable' ? instead.answer : null;
  // A leader notices only after some time that a learner has ended or hangs.
  if (failure !== null && (role === null || failure.isUnknownHost !== true)) {
    const problem = instead === null ? failure.why : whoIsAt(instead, probes);
    return { ...base, state: 'missing', problem };
  }
  if (instead?.id === null && roleOf(instead) !== 'standalone' && stallOf(instead) !== null) {
    const mayStillLog = logsDespiteStall(instead);
    return { ...base, state: 'missing', isStalled: true, mayStillLog, problem: stallOf(instead) };
  }
  if (probes.learnerOf(id)?.isStalled === true) {
    const problem = 'is stalled: it waits for its disk, as the leader says';
    return { ...base, state: 'missing', isStalled: true, mayStillLog: true, problem };
  }
  if (role !== null) {
    const why =
      instead === null ? `its client port is unknown; ${NAME_IT}` : whoIsAt(instead, probes);
    return { ...base, state: 'serves', role, problem: `serves, as the others say, but ${why}` };
  }
  const isAbsent = isKnownAbsent(line, probes);
  if (instead !== null) {
    const isOther = instead.config !== null || roleOf(instead) === 'standalone';
    return {
      ...base,
      state: isOther || isAbsent ? 'missing' : 'unknown',
      problem: whoIsAt(instead, probes),
    };
  }
  const tried =
    probes.isAloneOnHost(line) && guessed[0] !== undefined ? probes.at(guessed[0]) : undefined;
  const address = tried?.answer.kind === 'unavailable' ? tried.address : null;
  const found =
    tried === undefined ? '' : ` (tried ${addressText(tried.address)}: ${whoIsAt(tried, probes)})`;
  const problem = isAbsent
    ? `does not follow the leader, and its client port is unknown${found}`
    : `unknown, because its client port is unknown${found}; ${NAME_IT}`;
  return { ...base, address, state: isAbsent ? 'missing' : 'unknown', problem };
}

function provenServer(
  id: ServerId,
  line: ServerLine | null,
  seen: ProbeResult,
  probes: ProbeSet,
): KnownServer {
  const isAttested = probes.learnerOf(id) !== undefined;
  const base = { id, line, isAttested, address: seen.address, probeResult: seen, instead: null };
  const role = roleOf(seen);
  const stall = stallOf(seen);
  if (stall !== null) {
    const mayStillLog = logsDespiteStall(seen) && probes.isInQuorum(seen);
    return { ...base, state: 'missing', isStalled: true, mayStillLog, role: null, problem: stall };
  }
  if (probes.isInQuorum(seen)) return { ...base, state: 'serves', role, problem: null };
  return { ...base, state: 'missing', role: null, problem: whyNotInQuorum(seen, probes) };
}

function whyNotInQuorum(seen: ProbeResult, { leaderId }: ProbeSet): string {
  if (seen.answer.kind === 'unavailable') return seen.answer.why;
  const role = roleOf(seen);
  if (role === 'read-only') return 'has no leader, and serves only reads';
  if (role === null) return 'does not tell its mode; add srvr to its 4lw.commands.whitelist';
  return `says that it is ${role}, but does not follow the leader, server ${leaderId}`;
}

/** Returns the role that other servers prove for one that has not answered; null if they do not. */
function attestedRole(line: ServerLine, probes: ProbeSet): string | null {
  const id = toServerId(line.id);
  if (id === probes.leaderId) return 'leader';
  const learner = probes.learnerOf(id);
  if (learner !== undefined) {
    if (learner.isWitness) return 'witness';
    return learner.isObserver ? 'observer' : 'follower';
  }
  const { config, leader } = probes;
  if (config?.voters.has(id) !== true) return null;
  return leader?.votingFollowerCount === config.voters.size - 1 ? 'follower' : null;
}

/** Returns whether the leader proves that a server without an answer does not follow it. */
function isKnownAbsent(line: ServerLine, probes: ProbeSet): boolean {
  if (probes.isListedIfFollowing(line)) return true;
  const { config, leader } = probes;
  if (config?.voters.has(toServerId(line.id)) !== true) return false;
  const found = [...config.voters].filter((id) =>
    probes.answersOf(id).some((it) => probes.isInQuorum(it)),
  );
  return leader?.votingFollowerCount === found.length - 1;
}

/** Describes an answer that is not the one of the expected server. */
function whoIsAt(seen: ProbeResult, { own }: ProbeSet): string {
  const { answer } = seen;
  const stall = stallOf(seen);
  if (stall !== null && seen.id === null) return stall;
  if (answer.kind === 'unavailable' && (seen.id === null || own.length === 0)) return answer.why;
  if (roleOf(seen) === 'standalone') return 'the server at this address is standalone';
  if (roleOf(seen) === 'read-only' && seen.config === null)
    return 'has no leader, and serves only reads';
  if (seen.config === null || seen.id === null) return `the server at this address ${UNPROVEN}`;
  const whose = own.includes(seen) ? '' : ' of another ensemble';
  const state = answer.kind === 'unavailable' ? `; it ${answer.why}` : '';
  return `the server at this address is server ${seen.id}${whose}${state}`;
}

function otherAddresses(
  servers: readonly KnownServer[],
  probes: ProbeSet,
): readonly OtherAddress[] {
  const used = new Set(servers.flatMap(({ probeResult, instead }) => [probeResult, instead]));
  const named = new Set(probes.hints.named.flatMap((address) => probes.at(address) ?? []));
  return [...named]
    .filter((seen) => !used.has(seen))
    .map((probeResult) => {
      const kind = kindOf(probeResult, probes);
      const first = servers.find(({ id }) => id === probeResult.id)?.address;
      const problem =
        kind === 'duplicate' && first
          ? `is server ${probeResult.id}, like ${addressText(first)}`
          : whoIsAt(probeResult, probes);
      return { probeResult, kind, problem };
    });
}

function kindOf(seen: ProbeResult, probes: ProbeSet): OtherAddress['kind'] {
  if (seen.answer.kind === 'unavailable' || roleOf(seen) === 'read-only') return 'unavailable';
  if (roleOf(seen) === 'standalone') return 'foreign';
  if (seen.config === null || seen.id === null) return 'unproven';
  return probes.own.includes(seen) && probes.isInQuorum(seen) ? 'duplicate' : 'foreign';
}

/** The role of a server that serves decides; for the others, any configuration that is known. */
function witnessesOf(
  servers: readonly KnownServer[],
  { hints, own }: ProbeSet,
): ReadonlySet<ServerId> {
  const configured = new Set([
    ...(hints.witnesses ?? []),
    ...own.flatMap(({ report }) => report?.witnesses ?? []),
  ]);
  const witnesses = servers.filter(({ id, role }) =>
    role === null ? configured.has(id) : role === 'witness',
  );
  return new Set(witnesses.map(({ id }) => id));
}

/** Where the leader has compared nothing, the answers of the servers are compared. */
function differencesOf(
  servers: readonly KnownServer[],
  probes: ProbeSet,
): readonly ServerDifference[] {
  const { leader } = probes;
  const members = servers.filter(({ id }) => probes.config?.servers.has(id) === true);
  const fullest = referenceOf(members, leader);
  return servers.flatMap(({ id, probeResult }) => {
    const learner = leader?.report?.learners.find((it) => it.id === id && it.instance !== null);
    const reference = learner === undefined ? fullest?.id : leader?.id;
    if (reference === undefined || reference === null) return [];
    const differences =
      learner?.differences ?? compareSettings(probeResult?.settings ?? {}, fullest?.settings ?? {});
    return differences.map((difference) => ({ ...difference, id, reference }));
  });
}

/** Returns the serving server that tells most settings, preferably the leader; else null. */
export function referenceOf(
  servers: readonly KnownServer[],
  leader: ProbeResult | null,
): ProbeResult | null {
  const countOf = (it: ProbeResult): number => Object.keys(it.settings ?? {}).length;
  const serving = servers
    .filter(({ state }) => state === 'serves')
    .map(({ probeResult }) => probeResult);
  const telling = [leader, ...serving].filter((it) => it !== null).filter((it) => countOf(it) > 0);
  return telling.toSorted((a, b) => countOf(b) - countOf(a))[0] ?? null;
}
