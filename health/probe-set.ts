import { hasAddressesOf } from '../config/declared-config.ts';
import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../election/membership/server-id.ts';
import { listenHost, type ServerLine } from '../election/membership/server-line.ts';
import { type Address, addressText } from './address.ts';
import { latestDeclaredMembers } from './declared-state.ts';
import type { EnsembleHints } from './learned-ensemble.ts';
import type { LearnerReport } from './member-report.ts';
import { type ProbeResult, roleOf } from './probe-result.ts';
import {
  haveCommonServers,
  haveSameLeader,
  isLoopback,
  isSameEnsemble,
  isSameHost,
} from './same-ensemble.ts';

/** Addresses at which a server may accept clients. */
export type CandidateAddresses = {
  /** Those that the server, its line or the operator has stated: a failure there is its failure. */
  readonly stated: readonly Address[];
  /** Its host with the ports of other servers. Only an answer with its id counts there. */
  readonly guessed: readonly Address[];
};

/** The answers so far, and what follows from them: which ensemble is meant, and who leads it. */
export class ProbeSet {
  readonly hints: EnsembleHints;
  /** Answers of the servers of the ensemble, in the order in which they were asked. */
  readonly own: readonly ProbeResult[];
  readonly leader: ProbeResult | null;
  /** Members in force; null if they are unknown. */
  readonly config: QuorumConfig | null;
  readonly #byAddress: ReadonlyMap<string, ProbeResult>;
  readonly #usesTls: boolean;
  /** The server that stands for the ensemble; null if no answer proves one. */
  readonly #anchor: ProbeResult | null;

  constructor(
    hints: EnsembleHints,
    probeResults: readonly ProbeResult[],
    { usesTls }: { readonly usesTls: boolean },
  ) {
    this.hints = hints;
    this.#usesTls = usesTls;
    this.#byAddress = new Map(probeResults.map((it) => [addressText(it.address), it]));
    const anchor = this.#findAnchor(probeResults);
    this.own = anchor === null ? [] : probeResults.filter((it) => isSameEnsemble(anchor, it));
    this.#anchor = anchor;
    this.leader = anchor === null ? null : leaderOf(anchor, this.own);
    const told = this.leader ?? this.own.find((it) => isFollowing(it));
    const isGiven = hints.isCommitted === true;
    this.config =
      (isGiven ? hints.config : told?.config) ??
      latestDeclaredMembers(this.own, hints) ??
      hints.config ??
      anchor?.config ??
      null;
  }

  /** Returns the answer at an address; undefined if it was not asked. */
  at(address: Address): ProbeResult | undefined {
    return this.#byAddress.get(addressText(address));
  }

  /** Lines of the servers that are looked for: the members, and those of the hints. */
  get lines(): readonly ServerLine[] {
    const { config, guest, possible, own } = this.hints;
    const ownLine = own && possible?.servers.get(own.id);
    const all = [
      ...((possible === undefined && config?.servers.values()) || []),
      ...(ownLine ? [ownLine] : []),
      ...(guest ? [guest] : []),
      ...(this.config?.servers.values() ?? []),
    ];
    return [...new Map(all.map((line) => [line.id, line])).values()].sort((a, b) => a.id - b.id);
  }

  /** Returns the answers that prove this id, those of servers that follow the leader first. */
  answersOf(id: ServerId): readonly ProbeResult[] {
    const answers = this.own.filter((it) => it.id === id);
    return answers.toSorted((a, b) => Number(this.isInQuorum(b)) - Number(this.isInQuorum(a)));
  }

  /** Returns what the leader, or a follower that serves observers, says of a learner. */
  learnerOf(id: ServerId): LearnerReport | undefined {
    const masters = this.own.filter((it) => this.isInQuorum(it));
    return masters.flatMap(({ report }) => report?.learners ?? []).find((it) => it.id === id);
  }

  /** Id of the leader, by its own answer or by that of a follower; null if it is unknown. */
  get leaderId(): ServerId | null {
    const told = this.own.find((it) => isFollowing(it) && it.report !== null)?.report?.leaderId;
    return this.leader?.id ?? (typeof told === 'number' ? toServerId(told) : null);
  }

