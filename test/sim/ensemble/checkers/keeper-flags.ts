import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { ErrorCode, errorCodeName } from '../../../../protocol/error-code.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { epochOf } from '../../../../protocol/zxid.ts';
import type { Txn } from '../../../../storage/txn/txn-codec.ts';
import { takesZxid } from '../../../support/keeper-model.ts';
import { API_VERSION_PATH, OP_OF } from '../../../support/keeper-requests.ts';
import { Violation } from '../../checkers/violation.ts';
import { describeOperation, isRefused } from '../client-operation.ts';
import type { ServerProbe } from '../server-probe.ts';
import type { Answer, OpenedSession, SentRequest, SimClient } from '../sim-client.ts';
import type { SimMember } from '../sim-member.ts';
import type { World } from '../world.ts';
import type { Proposals } from './proposals.ts';

/** One process of a server. */
type Life = {
  readonly hasKey: boolean;
  readonly startedAtMs: number;
  /** The time from which it has served in each epoch. */
  readonly servedAtMs: Map<number, number>;
};

type Connection = {
  readonly life: Life;
  readonly openedAtMs: number;
  told: 'announced' | 'withheld' | null;
  /** Whether it has found no flags, and then no api_version. ClickHouse asks no more then. */
  hasGivenUp: boolean;
  hasMissedFlags: boolean;
};

/**
 * Checks what servers say about the requests of ClickHouse Keeper:
 *
 * - FlagsAreTrue: they are announced only by a server that has the key, under a leader that has
 *   it, and while no voter is unknown or was last seen without it.
 * - FlagsAreKept: a request is refused only if its server lacks the key, or, for a write, its
 *   leader. A connection that has read the flags is never refused.
 * - FlagsAreTold: without faults, they are announced if all have the key, and else not, and no
 *   connection stays that was told otherwise.
 * - LongTxnsAreTaken: a transaction that Apache ZooKeeper could not read is proposed only while no
 *   member is unknown or was last seen without the key, not even an observer. Without faults, a
 *   large multi is not refused if all have the key.
 */
export class KeeperFlags {
  readonly #world: World;
  readonly #proposals: Proposals;
  readonly #lives = new Map<SimMember, Life[]>();
  readonly #leaders = new Map<number, Life>();
  readonly #connections = new WeakMap<SimClient, Connection>();
  /** The members that have always been voters, and are no witnesses. */
  #voters: readonly SimMember[] = [];
  /** The same, with observers. */
  #members: readonly SimMember[] = [];
  /** `jute.maxbuffer` of all servers. */
  maxBufferBytes = 0;
  /** From when on all servers know each other; null before that. */
  #wellAtMs: number | null = null;

  constructor(world: World, proposals: Proposals) {
    this.#world = world;
    this.#proposals = proposals;
    proposals.listen((sid, txn) => this.#onProposed(sid, txn));
  }

  #onProposed(sid: number, txn: Txn): void {
    if (txn.type !== OpCode.multi) return;
    const dataBytes = txn.body.ops.reduce(
      (sum, op) => sum + (op.type === OpCode.setData ? (op.body.data?.length ?? 0) : 0),
      0,
    );
    if (dataBytes <= 2 * this.maxBufferBytes) return;
    this.#world.count('long txns');
    // The report of a follower on its observers can be under way.
    const knownAtMs = (member: SimMember): number =>
      member.config.ensemble?.observerMasterPort === null || this.#voters.includes(member)
        ? this.#world.nowMs
        : 0;
    for (const member of this.#members) {
      const problem = this.#lackOf(member, epochOf(txn.header.zxid), knownAtMs(member));
      if (problem !== null)
        throw new Violation(
          'LongTxnsAreTaken',
          `server ${sid} proposes a long txn, but ${problem}`,
        );
    }
  }

