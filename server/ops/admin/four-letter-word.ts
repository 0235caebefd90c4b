import type { FourLetterWord } from '../../../config/four-letter-words.ts';
import { escapeUnprintable } from '../../../lib/client-text.ts';
import { NOT_SERVING } from '../../../protocol/admin-words.ts';
import { compareInt64, INT64_ZERO, int64ToHex } from '../../../protocol/int64.ts';
import { restoreWaitText, unappliedLines } from '../../../protocol/word-replies.ts';
import { toHex } from '../../../subtree/api/api-json.ts';
import { ALL_NAMES, type ShownNames } from '../../metrics/shown-names.ts';
import type {
  ConfStatus,
  ConnectionSessionStatus,
  ConnectionStatus,
  ExpiryBucket,
  NotServingStatus,
  ServerStatus,
  ServingStatus,
  WatchStatus,
} from '../../server-status.ts';
import { int64ToDecimal, javaDate, javaDouble, javaSocketAddress } from './java-format.ts';

type Reply<Status> = (status: Status, names: ShownNames) => string;

/**
 * Folder of snapshots and logs below the configured directories (on-disk format 2), for both
 * servers.
 */
const VERSION_DIR = 'version-2';

/** The reply to each word of `config/four-letter-words.ts`. */
const REPLIES: Readonly<Record<FourLetterWord, Reply<ServerStatus>>> = {
  ruok: () => 'imok',
  srvr: ifServing((status) => head(status) + body(status)),
  stat: ifServing(statWord),
  mntr: ifServing(mntrWord),
  conf: ifServing(({ conf }) => confWord(conf)),
  isro: isroWord,
  cons: ifServing(consWord),
  wchs: ifServing(({ watches }) => wchsWord(watches)),
  dirs: ifServing(({ conf }) => dirsWord(conf)),
  envi: enviWord,
  crst: ifServing(() => 'Connection stats reset.\n'),
  srst: ifServing(() => 'Server stats reset.\n'),
  dump: ifServing(dumpWord),
  wchc: ifServing(({ watches }) => wchcWord(watches)),
  wchp: ifServing(({ watches }) => wchpWord(watches)),
  // As in Apache's server, this refusal has no newline.
  hash: (status) => (status.serving ? hashWord(status) : NOT_SERVING),
  gtmk: ({ traceMask }) => int64ToDecimal(traceMask),
  stmk: ({ traceMask }) => int64ToDecimal(traceMask),
  // `ClientService` answers it.
  ftfl: () => '',
  load: (status) => (status.serving ? '' : (status.loading ?? '')),
  zxid: (status) => (status.serving ? '' : positionWord(status)),
  // `ServerCommands` answers it on a member.
  memb: () => '',
};

/**
 * Returns the whole reply to a four-letter word, after which the server closes the connection.
 *
 * This function only reads `status`. The caller executes `srst`, `crst` and `stmk` (whose mask
 * follows in eight more bytes) before.
 *
 * @param names what `mntr` and `stat` may name
 */
export function fourLetterWord(
  name: FourLetterWord,
  status: ServerStatus,
  names: ShownNames = ALL_NAMES,
): string {
  return REPLIES[name](status, names);
}

function ifServing(reply: Reply<ServingStatus>): Reply<ServerStatus> {
  return (status, names) => (status.serving ? reply(status, names) : `${NOT_SERVING}\n`);
}

function isroWord(status: ServerStatus): string {
  if (!status.serving || status.mode === 'witness') return 'null';
  return status.mode === 'read-only' ? 'ro' : 'rw';
}

function positionWord({ position }: NotServingStatus): string {
  if (position === null) return '';
  return `epoch=${position.epoch}\nzxid=0x${int64ToHex(position.zxid)}\n`;
}

function enviWord(status: ServerStatus): string {
  const lines = status.environment.map(([name, value]) => `${name}=${value}\n`);
  return `Environment:\n${lines.join('')}`;
}

/** Renders `conf`: the configuration of the running server. */
function confWord(conf: ConfStatus): string {
  const lines = [
    `clientPort=${conf.clientPort}`,
    `secureClientPort=${conf.secureClientPort ?? -1}`,
    `dataDir=${conf.dataDir}/${VERSION_DIR}`,
    `dataDirSize=${conf.dataDirBytes}`,
    `dataLogDir=${conf.dataLogDir}/${VERSION_DIR}`,
    `dataLogSize=${conf.dataLogDirBytes}`,
    `tickTime=${conf.tickTimeMs}`,
    `maxClientCnxns=${conf.maxClientCnxns}`,
    `minSessionTimeout=${conf.minSessionTimeoutMs}`,
    `maxSessionTimeout=${conf.maxSessionTimeoutMs}`,
    `clientPortListenBacklog=${conf.listenBacklog ?? -1}`,
    `serverId=${conf.serverId}`,
  ];
  const { ensemble } = conf;
  if (ensemble === null) return `${lines.join('\n')}\n`;
  lines.push(
    `initLimit=${ensemble.initLimitTicks}`,
    `syncLimit=${ensemble.syncLimitTicks}`,
    // FastLeaderElection, the only remaining algorithm.
    'electionAlg=3',
    `electionPort=${ensemble.electionPort}`,
    `quorumPort=${ensemble.quorumPort}`,
    `peerType=${ensemble.isObserver ? 1 : 0}`,
  );
  const text = `${lines.join('\n')}\n`;
  // As in Apache's reply, the text of the configuration has no final line feed.
  return ensemble.membership === null ? text : `${text}membership: \n${ensemble.membership}`;
}