  /** Returns whether a server of the ensemble is its leader, or follows that. */
  isInQuorum(seen: ProbeResult): boolean {
    const { leader } = this;
    if (roleOf(seen) === 'leader')
      return seen.id === leader?.id && haveSameLeader(seen, leader) !== false;
    if (!isFollowing(seen)) return false;
    if (leader === null)
      return this.#anchor === null || haveSameLeader(seen, this.#anchor) !== false;
    if (haveSameLeader(seen, leader) === false) return false;
    if (epochOf(leader) >= 0 && epochOf(seen) > epochOf(leader)) return false;
    if (leader.report === null) return true;
    const listed = leader.report.learners.find(({ id }) => id === seen.id);
    // Followers can serve observers, which the leader then does not know.
    if (listed === undefined) return roleOf(seen) === 'observer' && this.#mayUseFollowers;
    return listed.instance === null || listed.instance === seen.report?.instance;
  }

  /** Whether observers may follow a follower instead of the leader. */
  get #mayUseFollowers(): boolean {
    return this.leader?.settings?.['observerMasterPort'] !== '0';
  }

  /** Returns whether the leader's list of learners would have this server if it followed. */
  isListedIfFollowing({ role }: ServerLine): boolean {
    return (
      (this.leader?.report ?? null) !== null && (role === 'participant' || !this.#mayUseFollowers)
    );
  }

  /** Returns where a server may accept clients. */
  placesOf(line: ServerLine): CandidateAddresses {
    const { own, named, usualPort } = this.hints;
    const hosts = this.#hostsOf(line);
    const stated: Address[] = own?.id === line.id ? [own.address] : [];
    const guessed: Address[] = [];
    const add = ({ host, port }: NonNullable<ServerLine['client']>, isCertain: boolean): void => {
      // The loopback address of another machine is not that of this one.
      const isReachable = host === null || !isLoopback(host) || hosts.some(isLoopback);
      const addresses = (host === null ? hosts : [host]).map((it) => ({ host: it, port }));
      (isCertain && isReachable ? stated : guessed).push(...addresses);
    };
    const told = this.#toldAddressOf(toServerId(line.id));
    const given = this.hints.config?.servers.get(toServerId(line.id));
    const secure = line.secureClient ?? told?.secure ?? given?.secureClient;
    if (this.#usesTls && secure) add(secure, true);
    // The port for plain text can accept TLS, too.
    const isPlainCertain = !this.#usesTls || told?.secure === null;
    const plain = line.client ?? told?.plain ?? given?.client ?? null;
    if (plain !== null) add(plain, isPlainCertain);
    if (this.hints.isOfServer === true) {
      // A reconfig may have closed the plaintext port since the member has told it.
      const mayBeClosed = line.client === null && line.secureClient !== undefined;
      if ((plain === null || mayBeClosed) && secure) add(secure, true);
      return { stated: own?.id === line.id ? [own.address] : stated, guessed: [] };
    }
    if (stated.length > 0) return { stated, guessed };
    if (this.isAloneOnHost(line)) {
      stated.push(...named.filter(({ host }) => hosts.some((it) => isSameHost(it, host))));
    }
    const ports = new Set([usualPort ?? [], this.own[0]?.address.port ?? []].flat());
    for (const port of ports) add({ host: plain?.host ?? null, port }, false);
    return { stated, guessed };
  }

  /** Returns whether no other server line names one of the hosts of `line`. */
  isAloneOnHost(line: ServerLine): boolean {
    const hosts = this.#hostsOf(line);
    const others = this.lines.filter(({ id }) => id !== line.id).flatMap((it) => this.#hostsOf(it));
    return !others.some((other) => hosts.some((host) => isSameHost(host, other)));
  }

  #toldAddressOf(id: ServerId) {
    // A server that has sent no profile to this leader may be another program than last time.
    if (this.leader?.report?.learners.some((it) => it.id === id && it.instance === null))
      return undefined;
    const reports = [this.leader, ...this.own].map((it) => it?.report?.addresses ?? []);
    return reports.flat().find((it) => it.id === id);
  }

  /** Returns the hosts of a line; for 0.0.0.0, those that other servers have in that line. */
  #hostsOf(line: ServerLine): readonly string[] {
    const configs = [this.hints.config, ...this.own.map(({ config }) => config)];
    for (const it of [line, ...configs.map((config) => config?.servers.get(toServerId(line.id)))]) {
      const hosts = it?.addresses.flatMap(({ host }) => listenHost(host) ?? []) ?? [];
      if (hosts.length > 0) return hosts;
    }
    return [];
  }

  /**
   * Chooses the server that stands for the ensemble: one that serves, and with which most of the
   * servers agree that the operator has named, directly or by a file.
   */
  #findAnchor(probeResults: readonly ProbeResult[]): ProbeResult | null {
    const { named, isCommitted } = this.hints;
    const config = this.hints.possible ?? this.hints.config;
    const isNamed = (it: ProbeResult): boolean => named.some((address) => this.at(address) === it);
    const fitting = probeResults.filter((it) => {
      if (it.config === null) return false;
      if (config === undefined) return isNamed(it);
      if (config === this.hints.possible && hasAddressesOf(it.config, config)) return true;
      return haveCommonServers(config, it.config) || isAtHostsOf(config, it, probeResults);
    });
    // The server of the session has told the members that are in force.
    if (isCommitted === true && fitting[0] !== undefined && isNamed(fitting[0])) return fitting[0];
    const rankOf = (it: ProbeResult): number => {
      const agreeing = fitting.filter((other) => agree(it, other));
      const isServing = isFollowing(it) || roleOf(it) === 'leader';
      return new Set(agreeing.map(({ id }) => id)).size + (isServing ? probeResults.length : 0);
    };
    const ranks = fitting.map(rankOf);
    return fitting[ranks.indexOf(Math.max(...ranks))] ?? null;
  }
}

