import type { ServerLine } from '../../../election/server-line.ts';
import { addressText } from '../../../health/address.ts';
import { epochOf, zxidToString } from '../../../protocol/zxid.ts';
import type { ConfStatus, QuorumStatus, ServingStatus } from '../../admin/server-status.ts';
import type { AdminCommand } from './admin-command.ts';
import { commandReply } from './command-reply.ts';
import { JsonNumber, type JsonObject } from './json-text.ts';
import { readingCommand, resettingCommand } from './reading-command.ts';

/** Commands about the ensemble. */
export const ENSEMBLE_COMMANDS: readonly AdminCommand[] = [
  readingCommand(['leader', 'lead'], ({ quorum, mode }) =>
    quorum === null
      ? { error: 'server is not initialized' }
      : { is_leader: mode === 'leader', ...leaderFields(quorum) },
  ),
  readingCommand(['observers', 'obsr'], ({ quorum }) => observerFields(quorum)),
  resettingCommand(['observer_connection_stat_reset', 'orst'], (host) => host.resetObserverStats()),
  readingCommand(['voting_view'], ({ quorum, conf }) => ({
    current_config: new Map(quorum === null ? [] : votingMembers(quorum, conf)),
  })),
  {
    names: ['zabstate'],
    needsServer: false,
    run: (_request, host) => {
      const status = host.status();
      const fields = status.serving ? zabFields(status) : NO_ZAB_STATE;
      return commandReply('zabstate', { fields });
    },
  },
];

const NO_ZAB_STATE: JsonObject = { voting: false, zabstate: '' };

function leaderFields({ leaderId, servers }: QuorumStatus): JsonObject {
  const hosts = servers.find(({ id }) => id === leaderId)?.addresses.map(({ host }) => host);
  return { leader_id: leaderId, leader_ip: (hosts ?? []).join('|') };
}

function observerFields(quorum: QuorumStatus | null): JsonObject {
  const observers = quorum?.observers ?? [];
  return {
    synced_observers: observers.length,
    observers: observers.map((observer) => ({
      remote_socket_address: `/${observer.remoteAddress}`,
      sid: observer.serverId,
      established: Math.floor(observer.establishedAtMs),
      queued_packets: observer.queuedCount,
      queued_packets_size: observer.queuedBytes,
      packets_received: observer.receivedCount,
      packets_sent: observer.sentCount,
      requests: observer.requestCount,
      last_zxid: JsonNumber.long(observer.lastZxid),
    })),
  };
}

function votingMembers(quorum: QuorumStatus, conf: ConfStatus): readonly [string, JsonObject][] {
  const voters = quorum.servers.filter(({ role }) => role === 'participant');
  return voters.map((line) => [
    `${line.id}`,
    {
      server_addresses: line.addresses.map(({ host, port }) => endpoint(host, port)),
      election_addresses: line.addresses.map((it) => endpoint(it.host, it.electionPort)),
      client_address: clientAddressOf(line, quorum, conf),
      learner_type: line.role,
    },
  ]);
}

/** Returns the client address of a member; empty if only that member knows it. */
function clientAddressOf(line: ServerLine, quorum: QuorumStatus, conf: ConfStatus): string {
  if (line.id === quorum.serverId) return endpoint(quorum.clientHost, conf.clientPort);
  return line.client === null ? '' : endpoint(line.client.host, line.client.port);
}

function zabFields(status: ServingStatus): JsonObject {
  const { quorum, conf, mode, lastProcessedZxid: zxid } = status;
  const line = quorum?.servers.find(({ id }) => id === quorum.serverId);
  if (quorum === null || line === undefined) return NO_ZAB_STATE;
  return {
    myid: quorum.serverId,
    is_leader: mode === 'leader',
    quorum_address: addressFields(line.addresses),
    election_address: addressFields(
      line.addresses.map(({ host, electionPort: port }) => ({ host, port })),
    ),
    client_address: endpoint(quorum.clientHost, conf.clientPort),
    voting: line.role === 'participant',
    last_zxid: zxidToString(zxid),
    zab_epoch: epochOf(zxid),
    zab_counter: zxid.lo >>> 0,
    zabstate: 'broadcast',
  };
}

type Address = { readonly host: string; readonly port: number };

/**
 * Returns the fields of Apache's MultipleAddresses. Apache's server tests which addresses can be
 * reached; this one reports all.
 */
function addressFields(addresses: readonly Address[]): JsonObject {
  const all = addresses.map(({ host, port }) => endpoint(host, port));
  const ports = [...new Set(addresses.map(({ port }) => port))];
  const [first = null] = all;
  return {
    empty: all.length === 0,
    all_addresses: all,
    wildcard_addresses: ports.map((port) => endpoint(null, port)),
    all_ports: ports,
    all_host_strings: addresses.map(({ host }) => host),
    reachable_address: first,
    all_reachable_addresses: all,
    all_reachable_addresses_or_all: all,
    reachable_or_one: first,
    one: first,
  };
}

/** @param host null for all interfaces */
function endpoint(host: string | null, port: number): string {
  return addressText({ host: host ?? '0.0.0.0', port });
}
