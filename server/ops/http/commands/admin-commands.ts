import type { FourLetterWord } from '../../../../config/four-letter-words.ts';
import { unlessThrown } from '../../../../lib/error-code.ts';
import { NOT_SERVING } from '../../../../protocol/admin-words.ts';
import { zxidToString } from '../../../../protocol/zxid.ts';
import type { BufferStats } from '../../../metrics/buffer-stats.ts';
import type { ShownNames } from '../../../metrics/shown-names.ts';
import type { ServingStatus } from '../../../server-status.ts';
import { type Access, ALL_DATA, BEYOND_WORD, DETAILS, STATUS } from '../../admin/access.ts';
import { ACTION_NAMES, type ActionName, actionOf, perform } from '../../admin/actions.ts';
import type { CommandHost } from '../../admin/command-host.ts';
import { operatorOf } from '../credentials.ts';
import type { HttpReply, HttpRequest } from '../http-message.ts';
import type { CommandOutcome } from './command-reply.ts';
import * as own from './configuration-commands.ts';
import { connectionFields, connectionLists, consFields } from './connection-commands.ts';
import * as ensemble from './ensemble-commands.ts';
import { JsonNumber, type JsonObject, type JsonValue } from './json-text.ts';
import * as tree from './tree-commands.ts';

/** A command of the AdminServer, `/commands/<name>`. */
export type AdminCommand = Handler & {
  /** The name in replies, then the aliases. */
  readonly names: readonly [string, ...string[]];
  readonly access: Access;
  /** The four-letter word that shows or does the same; null if there is none. */
  readonly word: FourLetterWord | null;
};

type Handler = {
  readonly method: 'GET' | 'POST';
  /** Whether the server must be serving clients; otherwise the reply says that it does not. */
  readonly needsServer: boolean;
  /** `names` says what the metrics in the reply may name. */
  run(host: CommandHost, request: HttpRequest, names: ShownNames): Awaitable<CommandOutcome>;
};

type Awaitable<T> = T | Promise<T>;

/** The longest useful body of `shed_connections` has about 20 bytes. */
const MAX_BODY_BYTES = 10_000;

/** The commands of Apache ZooKeeper, and the operator actions. */
export const COMMANDS: readonly AdminCommand[] = [
  row(['configuration', 'conf', 'config'], DETAILS, 'conf', reads(own.confFields)),
  row(['connections', 'cons'], DETAILS, 'cons', reads(consFields)),
  row(['dirs'], STATUS, 'dirs', reads(own.dirsFields)),
  row(['dump'], DETAILS, 'dump', reads(tree.dumpFields)),
  row(['environment', 'env', 'envi'], DETAILS, 'envi', always(own.environmentFields)),
  row(['get_trace_mask', 'gtmk'], STATUS, 'gtmk', always(own.traceMaskFields)),
  row(['hash'], DETAILS, 'hash', reads(tree.hashFields)),
  row(['is_read_only', 'isro'], STATUS, 'isro', reads(own.readOnlyFields)),
  row(['last_snapshot', 'lsnp'], STATUS, 'srvr', reads(tree.lastSnapshotFields)),
  row(['leader', 'lead'], STATUS, 'memb', reads(ensemble.leaderFields)),
  // deviates: Apache's server fails with status 500 while it does not serve.
  row(['monitor', 'mntr'], STATUS, 'mntr', reads(monitorFields)),
  row(['observers', 'obsr'], DETAILS, 'cons', reads(ensemble.observerFields)),
  row(
    ['ruok'],
    STATUS,
    'ruok',
    reads(() => ({})),
  ),
  row(['server_stats', 'srvr'], STATUS, 'srvr', reads(srvrFields)),
  row(['stats', 'stat'], STATUS, 'stat', reads(statFields)),
  row(['voting_view'], STATUS, 'memb', reads(ensemble.votingFields)),
  row(['watch_summary', 'wchs'], STATUS, 'wchs', reads(tree.wchsFields)),
  row(['watches', 'wchc'], DETAILS, 'wchc', reads(tree.wchcFields, watchListProblem)),
  row(['watches_by_path', 'wchp'], DETAILS, 'wchp', reads(tree.wchpFields, watchListProblem)),
  row(['zabstate'], STATUS, 'memb', always(ensemble.zabFields)),
  row(['connection_stat_reset', 'crst'], BEYOND_WORD, 'crst', resets('resetConnectionStats')),
  row(['initial_configuration', 'icfg'], BEYOND_WORD, 'conf', serves('GET', own.settingsReply)),
  row(
    ['observer_connection_stat_reset', 'orst'],
    BEYOND_WORD,
    'crst',
    resets('resetObserverStats'),
  ),
  row(['set_trace_mask', 'stmk'], BEYOND_WORD, 'stmk', always(own.setTraceMask)),
  row(['stat_reset', 'srst'], BEYOND_WORD, 'srst', resets('resetStats')),
  row(['system_properties', 'sysp'], BEYOND_WORD, 'envi', always(own.propertyFields)),
  row(['snapshot', 'snap'], ALL_DATA, null, serves('GET', snapshot)),
  row(['restore', 'rest'], ALL_DATA, null, serves('POST', restore)),
  // Apache ZooKeeper 3.9 does not have this command; it is that of its main branch.
  row(['shed_connections', 'shed'], ALL_DATA, null, serves('POST', shedConnections)),
  ...ACTION_NAMES.map(actionCommand),
];