  /** Returns what the leader of an epoch must have known against a member at a time; else null. */
  #lackOf(member: SimMember, epoch: number, knownAtMs: number): string | null {
    const lives = this.#lives.get(member) ?? [];
    const lastWithKey = lives.findLastIndex(({ hasKey }) => hasKey);
    if (lastWithKey < 0) return `${member.name} has never had the key`;
    const wasSeen = ({ servedAtMs }: Life): boolean =>
      (servedAtMs.get(epoch) ?? Infinity) < knownAtMs;
    return lives.slice(lastWithKey + 1).some(wasSeen)
      ? `${member.name} was last seen without the key`
      : null;
  }

  /** Must be called with the first configuration, and `onMembers` with each further one. */
  start(members: readonly SimMember[], config: string): void {
    this.#voters = members.filter(({ isWitness }) => !isWitness);
    this.#members = this.#voters;
    this.onMembers(config);
  }

  onMembers(config: string): void {
    const { voters, servers } = QuorumConfig.parse(config);
    this.#members = this.#members.filter(({ sid }) => servers.has(sid));
    this.#voters = this.#voters.filter(({ sid }) => voters.has(sid));
  }

  allIsWell(): void {
    this.#wellAtMs = this.#world.nowMs;
  }

  /** Returns the last answer about the flags on the client's connection; null if there is none. */
  toldTo(client: SimClient): Connection['told'] {
    return this.#connections.get(client)?.told ?? null;
  }

  /** Whether the server of the client's connection has the key. */
  hasKey(client: SimClient): boolean {
    return this.#connections.get(client)!.life.hasKey;
  }

  hasGivenUp(client: SimClient): boolean {
    return this.#connections.get(client)?.hasGivenUp === true;
  }

  onRecovered(member: SimMember): void {
    this.maxBufferBytes = member.startedConfig.juteMaxBufferBytes;
    const hasKey = member.startedConfig.keeper !== null;
    const life = { hasKey, startedAtMs: this.#world.nowMs, servedAtMs: new Map() };
    this.#lives.set(member, [...(this.#lives.get(member) ?? []), life]);
  }

  onTurn(member: SimMember, { service, epoch, isLeading }: ServerProbe): void {
    const life = this.#lives.get(member)!.at(-1)!;
    if (service === null || life.servedAtMs.has(epoch)) return;
    life.servedAtMs.set(epoch, this.#world.nowMs);
    if (isLeading) this.#leaders.set(epoch, life);
  }

  onSession(client: SimClient, { server, askedAtMs }: OpenedSession): void {
    const [, lives] = [...this.#lives].find(([{ name }]) => name === server)!;
    const life = lives.findLast(({ startedAtMs }) => startedAtMs <= askedAtMs)!;
    this.#connections.set(client, {
      life,
      openedAtMs: askedAtMs,
      told: null,
      hasGivenUp: false,
      hasMissedFlags: false,
    });
  }

  onAnswer(client: SimClient, request: SentRequest, answer: Answer): void {
    const connection = this.#connections.get(client)!;
    const { operation, sentAtMs } = request;
    const { err } = answer;
    if (err === ErrorCode.SESSIONEXPIRED || err === ErrorCode.SESSIONMOVED) return;
    const what = `${client.server} answers ${describeOperation(operation)} with ${errorCodeName(err)}`;
    const { hasGivenUp } = connection;
    if (operation.kind === 'flags') this.#onFlags(connection, operation.path, answer, what);
    const isTooLong =
      operation.kind === 'keeper' && operation.isLong && err === ErrorCode.BADARGUMENTS;
    if (isTooLong) this.#world.count('long multis refused');
    else if (operation.kind === 'keeper') this.#onRequest(connection, request, answer, what);
    if (this.#wellAtMs === null || sentAtMs < this.#wellAtMs) return;
    const lacking = [...this.#lives]
      .filter(([{ isWitness }, lives]) => !isWitness && !lives.at(-1)!.hasKey)
      .map(([member]) => member);
    const allHaveKey = lacking.length === 0;
    const isKnown = (it: SimMember): boolean => isSeenByLeader(it) && !this.#rejoins(it, answer);
    const isWrong = err === ErrorCode.OK ? lacking.some(isKnown) : allHaveKey;
    if (operation.kind === 'flags' && isWrong) {
      const names = lacking.map(({ name }) => name);
      throw new Violation('FlagsAreTold', `${what}; the servers without the key are [${names}]`);
    }
    if (allHaveKey && isTooLong) throw new Violation('LongTxnsAreTaken', what);
    if (allHaveKey && hasGivenUp) {
      throw new Violation('FlagsAreTold', `${what} on a connection that was told of no flags`);
    }
  }

  /**
   * Whether a leader has been elected without a fault, as when an epoch runs out of zxids, and the
   * answering server may not have heard of this observer since. An observer counts only while it is
   * connected (docs/reference/clickhouse.md#feature-flags).
   */
  #rejoins(member: SimMember, { zxid }: Answer): boolean {
    const epoch = epochOf(zxid);
    const electedAtMs = this.#leaders.get(epoch)?.servedAtMs.get(epoch) ?? 0;
    if (this.#voters.includes(member) || electedAtMs < this.#wellAtMs!) return false;
    const joinedAtMs = this.#lives.get(member)!.at(-1)!.servedAtMs.get(epoch) ?? Infinity;
    return joinedAtMs >= (this.#proposals.committedAt(zxid)?.proposedAtMs ?? 0);
  }

  #onFlags(connection: Connection, path: string, answer: Answer, what: string): void {
    if (answer.err === ErrorCode.NONODE) {
      // The promise of an earlier announcement remains.
      connection.told ??= 'withheld';
      if (path === API_VERSION_PATH) connection.hasGivenUp = connection.hasMissedFlags;
      else connection.hasMissedFlags = connection.told === 'withheld';
      this.#world.count(connection.life.hasKey ? 'flags withheld' : 'flags unknown');
      return;
    }
    const data = answer.outcome?.data;
    const problem =
      data === (path === API_VERSION_PATH ? '3' : '\xf7\xfe')
        ? this.#obstacle(connection, answer)
        : `the data is ${JSON.stringify(data)}`;
    if (problem !== null) throw new Violation('FlagsAreTrue', `${what}, but ${problem}`);
    Object.assign(connection, { told: 'announced', hasGivenUp: false, hasMissedFlags: false });
    this.#world.count('flags announced');
  }

  /** Returns a reason against an announcement; null if its server need not know of one. */
  #obstacle(connection: Connection, { zxid }: Answer): string | null {
    if (!connection.life.hasKey) return 'it lacks the key';
    if (!this.#leadersOf(connection).some(({ hasKey }) => hasKey))
      return 'its leader lacks the key';
    // The server has what its leader has sent before this transaction.
    const knownAtMs = this.#proposals.committedAt(zxid)?.proposedAtMs ?? 0;
    const isLastEpoch = epochOf(zxid) === Math.max(...connection.life.servedAtMs.keys());
    for (const voter of this.#voters) {
      const problem = this.#lackOf(voter, epochOf(zxid), isLastEpoch ? knownAtMs : 0);
      if (problem !== null) return problem;
    }
    return null;
  }

  #onRequest(
    connection: Connection,
    { operation }: SentRequest,
    answer: Answer,
    what: string,
  ): void {
    if (operation.kind !== 'keeper') return;
    const { request } = operation;
    const ops = 'ops' in request ? request.ops : [request];
    const isNew = ops.some(({ kind }) => OP_OF[kind] >= OP_OF.filteredList);
    const leaders = isNew && takesZxid(request) ? this.#leadersOf(connection) : [];
    const { hasKey } = connection.life;
    if (!isRefused(operation, answer.err)) {
      if (isNew && !(hasKey && (leaders.length === 0 || leaders.some((it) => it.hasKey)))) {
        throw new Violation('FlagsAreKept', `${what}, although it or its leader lacks the key`);
      }
      if (isNew) this.#world.count(takesZxid(request) ? "Keeper's writes" : "Keeper's reads");
      return;
    }
    if (connection.told === 'announced') {
      throw new Violation('FlagsAreKept', `${what} on a connection that has read the flags`);
    }
    if (hasKey && (answer.err !== ErrorCode.UNIMPLEMENTED || leaders.every((it) => it.hasKey))) {
      throw new Violation('FlagsAreKept', `${what}, although it has the key`);
    }
    this.#world.count(hasKey ? 'refused for the leader' : 'refused for the server');
  }

  /** Returns the leaders that the server of a connection has had since that was opened. */
  #leadersOf({ life, openedAtMs }: Connection): Life[] {
    const served = [...life.servedAtMs];
    const first = served.findLastIndex(([, atMs]) => atMs <= openedAtMs);
    return served.slice(Math.max(first, 0)).flatMap(([epoch]) => this.#leaders.get(epoch) ?? []);
  }
}

/** A leader does not know the observers of its followers. */
function isSeenByLeader({ peer, config }: SimMember): boolean {
  return peer?.mode !== 'observer' || config.ensemble?.observerMasterPort === null;
}
