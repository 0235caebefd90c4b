import {
  type HistoryOrigin,
  NO_EPOCH_IDS,
  originConflict,
} from '../../../election/history-origin.ts';
import type { Network } from '../../../election/ports.ts';
import type { QuorumConfig } from '../../../election/quorum-config.ts';
import type { ServerId } from '../../../election/server-id.ts';
import type { ServerLine } from '../../../election/server-line.ts';
import type { LookInput } from '../../../election/vote/election-events.ts';
import { probeElectionPort } from '../../../election/vote/election-probe.ts';
import type { Candidate } from '../../../election/vote/vote.ts';
import type { Timer } from '../../../lib/clock.ts';
import { equalInt64, INT64_MINUS_ONE, INT64_ZERO } from '../../../protocol/int64.ts';
import type { MemberPorts } from '../../../survey/address.ts';
import type { NoReply } from '../../../survey/srvr-answer.ts';
import type { RoleParts } from '../role.ts';
import { askVoter, type VoterPorts, type VoterReport } from './ask-voter.ts';
import { clientPortsOf } from './client-ports-of.ts';

/** Sends a four-letter word to another server. Settles within a few seconds, and never rejects. */
export type AskWord = (ports: MemberPorts, word: string) => Promise<string | NoReply>;

export type FoundingGuardParts = Pick<
  RoleParts,
  'config' | 'ensemble' | 'serverId' | 'history' | 'epochs' | 'clock' | 'random' | 'log'
> & {
  readonly electionNetwork: Network;
  readonly askWord?: AskWord;
  readonly members: () => QuorumConfig;
  /** Returns what another server has last sent in an election; undefined for Apache's. */
  readonly originOf: (id: ServerId) => HistoryOrigin | undefined;
  /** Returns the leader of the present role; null if there is no role. */
  readonly leader: () => ServerId | null;
  /** Ends the present election or role, because `limits` has changed. */
  readonly lookAgain: () => void;
};

/** Longest time for which a silent voter delays the first vote. */
const SILENCE_MS = 2000;
/** Time between two questions to a voter, and to one that delays the first vote. */
const REPEAT_MS = 1000;
const REPEAT_SOON_MS = 200;

const UNKNOWN_DATA: HistoryOrigin = { hasZnodes: true, epochIds: NO_EPOCH_IDS };

/**
 * Keeps a server without znodes from founding an ensemble while another voter has data. It asks all
 * voters before its first vote, and those that have not joined until there are znodes.
 *
 * deviates: two new servers of Apache's elect each other beside a standalone server, which loses
 * its data when it joins them.
 */
export class FoundingGuard {
  readonly #parts: FoundingGuardParts;
  /** A report of data remains while its voter is silent: it must restart to become a member. */
  readonly #reports = new Map<ServerId, VoterReport>();
  readonly #timers = new Map<ServerId, Timer>();
  #voters: readonly ServerId[] = [];
  #startMs = 0;
  #hasVoted = false;
  #said: string | null = null;

  constructor(parts: FoundingGuardParts) {
    this.#parts = parts;
  }

  start(): void {
    const { members, serverId, ensemble, history, clock } = this.#parts;
    const voters = [...members().voters].filter((id) => !ensemble.witnesses.has(id));
    // With db.autocreate=false, a server without data does not vote at all.
    const isUnknown = equalInt64(history.database.lastProcessedZxid, INT64_MINUS_ONE);
    if (isUnknown || !voters.includes(serverId)) return;
    this.#startMs = clock.monotonicMs();
    this.#voters = voters.filter((id) => id !== serverId);
    for (const id of this.#asked) void this.#ask(id);
  }

  stop(): void {
    this.#voters = [];
    for (const timer of this.#timers.values()) timer.cancel();
  }

  /** Whether the first vote must wait for a report. */
  get delaysVote(): boolean {
    if (this.#hasVoted || this.#holders.length > 0) return false;
    const isEarly = this.#elapsedMs < SILENCE_MS;
    return this.#asked.some((id) => (this.#reports.has(id) ? this.#isStarting(id) : isEarly));
  }

  /** Returns the limits of an election that begins now. */
  beginElection(): Pick<LookInput, 'stands' | 'votesFor' | 'follows'> {
    this.#hasVoted = true;
    const accepts = ({ leader, zxid, peerEpoch }: Candidate): boolean =>
      this.#holderAgainst(this.#parts.originOf(leader), {
        hasTxns: zxid.lo !== 0,
        hasEpoch: peerEpoch.lo > 0,
      }) === undefined;
    return { stands: this.#awaited === undefined, votesFor: accepts, follows: accepts };
  }

  /** Why this server has no leader, with the remedy; null if that is not because of this guard. */
  get waitsFor(): string | null {
    if (this.#parts.leader() !== null) return null;
    const id = this.#awaited;
    if (id !== undefined) {
      return `waiting for the data of server ${id}: servers without data do not found an ensemble beside it; run it with the same server lines as this one, and with ${id} in its myid; to begin without its data, stop it and restart this server`;
    }
    const starting = this.delaysVote ? this.#asked.find((it) => this.#isStarting(it)) : undefined;
    if (starting === undefined) return null;
    return `waiting for server ${starting}: it is starting, and may have data; to begin without it, stop it`;
  }

  get #elapsedMs(): number {
    return this.#parts.clock.monotonicMs() - this.#startMs;
  }

  /** The voters whose reports still matter. */
  get #asked(): readonly ServerId[] {
    const { history, members } = this.#parts;
    return history.hasZnodes ? [] : this.#voters.filter((id) => members().voters.has(id));
  }

  get #holders(): readonly ServerId[] {
    return this.#asked.filter((id) => hasData(this.#reports.get(id)));
  }

