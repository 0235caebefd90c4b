import type { Config } from '../../../../config/config-type.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import { listenHost, type ServerLine } from '../../../../election/membership/server-line.ts';
import type { MemberPorts } from '../../../../health/address.ts';
import { isLoopback } from '../../../../health/same-ensemble.ts';
import type { Membership } from '../membership.ts';
import type { RoleParts } from '../role.ts';
import { type AskWord, askVoter, type VoterReport } from './ask-voter.ts';
import { askSrvr, type ProbePorts } from './probe-round.ts';
import { hasData, SILENCE_MS, type StaticBootstrap } from './static-bootstrap.ts';

export type VoterDataParts = Pick<
  RoleParts,
  'config' | 'ensemble' | 'serverId' | 'replica' | 'clock'
> &
  ProbePorts & { readonly askWord: AskWord | undefined; readonly membership: Membership };

/** The replies of the other voters to a static member, for as long as that has no znodes. */
export class VoterData {
  hasVoted = false;
  readonly #parts: VoterDataParts;
  /** A report of data remains while its voter is silent: it must restart to become a member. */
  readonly #reports = new Map<ServerId, VoterReport>();
  readonly #voters: readonly ServerId[];
  readonly #startMs: number;

  constructor(parts: VoterDataParts) {
    this.#parts = parts;
    const { membership, ensemble, serverId, clock } = parts;
    const voters = [...membership.committed.voters].filter((id) => !ensemble.witnesses.has(id));
    this.#voters = voters.includes(serverId) ? voters.filter((id) => id !== serverId) : [];
    this.#startMs = clock.monotonicMs();
  }

  get bootstrap(): StaticBootstrap {
    const { replica, membership, ensemble, config, clock } = this.#parts;
    const { voters } = membership.committed;
    const ids = replica.hasZnodes ? [] : this.#voters.filter((id) => voters.has(id));
    return {
      voters: new Map(ids.map((id) => [id, this.#reports.get(id)])),
      hasVoted: this.hasVoted,
      elapsedMs: clock.monotonicMs() - this.#startMs,
      loadLimitMs: ensemble.initLimitTicks * config.tickTimeMs,
    };
  }

  /**
   * Returns the voters that must be asked again.
   *
   * @param hasJoined whether a server takes part in elections, which then deal with its data
   */
  questions(hasJoined: (id: ServerId) => boolean, hasLeader: boolean): readonly ServerId[] {
    return [...this.bootstrap.voters].flatMap(([id, report]) => {
      if (hasData(report)) return hasLeader ? [] : id;
      return report === undefined || (report.kind !== 'empty member' && !hasJoined(id)) ? id : [];
    });
  }

  /** Asks a voter on its election port and on its client port. */
  async ask(id: ServerId): Promise<void> {
    const { membership, config, askWord } = this.#parts;
    const { servers } = membership.committed;
    const line = servers.get(id)!;
    const ports = clientPortsOf(line, [...servers.values()], config);
    const report = await askVoter({
      probe: () => askSrvr(line, SILENCE_MS, this.#parts),
      word: async (word) => {
        const reply = ports && (await askWord?.(ports, word));
        return typeof reply === 'string' ? reply : '';
      },
    });
    const isConclusive = report.kind === 'znodes' || report.kind.startsWith('empty');
    if (isConclusive || !hasData(this.#reports.get(id))) this.#reports.set(id, report);
  }
}

/**
 * Returns where another server may accept clients; null if that is unknown. A port that its line
 * does not name is taken to be that of this server, unless several lines have that host.
 */
export function clientPortsOf(
  line: ServerLine,
  lines: readonly ServerLine[],
  { clientPort, secureClient, clientTls }: Config,
): MemberPorts | null {
  const hostOf = ({ addresses }: ServerLine): string =>
    listenHost(addresses[0]!.host) ?? 'localhost';
  // Servers on one machine can have the same ports at different loopback addresses.
  const nameOf = (it: ServerLine): string =>
    hostOf(it)
      .toLowerCase()
      .replace(/^localhost$/, '127.0.0.1');
  const hasOwnHost = lines.every((it) => it === line || nameOf(it) !== nameOf(line));
  const named = (line.client ?? line.secureClient)?.host ?? null;
  // The loopback address of another machine would lead to this one.
  if (named !== null && isLoopback(named) && !isLoopback(hostOf(line))) {
    return null;
  }
  const host = named ?? hostOf(line);
  const port = line.client?.port ?? (hasOwnHost ? clientPort : 0);
  const securePort = line.secureClient?.port ?? (hasOwnHost ? (secureClient?.port ?? 0) : 0);
  const plain = port > 0 ? { host, port } : null;
  const shared = clientTls?.isOnClientPort === true ? plain : null;
  const secure =
    securePort > 0 ? { host: line.secureClient?.host ?? host, port: securePort } : shared;
  return plain === null && secure === null ? null : { plain, secure };
}
