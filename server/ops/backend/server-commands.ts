import type { Int64 } from 'jute-ts';
import type { Config } from '../../../config/config-type.ts';
import type { FourLetterWord } from '../../../config/four-letter-words.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { addressText } from '../../../health/address.ts';
import type { MemberReport } from '../../../health/member-report.ts';
import type { Log } from '../../../lib/log.ts';
import { settledInTime } from '../../../lib/settled-in-time.ts';
import { MEMBERS } from '../../../protocol/admin-words.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import type { ClientService } from '../../clients/connection/client-service.ts';
import { isSharedToken } from '../../clients/secrets/admin-token.ts';
import type { SecretStore } from '../../clients/secrets/secret-store.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { Clock } from '../../ports.ts';
import type { Member } from '../../replica/role/member.ts';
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
import { wordNames } from '../http/public-names.ts';
import type { Users } from '../http/users.ts';
import type { StatusReporter } from './status-reporter.ts';

export type ServerCommandsParts = {
  readonly config: Config;
  readonly reporter: StatusReporter;
  readonly stats: ServerStats;
  readonly clients: ClientService;
  readonly users: Users;
  readonly secrets: SecretStore;
  /** Null for a standalone server. */
  readonly member: Member | null;
  /** Returns the reply to `memb`; null for a standalone server. */
  readonly memberReport: () => MemberReport | null;
  readonly transfers: DatabaseTransfers;
  /** Null if the audit log is disabled. */
  readonly audit: AuditOutput | null;
  readonly clock: Clock;
  readonly log: Log;
  /** Uniform in [0, 1). */
  readonly random: () => number;
};

/** Time that `endSession` waits for the commit, after the leases of the session. */
const END_SESSION_MS = 5000;

/** Executes four-letter words and commands by HTTP. */
export class ServerCommands implements CommandHost {
  readonly #parts: ServerCommandsParts;

  constructor(parts: ServerCommandsParts) {
    this.#parts = parts;
  }

  /**
   * Executes a four-letter word, and returns its reply.
   *
   * @param argument the eight bytes after `stmk`
   */
  executeWord(word: FourLetterWord, argument: Buffer | undefined): string {
    const report = word === MEMBERS ? this.#parts.memberReport() : null;
    if (report !== null) return `${JSON.stringify(report)}\n`;
    if (word === 'srst') this.resetStats();
    if (word === 'crst') this.resetConnectionStats();
    if (word === 'stmk' && argument !== undefined) {
      this.setTraceMask({ hi: argument.readInt32BE(0), lo: argument.readInt32BE(4) });
    }
    const { reporter, config, users } = this.#parts;
    return fourLetterWord(word, reporter.status(), wordNames(config, users));
  }

  status(): ServerStatus {
    return this.#parts.reporter.statusOfRole();
  }

  get settings(): Config['given'] {
    return this.#parts.config.given;
  }

  get transfers(): DatabaseTransfers {
    return this.#parts.transfers;
  }

  get maintenance(): Maintenance | null {
    const { member, clients } = this.#parts;
    if (member === null) return null;
    return {
      handOver: (to) => member.handOvers.request(to === null ? null : toServerId(to)),
      drain: (overMs) => {
        const count = clients.moves.clientCount;
        clients.moves.drain(overMs);
        return count;
      },
      endDrain: () => clients.moves.endDrain(),
      rebalance: () => member.balanceClients(),
      otherLeader: () => this.#otherLeader(),
    };
  }

  #otherLeader(): ReturnType<Maintenance['otherLeader']> {
    const status = this.status();
    if (!status.serving || status.quorum === null || status.mode === 'leader') return null;
    const { leaderId, servers } = status.quorum;
    const line = servers.find(({ id }) => id === leaderId);
    const told = this.#parts.memberReport()?.addresses.find(({ id }) => id === leaderId);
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
    this.#parts.stats.reset();
  }

  resetConnectionStats(): void {
    for (const { stats } of this.#parts.clients.connections) stats.reset();
  }

  resetObserverStats(): void {
    this.#parts.member?.role?.resetObserverStats();
  }

  shedConnections(percentage: number): number {
    return this.#parts.clients.shed(percentage, this.#parts.random);
  }

  async endSession(
    id: Int64,
    by: Operator,
    { force = false }: { readonly force?: boolean } = {},
  ): Promise<SessionEnd> {
    const { config, clients, clock, log } = this.#parts;
    const hasObserverMasters = (config.ensemble?.observerMasterPort ?? null) !== null;
    const wait = force ? 'none' : hasObserverMasters ? 'lease' : 'answer';
    const service = clients.current;
    const decides = service?.mode === 'leader' || service?.mode === 'standalone';
    let onEnded = (): void => {};
    const ended = new Promise<void>((resolve) => (onEnded = resolve));
    if (service?.sessions.end(id, onEnded, wait) !== true) return decides ? 'unknown' : 'notLeader';
    const hasLeases = !force && service?.mode === 'leader';
    const leaseMs = hasLeases ? config.maxSessionTimeoutMs + config.tickTimeMs : 0;
    const hasEnded = await settledInTime(ended, leaseMs + END_SESSION_MS, clock);
    const result = hasEnded ? 'ended' : 'unconfirmed';
    const session = `0x${int64ToHex(id)}`;
    log.info({ session, ...by, result, force }, 'an operator ends a session');
    return result;
  }

  async rotateToken(by: Operator): Promise<TokenRotation> {
    const { config, secrets, member, log } = this.#parts;
    if (!secrets.usesToken) return 'configured';
    let pending = await member?.rotateToken();
    const isLocal = pending === undefined && member !== null;
    if (pending === undefined) {
      if (member !== null && isSharedToken(secrets.value.token)) return 'notLeader';
      const token = secrets.rotateToken(0);
      await new Promise<void>((resolve) => secrets.whenTokenTried(resolve));
      pending = secrets.storedToken === token ? [] : [config.serverId ?? 1];
    }
    log.info({ ...by, pending }, 'an operator has rotated the admin token');
    return { pending, isLocal };
  }

  setTraceMask(mask: Int64): void {
    this.#parts.reporter.setTraceMask(mask);
  }
}