  /** A voter whose data keeps this server from leading. */
  get #awaited(): ServerId | undefined {
    const { history, epochs } = this.#parts;
    return this.#holderAgainst(
      { hasZnodes: history.hasZnodes, epochIds: epochs.ids },
      { hasTxns: !equalInt64(history.lastZxid, INT64_ZERO), hasEpoch: epochs.current > 0 },
    );
  }

  /** Returns a voter whose data a leader with this history would replace by an empty tree. */
  #holderAgainst(
    origin: HistoryOrigin | undefined,
    { hasTxns, hasEpoch }: { readonly hasTxns: boolean; readonly hasEpoch: boolean },
  ): ServerId | undefined {
    return this.#holders.find((id) => {
      const report = this.#reports.get(id);
      // The vote of a leader has the zxid of its election, so only the epoch shows a history.
      if (report?.kind !== 'znodes' || origin === undefined) {
        return !hasTxns && !hasEpoch && origin?.hasZnodes !== true;
      }
      return originConflict(report.origin ?? UNKNOWN_DATA, origin) === 'no data';
    });
  }

  #isStarting(id: ServerId): boolean {
    const { config, ensemble, epochs } = this.#parts;
    const kind = epochs.current === 0 ? this.#reports.get(id)?.kind : undefined;
    const limitMs = ensemble.initLimitTicks * config.tickTimeMs;
    return kind === 'loading' || (kind === 'not serving' && this.#elapsedMs < limitMs);
  }

  async #ask(id: ServerId): Promise<void> {
    const { members, clock, originOf, leader } = this.#parts;
    if (!this.#asked.includes(id)) return;
    const isHolder = hasData(this.#reports.get(id));
    // The election deals with a member that has arrived since.
    if (!isHolder && originOf(id) !== undefined) return;
    if (!isHolder || leader() === null) {
      const report = await askVoter(this.#portsOf(members().servers.get(id)!));
      if (!this.#asked.includes(id)) return;
      this.#onReport(id, report);
      if (report.kind === 'empty member') return;
    }
    const delayMs = this.delaysVote && this.#isStarting(id) ? REPEAT_SOON_MS : REPEAT_MS;
    this.#timers.set(
      id,
      clock.setTimer(delayMs, () => void this.#ask(id)),
    );
  }

  #onReport(id: ServerId, report: VoterReport): void {
    const { serverId, leader, lookAgain, log } = this.#parts;
    const known = this.#reports.get(id);
    const hasWaited = this.#awaited !== undefined;
    const isConclusive = report.kind === 'znodes' || report.kind.startsWith('empty');
    if (isConclusive || !hasData(known)) this.#reports.set(id, report);
    const waits = this.#awaited !== undefined;
    // A follower may be receiving the data. If its leader has none, that one steps down.
    const mustEnd = leader() === null || (leader() === serverId && waits);
    if (this.#hasVoted && waits !== hasWaited && mustEnd) lookAgain();
    // A new member of a running ensemble waits only for a moment.
    const text = this.#elapsedMs >= REPEAT_MS ? this.waitsFor : null;
    if (text !== null && text !== this.#said) log.warn({}, text);
    this.#said = text ?? this.#said;
  }

  #portsOf(line: ServerLine): VoterPorts {
    const { electionNetwork: network, askWord, members, config, clock, random } = this.#parts;
    const ports = clientPortsOf(line, [...members().servers.values()], config);
    return {
      probe: async () => {
        for (const { host, electionPort: port } of line.addresses) {
          const nonce = Math.floor(random() * 2 ** 32);
          const options = { endpoint: { host, port }, timeoutMs: SILENCE_MS, nonce };
          const result = await probeElectionPort(options, { network, clock });
          if (result.kind === 'answered') return result.notification;
        }
        return null;
      },
      word: async (word) => {
        const reply = ports && (await askWord?.(ports, word));
        return typeof reply === 'string' ? reply : '';
      },
    };
  }
}

function hasData(report: VoterReport | undefined): boolean {
  return report?.kind === 'znodes' || report?.kind === 'txns';
}
