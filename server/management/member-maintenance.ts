import { toServerId } from '../../election/server-id.ts';
import type { ListeningPort, MemberReport } from '../../health/member-report.ts';
import type { Maintenance } from '../admin/command-host.ts';
import type { ClientService } from '../connection/client-service.ts';
import type { Member } from '../role/member.ts';

/** Moves the leadership and the clients of a member of an ensemble to other members. */
export class MemberMaintenance implements Maintenance {
  readonly #member: Member;
  readonly #clients: ClientService;
  readonly #report: () => MemberReport | null;

  constructor(member: Member, clients: ClientService, report: () => MemberReport | null) {
    this.#report = report;
    this.#member = member;
    this.#clients = clients;
  }

  handOver(to: number | null): ReturnType<Maintenance['handOver']> {
    return this.#member.handOvers.request(to === null ? null : toServerId(to));
  }

  drain(overMs: number): number {
    const { moves } = this.#clients;
    const count = moves.clientCount;
    moves.drain(overMs);
    return count;
  }

  rebalance(): ReturnType<Maintenance['rebalance']> {
    return this.#member.balanceClients();
  }

  clientPortOf(id: number): ListeningPort | null {
    return this.#report()?.addresses.find((it) => it.id === id)?.plain ?? null;
  }

  endDrain(): void {
    this.#clients.moves.endDrain();
  }
}
