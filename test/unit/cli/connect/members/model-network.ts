/** A model of ensembles that answers the questions of commands, in virtual time. */

import { compareSettings, type SettingValues } from '../../../../../config/shared-settings.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../election/membership/server-id.ts';
import { type Address, addressText } from '../../../../../health/address.ts';
import type { EnsemblePorts, SessionFacts } from '../../../../../health/ensemble-ports.ts';
import type { MemberReport } from '../../../../../health/member-report.ts';
import type { NoReply } from '../../../../../health/srvr-answer.ts';
import { NOT_SERVING, notWhitelisted } from '../../../../../protocol/admin-words.ts';

/** `apache` permits all words; `apache, srvr` has the default whitelist. */
export type ModelKind = 'okapi' | 'apache' | 'apache, srvr';
export const MODEL_KINDS: readonly ModelKind[] = ['okapi', 'apache', 'apache, srvr'];

export type ModelServer = {
  readonly id: number;
  readonly address: Address;
  readonly ensemble: ModelEnsemble;
  state: 'up' | 'down' | 'looking';
  isWitness: boolean;
  settings: SettingValues;
  withholdsKeeperFlags?: true;
  /** Further lines of the reply to `srvr`. */
  remarks?: string;
  clientPortAddress?: string;
  hasClientPortKey?: true;
  startedMs: number;
  receivedCount: number;
};

const SETTINGS = {
  tickTime: '2000',
  initLimit: '10',
  syncLimit: '5',
  extendedTypesEnabled: 'true',
};

export class ModelEnsemble {
  readonly kind: ModelKind;
  readonly epochId: string;
  readonly servers: ModelServer[] = [];
  config: QuorumConfig;
  leaderId: number;

  constructor(kind: ModelKind, lines: readonly string[], epochId: string) {
    this.kind = kind;
    this.epochId = epochId;
    this.config = QuorumConfig.parse([...lines, 'version=100000000'].join('\n'));
    this.leaderId = Math.min(...this.config.voters);
  }

  add(id: number, address: Address): ModelServer {
    const facts = { isWitness: false, settings: SETTINGS, startedMs: -60_000, receivedCount: 1000 };
    const server: ModelServer = { id, address, ensemble: this, state: 'up', ...facts };
    this.servers.push(server);
    return server;
  }

  server(id: number): ModelServer {
    return this.servers.find((it) => it.id === id)!;
  }

  /** Returns the `Mode:` of a server; null if it does not serve. */
  roleOf(server: ModelServer): string | null {
    const up = this.servers.filter(({ state }) => state === 'up');
    const hasQuorum = this.config.verifier.containsQuorum(
      new Set(up.map(({ id }) => toServerId(id))),
    );
    if (server.state !== 'up' || !hasQuorum) return null;
    const votes = ({ id }: ModelServer): boolean => this.config.voters.has(toServerId(id));
    const candidates = up.filter((it) => votes(it) && !it.isWitness);
    if (!candidates.some(({ id }) => id === this.leaderId)) this.leaderId = candidates[0]?.id ?? -1;
    if (server.id === this.leaderId) return 'leader';
    if (server.isWitness) return 'witness';
    return votes(server) ? 'follower' : 'observer';
  }

  get learners(): readonly ModelServer[] {
    return this.servers.filter((it) => ![null, 'leader'].includes(this.roleOf(it)));
  }
}

export class ModelNetwork implements EnsemblePorts {
  readonly usesTls = false;
  readonly ensembles: ModelEnsemble[] = [];
  nowMs = 0;
  /** Called at each pause. */
  onTime: () => void = () => {};

  /**
   * Adds an ensemble whose servers all run. Without a client port in its line, a server has the
   * port 2181, or 2180 plus its id on localhost.
   */
  add(kind: ModelKind, lines: readonly string[]): ModelEnsemble {
    const ensemble = new ModelEnsemble(kind, lines, `0000000${this.ensembles.length}`);
    for (const { id, addresses, client } of ensemble.config.servers.values()) {
      const { host } = addresses[0]!;
      ensemble.add(id, { host, port: client?.port ?? (host === 'localhost' ? 2180 + id : 2181) });
    }
    this.ensembles.push(ensemble);
    return ensemble;
  }

