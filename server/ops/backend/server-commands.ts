import type { Int64 } from 'jute-ts';
import type { FourLetterWord } from '../../../config/four-letter-words.ts';
import { longestSessionTimeoutMs } from '../../../config/running-config.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { addressText } from '../../../health/address.ts';
import { settledInTime } from '../../../lib/settled-in-time.ts';
import { MEMBERS } from '../../../protocol/admin-words.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { isSharedToken } from '../../clients/secrets/admin-token.ts';
import type { QuorumPeer, QuorumPeerPorts } from '../../quorum-peer.ts';
import type { ServerStatus } from '../../server-status.ts';
import {
  type ActionCall,
  type AuditResult,
  actionOf,
  type Maintenance,
  type Operator,
  type SessionEnd,
  type TokenRotation,
} from '../admin/actions.ts';
import type { CommandHost, DatabaseTransfers } from '../admin/command-host.ts';
import { fourLetterWord } from '../admin/four-letter-word.ts';
import type { AuditOutput } from '../audit/audit-event.ts';
import type { Users } from '../http/caller-access.ts';
import { wordNames } from '../http/public-names.ts';
import { reportMember } from './report-member.ts';
import type { StatusReporter } from './status-reporter.ts';

export type ServerCommandsParts = Pick<QuorumPeerPorts, 'clock' | 'log' | 'random'> & {
  readonly reporter: StatusReporter;
  readonly users: Users;
  readonly transfers: DatabaseTransfers;
  /** Null if the audit log is disabled. */
  readonly audit: AuditOutput | null;
};

/** Time that `endSession` waits for the commit, after the leases of the session. */
const END_SESSION_MS = 5000;

/** Executes four-letter words and commands by HTTP. */
export class ServerCommands implements CommandHost {
  readonly transfers: DatabaseTransfers;
  readonly #peer: QuorumPeer;
  readonly #parts: ServerCommandsParts;

  constructor(peer: QuorumPeer, parts: ServerCommandsParts) {
    this.transfers = parts.transfers;
    this.#peer = peer;
    this.#parts = parts;
  }

  get settings(): CommandHost['settings'] {
    return this.#peer.config.given;
  }

  /**
   * Executes a four-letter word, and returns its reply.
   *
   * @param argument the eight bytes after `stmk`
   */
  executeWord(word: FourLetterWord, argument: Buffer | undefined): string {
    const report = word === MEMBERS ? reportMember(this.#peer) : null;
    const { reporter, users } = this.#parts;
    if (report !== null) {
      const { refusalCauses, unappliedConfig } = reporter;
      const told = {
        ...(refusalCauses.length > 0 && { refusalCauses }),
        ...(unappliedConfig && { unappliedConfig }),
      };
      return `${JSON.stringify({ ...report, ...told })}\n`;
    }
    if (word === 'srst') this.resetStats();
    if (word === 'crst') this.resetConnectionStats();
    if (word === 'stmk' && argument !== undefined) {
      this.setTraceMask({ hi: argument.readInt32BE(0), lo: argument.readInt32BE(4) });
    }
    return fourLetterWord(word, reporter.status(), wordNames(this.#peer.config, users));
  }

  status(): ServerStatus {
    return this.#parts.reporter.statusOfRole();
  }

  get maintenance(): Maintenance | null {
    const { member, clients } = this.#peer;
    const { log } = this.#parts;
    if (member === null) return null;
    return {
      handOver: (to) => member.handOvers.request(to === null ? null : toServerId(to)),
      drain: (overMs) => {
        const count = clients.moves.clientCount;
        log.info({ clients: count, overMs }, 'drain begins: clients move to other servers');
        clients.moves.drain(overMs);
        return count;
      },
      endDrain: () => {
        if (clients.moves.isDraining) log.info({}, 'drain ends: clients can connect again');
        clients.moves.endDrain();
      },
      rebalance: () => member.balanceClients(),
      otherLeader: () => this.#otherLeader(),
      followsApache: () => {
        const status = this.status();
        const masterId =
          (status.serving ? status.member?.observerMasterId : null) ?? member.leaderId;
        // Each leader of Okapi has this capability, but an observer master can hide it.
        return masterId === member.leaderId && clients.withQuorum?.canRaise === false;
      },
    };
  }

  #otherLeader(): ReturnType<Maintenance['otherLeader']> {
    const status = this.status();
    if (!status.serving || status.quorum === null || status.mode === 'leader') return null;
    const { leaderId, servers } = status.quorum;
    const line = servers.find(({ id }) => id === leaderId);
    const told = reportMember(this.#peer)?.addresses.find(({ id }) => id === leaderId);
    const client = line?.client ?? told?.plain;
    const host = client?.host ?? line?.addresses[0]?.host;
    const address = client && host !== undefined ? addressText({ host, port: client.port }) : null;
    return { leader_id: leaderId, leader_address: address };
  }

  audit({ name, args }: ActionCall, by: Operator, result: AuditResult): void {
    const { audit: operation, target } = actionOf(name);
    if (operation === undefined) return;
    // The line has the id as servers print it, however the operator has spelt it.
    const session = target === 'session' ? `0x${BigInt(`${args['session']}`).toString(16)}` : null;
    this.#parts.audit?.write({ session, ...by, operation, result });
  }

  resetStats(): void {
    this.#peer.stats.reset();
  }

  resetConnectionStats(): void {
    for (const { stats } of this.#peer.clients.connections) stats.reset();
  }

  resetObserverStats(): void {
    this.#peer.member?.role?.resetObserverStats();
  }

  shedConnections(percentage: number): number {
    return this.#peer.clients.shed(percentage, this.#parts.random);
  }

  async endSession(
    id: Int64,
    by: Operator,
    { force = false }: { readonly force?: boolean } = {},
  ): Promise<SessionEnd> {
    const { config, clients } = this.#peer;
    const { clock, log } = this.#parts;
    const hasObserverMasters = (config.ensemble?.observerMasterPort ?? null) !== null;
    const wait = force ? 'none' : hasObserverMasters ? 'lease' : 'answer';
    const service = clients.current;
    const decides = service?.mode === 'leader' || service?.mode === 'standalone';
    let onEnded = (): void => {};
    const ended = new Promise<void>((resolve) => (onEnded = resolve));
    if (service?.sessions.end(id, onEnded, wait) !== true) return decides ? 'unknown' : 'notLeader';
    const hasLeases = !force && service?.mode === 'leader';
    const leaseMs = hasLeases ? longestSessionTimeoutMs(config) + config.tickTimeMs : 0;
    const hasEnded = await settledInTime(ended, leaseMs + END_SESSION_MS, clock);
    const result = hasEnded ? 'ended' : 'unconfirmed';
    const session = `0x${int64ToHex(id)}`;
    log.info({ session, ...by, result, force }, 'an operator ends a session');
    return result;
  }

  async rotateToken(by: Operator): Promise<TokenRotation> {
    const { config, secrets, member } = this.#peer;
    if (!secrets.usesToken) return 'configured';
    let pending = await member?.rotateToken();
    const isLocal = pending === undefined && member !== null;
    if (pending === undefined) {
      if (member !== null && isSharedToken(secrets.value.token)) return 'notLeader';
      const token = secrets.rotateToken(0);
      await new Promise<void>((resolve) => secrets.whenTokenTried(resolve));
      pending = secrets.storedToken === token ? [] : [config.serverId ?? 1];
    }
    this.#parts.log.info({ ...by, pending }, 'an operator has rotated the admin token');
    return { pending, isLocal };
  }

  setTraceMask(mask: Int64): void {
    this.#parts.reporter.traceMask = mask;
  }
}