/** Commands of the AdminServer by each of their names. */
export const ADMIN_COMMANDS: ReadonlyMap<string, AdminCommand> = new Map(
  COMMANDS.flatMap((command) => command.names.map((name) => [name, command] as const)),
);

/** Returns the page of `/commands`, with a link to each command. */
export function commandList(commandUrl: string): HttpReply {
  const names = COMMANDS.map(({ names: [name] }) => name).sort();
  const links = names.map((name) => `<a href="${commandUrl}/${name}">${name}</a>\n<br/>\n`);
  return {
    status: 200,
    headers: { 'content-type': 'text/html; charset=utf-8' },
    body: links.join(''),
  };
}

function row(
  names: AdminCommand['names'],
  access: Access,
  word: AdminCommand['word'],
  handler: Handler,
): AdminCommand {
  return { names, access, word, ...handler };
}

function actionCommand(name: ActionName): AdminCommand {
  const { parameters, needs, access } = actionOf(name);
  const run: Handler['run'] = (host, request) => {
    const args = Object.entries(parameters).map(([key, { fromText }]) => {
      const text = request.query.get(key);
      return [key, text === null ? undefined : fromText(text)];
    });
    return perform({ name, args: Object.fromEntries(args) }, host, operatorOf(request));
  };
  return row([name], access, null, { method: 'POST', needsServer: needs !== 'nothing', run });
}

function serves(method: Handler['method'], run: Handler['run']): Handler {
  return { method, needsServer: true, run };
}

/** Answers whether or not the server serves clients. */
function always(fieldsOf: (host: CommandHost, request: HttpRequest) => JsonObject): Handler {
  const run: Handler['run'] = (host, request) => ({ fields: fieldsOf(host, request) });
  return { method: 'GET', needsServer: false, run };
}

/** Shows a part of the status of a serving server, unless `problemOf` returns an error. */
function reads(
  fieldsOf: (status: ServingStatus, shown: ShownNames) => JsonObject,
  problemOf?: (status: ServingStatus) => string | undefined,
): Handler {
  return serves('GET', (host, _request, shown) => {
    const status = host.status();
    // The server can stop serving after the caller has checked it.
    if (!status.serving) return { error: NOT_SERVING };
    const error = problemOf?.(status);
    return error === undefined ? { fields: fieldsOf(status, shown) } : { error };
  });
}

function resets(method: keyof CommandHost & `reset${string}`): Handler {
  return serves('GET', (host) => {
    host[method]();
    return {};
  });
}

function watchListProblem({ watches }: ServingStatus): string | undefined {
  return watches.listProblem;
}

async function snapshot(host: CommandHost, { query }: HttpRequest): Promise<CommandOutcome> {
  const taken = await host.transfers.takeSnapshot();
  if ('reason' in taken) return { error: taken.reason, status: taken.status };
  const headers = { last_zxid: zxidToString(taken.zxid), snapshot_size: `${taken.bytes}` };
  if ((query.get('streaming') ?? 'true').toLowerCase() !== 'true') return { headers };
  const ofFile = { 'content-type': 'application/octet-stream', 'content-length': `${taken.bytes}` };
  return { headers: { ...headers, ...ofFile }, file: taken.read() };
}

