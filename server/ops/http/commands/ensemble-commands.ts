/** The replies about the ensemble. */
import type { ServerLine } from '../../../../election/membership/server-line.ts';
import { type Address, addressText } from '../../../../health/address.ts';
import { epochOf, zxidToString } from '../../../../protocol/zxid.ts';
import type { ConfStatus, QuorumStatus, ServingStatus } from '../../../server-status.ts';
import type { CommandHost } from '../../admin/command-host.ts';
import { JsonNumber, type JsonObject } from './json-text.ts';

const NO_ZAB_STATE: JsonObject = { voting: false, zabstate: '' };

export function leaderFields({ quorum, mode }: ServingStatus): JsonObject {
  if (quorum === null) return { error: 'server is not initialized' };
  const { leaderId, servers } = quorum;
  const hosts = servers.find(({ id }) => id === leaderId)?.addresses.map(({ host }) => host);
  return { is_leader: mode === 'leader', leader_id: leaderId, leader_ip: (hosts ?? []).join('|') };
}

export function observerFields({ quorum }: ServingStatus): JsonObject {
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

export function votingFields({ quorum, conf }: ServingStatus): JsonObject {
  return { current_config: new Map(quorum === null ? [] : votingMembers(quorum, conf)) };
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

export function zabFields(host: CommandHost): JsonObject {
  const status = host.status();
  if (!status.serving) return NO_ZAB_STATE;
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