/** Renders `dirs`: the size of the data directories in bytes. */
function dirsWord(conf: ConfStatus): string {
  return `datadir_size: ${conf.dataDirBytes}\nlogdir_size: ${conf.dataLogDirBytes}\n`;
}

/** Renders `dump`: sessions by expiry, ephemeral nodes by session, connections by expiry. */
function dumpWord(status: ServingStatus): string {
  return (
    `SessionTracker dump:\n${sessions(status)}` +
    `ephemeral nodes dump:\n${ephemerals(status.ephemerals)}` +
    `Connections dump:\nConnections ${sets(status.connectionExpiry, connection)}`
  );
}

/** A learner does not expire the sessions of the ensemble, and only lists them. */
function sessions({ sessionExpiry, localSessionExpiry, globalSessions }: ServingStatus): string {
  const local =
    localSessionExpiry === null ? '' : `Local Session ${sets(localSessionExpiry, toHex)}`;
  if (sessionExpiry !== null) {
    const name = localSessionExpiry === null ? 'Session' : 'Global Session';
    return `${local}${name} ${sets(sessionExpiry, toHex)}`;
  }
  const known = [...globalSessions].sort((a, b) => compareInt64(a.id, b.id));
  const lines = known.map(({ id, timeoutMs }) => `${toHex(id)}\t${timeoutMs}ms\n`);
  return `${local}Global Sessions(${known.length}):\n${lines.join('')}`;
}

function sets<T>(buckets: readonly ExpiryBucket<T>[], show: (member: T) => string): string {
  const memberCount = buckets.reduce((count, bucket) => count + bucket.members.length, 0);
  const groups = buckets.map(({ expiresAtMs, members }) =>
    group(`${members.length} expire at ${javaDate(expiresAtMs)}:`, members, show),
  );
  return `Sets (${buckets.length})/(${memberCount}):\n${groups.join('')}`;
}

function ephemerals(owners: ServingStatus['ephemerals']): string {
  const groups = Array.from(owners, ({ session, paths }) =>
    group(`${toHex(session)}:`, paths, escapeUnprintable),
  );
  return `Sessions with Ephemerals (${groups.length}):\n${groups.join('')}`;
}

/** Returns a line, and an indented line for each member. */
function group<T>(head: string, members: Iterable<T>, show: (member: T) => string): string {
  return `${head}\n${Array.from(members, (member) => `\t${show(member)}\n`).join('')}`;
}

function connection(status: ConnectionStatus): string {
  const remote = javaSocketAddress(status.remoteAddress, status.remotePort);
  return `ip: ${remote} sessionId: ${toHex(status.session?.id ?? INT64_ZERO)}`;
}

/**
 * Renders `mntr`: one line for each value, for monitoring. The order of the lines has no meaning.
 */
function mntrWord(status: ServingStatus, names: ShownNames): string {
  const lines = [`zk_version\t${status.version}\n`, `zk_server_state\t${status.mode}\n`];
  const { member } = status;
  if (member !== null) lines.push(`zk_peer_state\t${member.peerState}\n`);
  if (member !== null && member.observerMasterId !== null) {
    lines.push(`zk_observer_master_id\t${member.observerMasterId}\n`);
  }
  const keys = new Set<string>();
  status.metrics.dump((name, value, kind) => {
    let key = plainKey(name);
    // The name of a znode can equal the escaped name of another znode.
    while (keys.has(key)) key = `_${key}`;
    keys.add(key);
    lines.push(`zk_${key}\t${kind === 'double' ? javaDouble(value) : value}\n`);
  }, names);
  return lines.join('');
}

/**
 * Returns the name of a metric as one word that collectors accept: letters, digits and `_`, and
 * after the first character also `.` and `-`. Other characters become `_` and their hexadecimal
 * code.
 *
 * deviates: Apache's server copies the names of znodes as they are. Telegraf then reports nothing.
 */
function plainKey(name: string): string {
  return name.replace(/^\W|[^\w.-]/g, (character) => `_${character.charCodeAt(0).toString(16)}`);
}

/** Renders `hash`: digests of the tree at zxids divisible by 128, for comparing two servers. */
function hashWord(status: ServingStatus): string {
  const lines: string[] = [];
  for (const { zxid, digest } of status.digests) {
    lines.push(`${int64ToHex(zxid)}: ${int64ToDecimal(digest)}\n`);
  }
  return lines.join('');
}

