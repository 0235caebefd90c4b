import { addressText } from '../../../health/address.ts';
import type { CommandHost, Maintenance } from '../../admin/command-host.ts';
import type { ServerStatus } from '../../admin/server-status.ts';
import { operatorOf } from '../credentials.ts';
import type { HttpReply, HttpRequest } from '../http-message.ts';
import type { AdminCommand } from './admin-command.ts';
import { commandReply } from './command-reply.ts';
import type { JsonObject } from './json-text.ts';

/** Time over which `drain` closes connections by default. */
const DEFAULT_SECONDS = 10;
const MAX_SECONDS = 3600;
/** The request is valid, and the state of the server does not permit it. */
const CONFLICT = 409;

/** Commands that Apache ZooKeeper does not have. */
export const MAINTENANCE_COMMANDS: readonly AdminCommand[] = [
  changing('handover', async ({ query }, maintenance, status) => {
    const to = numberIn(query.get('to'), Number.MAX_SAFE_INTEGER);
    if (to === 'invalid')
      return refuse('handover', 'to is the number of a server, as in ?to=2', 400);
    const result = await maintenance.handOver(to);
    if ('refusal' in result) {
      const leads = status.serving && status.mode === 'leader';
      return refuse(
        'handover',
        result.refusal,
        CONFLICT,
        leads ? {} : leaderOf(status, maintenance),
      );
    }
    return commandReply('handover', { fields: { leader_id: result.leader, ms: result.ms } });
  }),
  changing('drain', async ({ query }, maintenance) => {
    const seconds = numberIn(query.get('seconds'), MAX_SECONDS) ?? DEFAULT_SECONDS;
    if (seconds === 'invalid') {
      return refuse('drain', `seconds is a whole number up to ${MAX_SECONDS}`, 400);
    }
    const clients = maintenance.drain(1000 * seconds);
    return commandReply('drain', { fields: { clients, seconds } });
  }),
  changing('undrain', async (_request, maintenance) => {
    maintenance.endDrain();
    return commandReply('undrain');
  }),
  changing('rebalance', async (_request, maintenance, status) => {
    const result = await maintenance.rebalance();
    if (result === null) {
      return refuse(
        'rebalance',
        'this server does not lead',
        CONFLICT,
        leaderOf(status, maintenance),
      );
    }
    const { servers, target, moving } = result;
    return commandReply('rebalance', { fields: { servers, target, moving } });
  }),
  { names: ['rotate_token'], needsServer: false, run: rotateToken },
];

async function rotateToken(request: HttpRequest, host: CommandHost): Promise<HttpReply> {
  const name = 'rotate_token';
  const result = await host.rotateToken(operatorOf(request));
  if (result === 'configured') {
    return refuse(name, 'the server uses http.tokenFile; replace that file on each member', 400);
  }
  if (result !== 'notLeader')
    return commandReply(name, { fields: { pending: result.pending, local: result.isLocal } });
  const leader = host.maintenance === null ? {} : leaderOf(host.status(), host.maintenance);
  const why = 'leader_id' in leader ? 'this server does not lead' : 'this server has no leader';
  return refuse(
    name,
    `the token is not replaced, and remains valid: ${why}; only a leader of this release can replace it`,
    CONFLICT,
    leader,
  );
}

/** Returns a command that changes the place of the leadership or of clients. */
function changing(
  name: string,
  run: (request: HttpRequest, maintenance: Maintenance, status: ServerStatus) => Promise<HttpReply>,
): AdminCommand {
  return {
    names: [name],
    needsServer: true,
    run: async (request, host: CommandHost) => {
      const { maintenance } = host;
      if (maintenance === null) {
        return refuse(name, 'this server is alone: there is no other server', CONFLICT);
      }
      return run(request, maintenance, host.status());
    },
  };
}

function refuse(name: string, error: string, status: number, fields: JsonObject = {}): HttpReply {
  return commandReply(name, { fields, error, status });
}

/** Returns who leads, so that the caller can ask that server. Its address is null if unknown. */
function leaderOf(status: ServerStatus, maintenance: Maintenance): JsonObject {
  if (!status.serving || status.quorum === null) return {};
  const { leaderId, servers } = status.quorum;
  const line = servers.find(({ id }) => id === leaderId);
  const client = line?.client ?? maintenance.clientPortOf(leaderId);
  const host = client?.host ?? line?.addresses[0]?.host;
  if (client === null || host === undefined) return { leader_id: leaderId, leader_address: null };
  return { leader_id: leaderId, leader_address: addressText({ host, port: client.port }) };
}

/** Returns a parameter; null if it is absent. */
function numberIn(text: string | null, max: number): number | null | 'invalid' {
  if (text === null) return null;
  return /^\d+$/.test(text) && Number(text) <= max ? Number(text) : 'invalid';
}