/** Returns the leader of a server among the answers of its ensemble; null if there is none. */
function leaderOf(anchor: ProbeResult, answers: readonly ProbeResult[]): ProbeResult | null {
  const leaders = answers
    .filter((it) => roleOf(it) === 'leader' && it.id !== null)
    .filter((it) => !isFollowing(anchor) || haveSameLeader(anchor, it) !== false)
    // A leader that has been replaced, and does not know it yet, has an earlier epoch.
    .sort((a, b) => epochOf(b) - epochOf(a));
  return leaders.find((it) => agree(anchor, it)) ?? leaders[0] ?? null;
}

/** Returns whether two servers have the same leader or, if that is unknown, the same members. */
function agree(a: ProbeResult, b: ProbeResult): boolean {
  if (!isSameEnsemble(a, b)) return false;
  return haveSameLeader(a, b) ?? a.config?.members === b.config?.members;
}

/**
 * Returns whether most servers of a file have answered at its hosts, with its ids, for the ensemble
 * of `seen`. The file then only has other names for the hosts than the servers have.
 */
function isAtHostsOf(
  config: QuorumConfig,
  seen: ProbeResult,
  probeResults: readonly ProbeResult[],
): boolean {
  const found = [...config.servers.values()].filter(({ id, addresses }) =>
    probeResults.some(
      (it) =>
        it.id === id &&
        isSameEnsemble(seen, it) &&
        addresses.some(({ host }) => host === it.address.host),
    ),
  );
  return found.length * 2 > config.servers.size;
}

/** Returns whether a server says that it follows some leader. */
function isFollowing(seen: ProbeResult): boolean {
  return ['follower', 'observer', 'witness'].includes(roleOf(seen) ?? '');
}

/** Returns the epoch of the last transaction of a server; −1 if it does not tell. */
function epochOf({ answer }: ProbeResult): number {
  return (answer.kind === 'serves' ? answer.facts.zxid?.hi : undefined) ?? -1;
}