  readonly pause = async (ms: number): Promise<void> => {
    this.nowMs += ms;
    this.onTime();
  };

  async askWord(address: Address, word: string): Promise<string | NoReply> {
    const server = this.#at(address);
    if (server === undefined) return { kind: 'refused' };
    const { ensemble, id, settings } = server;
    const role = ensemble.roleOf(server);
    server.receivedCount++;
    if (word === 'memb') return ensemble.kind === 'okapi' ? JSON.stringify(reportOf(server)) : '';
    if (word === 'load') return '';
    if (word !== 'srvr' && ensemble.kind === 'apache, srvr') return notWhitelisted(word);
    if (role === null) return `${NOT_SERVING}\n`;
    if (word === 'conf') {
      const limits = (['tickTime', 'initLimit', 'syncLimit'] as const).map(
        (key) => `${key}=${settings[key]}\n`,
      );
      return `dataDir=/data/${id}/version-2\nserverId=${id}\n${limits.join('')}membership: \n${ensemble.config.text}`;
    }
    if (word === 'mntr') {
      const count = ensemble.learners.filter((it) => ensemble.roleOf(it) === 'follower').length;
      return `zk_uptime\t${this.nowMs - server.startedMs}\nzk_synced_followers\t${count}\nzk_synced_non_voting_followers\t0\n`;
    }
    const version = ensemble.kind === 'okapi' ? '3.9.5-okapi.0.1.0' : '3.9.5';
    return `Zookeeper version: ${version}, built\nLatency min/avg/max: 0/0.44/9\nReceived: ${server.receivedCount}\nConnections: 1201\nZxid: 0x200000064\nMode: ${role}\n${server.remarks ?? ''}`;
  }

  async askSession(address: Address): Promise<SessionFacts | null> {
    const server = this.#at(address);
    if (server === undefined || server.ensemble.roleOf(server) === null) return null;
    return { idByte: server.id % 256, members: server.ensemble.config.text };
  }

  async askHttp(): Promise<null> {
    return null;
  }

  #at(address: Address): ModelServer | undefined {
    const servers = this.ensembles.flatMap((it) => it.servers);
    return servers.find(
      (it) => it.state !== 'down' && addressText(it.address) === addressText(address),
    );
  }
}

/** Returns lines for `zk1`, `zk2` and so on, with client ports. */
export function linesOf(...ids: readonly number[]): string[] {
  return ids.map((id) => `server.${id}=zk${id}:2888:3888;2181`);
}

/** Returns lines on one machine, without client ports. */
export function localLinesOf(...ids: readonly number[]): string[] {
  return ids.map((id) => `server.${id}=localhost:288${id}:388${id}`);
}

export function addressesOf(text: string): Address[] {
  return text
    .split(',')
    .map((it) => ({ host: it.split(':')[0]!, port: Number(it.split(':')[1] ?? 2181) }));
}

function reportOf(server: ModelServer): MemberReport {
  const { ensemble, id, settings } = server;
  const mode = ensemble.roleOf(server);
  const instanceOf = (it: ModelServer): string => `${addressText(it.address)} ${it.startedMs}`;
  return {
    id,
    instance: instanceOf(server),
    mode,
    leaderId: mode === null ? null : ensemble.leaderId,
    epochIds: `2:${ensemble.epochId}`,
    members: ensemble.config.text,
    witnesses: ensemble.servers.filter((it) => it.isWitness).map((it) => it.id),
    addresses: ensemble.servers
      .filter(({ state }) => state === 'up')
      .map((it) => ({
        id: it.id,
        plain: { host: it.clientPortAddress ?? null, port: it.address.port },
        secure: null,
      })),
    learners: (mode === 'leader' ? ensemble.learners : []).map((it) => ({
      id: it.id,
      isObserver: ensemble.roleOf(it) === 'observer',
      isWitness: it.isWitness,
      instance: instanceOf(it),
      differences: compareSettings(it.settings, settings),
    })),
    settings: { ...settings, observerMasterPort: '0' },
    ...(server.hasClientPortKey && { hasClientPortKey: true }),
    ...(server.withholdsKeeperFlags && { withholdsKeeperFlags: true }),
  };
}