async function restore(host: CommandHost, { body, query }: HttpRequest): Promise<CommandOutcome> {
  const areClientsStopped = query.get('clients_stopped') === 'true';
  const restored = await host.transfers.restore(body, { areClientsStopped });
  if ('reason' in restored) return { error: restored.reason, status: restored.status };
  return { fields: { last_zxid: JsonNumber.long(restored.zxid) } };
}

/** Closes a part of the connections, so that their clients move to other servers. */
async function shedConnections(host: CommandHost, { body }: HttpRequest): Promise<CommandOutcome> {
  const percentage = await readPercentage(body);
  if (typeof percentage === 'string') return { error: percentage, status: 400 };
  const count = host.shedConnections(percentage);
  return { fields: { percentage_requested: percentage, connections_shed: count } };
}

/** Returns the percentage in `{"percentage": 25}`, or why there is none. */
async function readPercentage(body: AsyncIterable<Uint8Array>): Promise<number | string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > MAX_BODY_BYTES) return 'Request body is too long; send {"percentage": 25}';
    chunks.push(chunk);
  }
  if (bytes === 0) return 'Request body is required: {"percentage": 25}';
  const value: unknown = unlessThrown(() => JSON.parse(Buffer.concat(chunks).toString()), null);
  if (typeof value !== 'object' || value === null) {
    return 'Invalid JSON or failed to read request body; send {"percentage": 25}';
  }
  if (!('percentage' in value)) return 'Missing required parameter: percentage';
  const { percentage } = value;
  const isValid = Number.isInteger(percentage) && Number(percentage) >= 0;
  if (!isValid || Number(percentage) > 100) return 'Percentage must be between 0 and 100';
  return Number(percentage);
}

/** The replies about traffic and metrics. */
function statFields(status: ServingStatus, shown: ShownNames): JsonObject {
  const connections = shown.clients ? status.connections : [];
  return { ...srvrFields(status), ...connectionLists(connections, connectionFields) };
}

function srvrFields(status: ServingStatus): JsonObject {
  const { stats, member, conf } = status;
  const clientResponse = bufferFields(stats.clientResponse);
  return {
    version: status.version,
    read_only: status.mode === 'read-only',
    server_stats: {
      packets_sent: stats.packetsSent,
      packets_received: stats.packetsReceived,
      fsync_threshold_exceed_count: stats.slowSyncCount,
      client_response_stats: clientResponse,
      data_dir_size: conf.dataDirBytes,
      log_dir_size: conf.dataLogDirBytes,
      provider_null: false,
      last_processed_zxid: JsonNumber.long(status.lastProcessedZxid),
      outstanding_requests: status.outstandingRequestCount,
      server_state: status.mode,
      avg_latency: JsonNumber.double(stats.latencyMs.average),
      max_latency: Math.floor(stats.latencyMs.max),
      min_latency: Math.floor(stats.latencyMs.min),
      num_alive_client_connections: status.connections.length,
      uptime: Math.floor(status.uptimeMs),
      auth_failed_count: stats.authFailedCount,
      // Apache's names.
      non_mtlsremote_conn_count: stats.nonMtlsRemoteConnectionCount,
      non_mtlslocal_conn_count: stats.nonMtlsLocalConnectionCount,
    },
    client_response: clientResponse,
    ...(member?.proposals && { proposal_stats: bufferFields(member.proposals) }),
    node_count: status.nodeCount,
  };
}

function bufferFields({ lastBytes, minBytes, maxBytes }: BufferStats): JsonObject {
  return { last_buffer_size: lastBytes, min_buffer_size: minBytes, max_buffer_size: maxBytes };
}

function monitorFields(status: ServingStatus, names: ShownNames): JsonObject {
  const { version, mode, member, metrics } = status;
  const fields: Record<string, JsonValue> = { version, server_state: mode };
  if (member !== null) {
    fields['peer_state'] = member.peerState;
    if (member.observerMasterId !== null) fields['observer_master_id'] = member.observerMasterId;
  }
  metrics.dump((name, value, kind) => {
    fields[name] = kind === 'double' ? JsonNumber.double(value) : value;
  }, names);
  return fields;
}