/** Renders `wchs`: the number of watches. */
function wchsWord(watches: WatchStatus): string {
  return (
    `${watches.connectionCount} connections watching ${watches.pathCount} paths\n` +
    `Total watches:${watches.totalCount}\n`
  );
}

/**
 * Renders `wchc`: the watched paths of each session. Its length grows with the number of watches.
 */
function wchcWord(watches: WatchStatus): string {
  if (watches.listProblem !== undefined) return `${watches.listProblem}\n`;
  const groups = Array.from(watches.bySession, ({ session, paths }) =>
    group(toHex(session), paths, escapeUnprintable),
  );
  return `${groups.join('')}\n`;
}

/**
 * Renders `wchp`: the watching sessions of each path. Its length grows with the number of watches.
 */
function wchpWord(watches: WatchStatus): string {
  if (watches.listProblem !== undefined) return `${watches.listProblem}\n`;
  const groups = Array.from(watches.byPath, ({ path, sessions }) =>
    group(escapeUnprintable(path), sessions, toHex),
  );
  return `${groups.join('')}\n`;
}

/** Renders `stat`: `srvr` with a line for each connection, if the reader may see them. */
function statWord(status: ServingStatus, names: ShownNames): string {
  const shown = names.clients ? status.connections : [];
  const clients = shown.map((connection) => `${connectionLine(connection, '')}\n`);
  return `${head(status)}Clients:\n${clients.join('')}\n${body(status)}`;
}

/** Renders `cons`: a line for each connection with all its details. */
function consWord(status: ServingStatus): string {
  const lines = status.connections.map(
    (connection) =>
      `${connectionLine(connection, connection.session === null ? '' : sessionPart(connection.session))}\n`,
  );
  return `${lines.join('')}\n`;
}

function head(status: ServingStatus): string {
  const version = `Zookeeper version: ${status.version}\n`;
  return status.mode === 'read-only'
    ? `${version}READ-ONLY mode; serving only read-only clients\n`
    : version;
}

/** Renders the traffic and state of the server, for `srvr` and `stat`. */
function body(status: ServingStatus): string {
  const { stats, member } = status;
  const { latencyMs } = stats;
  const min = Math.floor(latencyMs.min);
  const max = Math.floor(latencyMs.max);
  const lines = [
    `Latency min/avg/max: ${min}/${javaDouble(latencyMs.average)}/${max}`,
    `Received: ${stats.packetsReceived}`,
    `Sent: ${stats.packetsSent}`,
    `Connections: ${status.connections.length}`,
    `Outstanding: ${status.outstandingRequestCount}`,
    `Zxid: 0x${int64ToHex(status.lastProcessedZxid)}`,
    `Mode: ${status.mode}`,
    `Node count: ${status.nodeCount}`,
  ];
  if (member !== null && member.proposals !== null) {
    const { lastBytes, minBytes, maxBytes } = member.proposals;
    lines.push(`Proposal sizes last/min/max: ${lastBytes}/${minBytes}/${maxBytes}`);
  }
  if (status.stall !== null) lines.push(`Stalled: ${status.stall}`);
  if (status.restoreWaitSeconds > 0) {
    lines.push(`Restored: ${restoreWaitText(status.restoreWaitSeconds)}`);
  }
  if (status.isDraining) lines.push('Draining: clients are moved to other servers');
  // `Mode:` shows a read-only server, whose reply remains that of Apache's server.
  const causes = status.refusalCauses.filter((cause) => cause !== 'readOnly');
  if (causes.length > 0) lines.push(`Refusal causes: ${causes.join(', ')}`);
  if (status.unappliedConfig !== null) lines.push(...unappliedLines(status.unappliedConfig));
  return `${lines.join('\n')}\n`;
}

function connectionLine(connection: ConnectionStatus, session: string): string {
  const remote = javaSocketAddress(connection.remoteAddress, connection.remotePort);
  const traffic =
    `queued=${connection.outstandingRequestCount},recved=${connection.packetsReceived}` +
    `,sent=${connection.packetsSent}`;
  return ` ${remote}[${connection.interestOps.toString(16)}](${traffic}${session})`;
}

function sessionPart(session: ConnectionSessionStatus): string {
  const cxid = session.lastCxid === null ? '' : `,lcxid=0x${session.lastCxid.toString(16)}`;
  return (
    `,sid=0x${int64ToHex(session.id)},lop=${session.lastOperation}` +
    `,est=${Math.floor(session.establishedAtMs)},to=${session.timeoutMs}${cxid}` +
    `,lzxid=0x${int64ToHex(session.lastZxid)},lresp=${Math.floor(session.lastResponseAtMs)}` +
    `,llat=${Math.floor(session.lastLatencyMs)},minlat=${Math.floor(session.minLatencyMs)}` +
    `,avglat=${Math.floor(session.avgLatencyMs)},maxlat=${Math.floor(session.maxLatencyMs)}`
  );
}
