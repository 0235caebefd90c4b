import { isDeepStrictEqual } from 'node:util';
import type { Int64 } from 'jute-ts';
import type { EnsembleConfig } from '../../../config/config-type.ts';
import { type Lineage, parseLineage } from '../../../election/membership/lineage.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import {
  type ServerId,
  serverIdFromInt64,
  toServerId,
} from '../../../election/membership/server-id.ts';
import type { ServerLine } from '../../../election/membership/server-line.ts';
import {
  type ElectionProbeResult,
  probeElectionPort,
} from '../../../election/vote/election-probe.ts';
import { parseNotifiedConfig } from '../../../election/vote/notified-config.ts';
import { runsWithoutServing } from '../../../health/srvr-answer.ts';
import { POSITION } from '../../../protocol/admin-words.ts';
import { formatEndpoint } from '../../../protocol/election-handshake.ts';
import type { Notification } from '../../../protocol/notification.ts';
import { parsePosition } from '../../../protocol/word-replies.ts';
import {
  isIntact,
  type PeerReport,
  parseReport,
} from '../../../server/replica/role/joining/peer-report.ts';
import type { ClientEndpoint, DiskPorts, ElectionNetworks } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';

/** The end of a history. */
export type Position = { readonly epoch: number; readonly zxid: Int64 };

/** What a server without a leader has told, or why it has told nothing. */
export type Answer = {
  /** Null for a server that the operator has named by its address. */
  readonly id: ServerId | null;
  readonly place: string;
  /** Null if it runs. */
  readonly absence: 'NO_ANSWER' | 'DECLARED_LOST' | null;
  /** End of its own history; null if it does not tell. */
  readonly position: Position | null;
  /** Whether `position` is known to be its present one; otherwise it has at least that. */
  readonly isExact: boolean;
  /** History of the candidate that it votes for; null if there is none. */
  readonly vote: Position | null;
  readonly lineage: Lineage | null;
  /** Its committed members; null if it does not tell. */
  readonly members: QuorumConfig | null;
  /** Whether it has `declaredSize` and no members, so that it may lack what it has acknowledged. */
  readonly mayHaveLost?: boolean;
  /** What it has found at its start, if it has yet to catch up. */
  readonly damage?: PeerReport['damage'];
};

export type Question = {
  /** Line of the server on this machine. */
  readonly own: ServerLine;
  /** Settings of TLS and SASL, with the users of the JAAS file. */
  readonly ensemble: EnsembleConfig;
  /** All known configurations of the ensemble. */
  readonly configs: readonly QuorumConfig[];
  /** Servers that the operator has declared lost, which are not asked. */
  readonly lost: ReadonlySet<ServerId>;
};

const UNTOLD = {
  position: null,
  isExact: false,
  vote: null,
  lineage: null,
  members: null,
} as const;
const NEEDS_NO_RECOVERY =
  'the ensemble has a quorum, and needs no recovery; start the other servers, or use okapi member replace';

/**
 * Asks the other members at the ports that their server lines name, and then the members that only
 * their replies name.
 *
 * @throws CommandError if one has a leader, or runs and does not tell whether it has
 */
export async function askMembers(question: Question, ports: DiskPorts): Promise<readonly Answer[]> {
  const networks = await ports.machine.electionNetworks(question.ensemble, ports.log);
  const asked = new Set<string>();
  const answers: Answer[] = [];
  // With `declaredSize`, servers that none of the survivors knows as members can have a leader.
  const possible = question.ensemble.declared?.lines ?? [];
  for (let configs = question.configs.concat(possible); configs.length > 0;) {
    const lines = configs
      .flatMap(({ servers }) => [...servers.values()])
      .filter(({ id, addresses }) => {
        const key = `${id} ${addresses.map(({ host, electionPort }) => `${host}:${electionPort}`)}`;
        return !asked.has(key) && asked.add(key);
      })
      // Another machine can have replaced this one, with the same id.
      .filter(
        (line) =>
          !isDeepStrictEqual(line.addresses, question.own.addresses) || line.id !== question.own.id,
      );
    const results = await Promise.allSettled(
      lines.map((line) => askMember(line, question, { ...ports, networks })),
    );
    const found = results.map((result) => {
      if (result.status === 'rejected') throw result.reason;
      return result.value;
    });
    answers.push(...found);
    configs = found.flatMap(({ members }) => members ?? []);
  }
  const known = [...question.configs, ...answers.flatMap(({ members }) => members ?? [])];
  // A server that has moved has replied at one of its addresses.
  const isMissed = ({ id }: Answer): boolean =>
    known.some(({ servers }) => id !== null && servers.has(id)) &&
    !answers.some((it) => it.id === id && !it.absence);
  return answers.filter((it) => it.absence === null || isMissed(it));
}

async function askMember(
  line: ServerLine,
  { ensemble, lost }: Question,
  ports: DiskPorts & { readonly networks: ElectionNetworks },
): Promise<Answer> {
  const id = toServerId(line.id);
  const { host, electionPort } = line.addresses[0]!;
  const client = line.client && { host: line.client.host ?? host, port: line.client.port };
  const electionPlace = formatEndpoint({ host, port: electionPort });
  const place = client === null ? electionPlace : formatEndpoint(client);
  if (lost.has(id)) return { ...UNTOLD, id, place, absence: 'DECLARED_LOST' };
  const result = await probeLine(line, ensemble, ports);
  if (result.kind === 'silent') {
    throw new CommandError(
      `cannot tell whether server ${id} has a leader: ${electionPlace} accepts connections, and does not reply (${result.reason}); check the settings of TLS and SASL between servers, or stop that server; if it is permanently gone, add --lost ${id}`,
    );
  }
  const told = result.kind === 'answered' ? answerIn(result.notification, id, place) : null;
  if (told?.isExact === true || client === null) {
    return told ?? { ...UNTOLD, id, place, absence: 'NO_ANSWER' };
  }
  const other = await askClientPort({ ...client, tls: null }, ports);
  if (told === null) return { ...other, id, isExact: false };
  return other.position === null ? told : { ...told, position: other.position, isExact: true };
}

/** Asks all addresses of a server. Returns the result that tells most. */
async function probeLine(
  { addresses }: ServerLine,
  { electionConnectTimeoutMs: timeoutMs, tls }: EnsembleConfig,
  { networks, clock }: DiskPorts & { readonly networks: ElectionNetworks },
): Promise<ElectionProbeResult> {
  const results = await Promise.all(
    addresses.map(async ({ host, electionPort: port }): Promise<ElectionProbeResult> => {
      const options = { endpoint: { host, port }, timeoutMs, nonce: networks.newNonce() };
      const result = await probeElectionPort(options, { network: networks.secured, clock });
      if (result.kind !== 'unreachable' || tls === null) return result;
      // If only the handshake of TLS has failed, a server runs there.
      const plain = await probeElectionPort(options, { network: networks.plain, clock });
      return plain.kind === 'silent' ? { kind: 'silent', reason: result.reason } : plain;
    }),
  );
  const first = (kind: ElectionProbeResult['kind']): ElectionProbeResult | undefined =>
    results.find((it) => it.kind === kind);
  return first('answered') ?? first('silent') ?? results[0]!;
}

/** @throws CommandError if the server has a leader */
function answerIn(body: Notification, id: ServerId, place: string): Answer {
  const candidate = serverIdFromInt64(body.leader);
  const lineage = parseLineage(body.lineage ?? '');
  if (body.state !== 'LOOKING') {
    const role = body.state === 'LEADING' ? 'leads' : `follows server ${candidate}`;
    const ifEmpty =
      lineage?.hasZnodes === false
        ? '; it has no znodes: if its servers have lost their data, stop them and run the command again'
        : '';
    throw new CommandError(`server ${id}, ${place}, ${role}: ${NEEDS_NO_RECOVERY}${ifEmpty}`);
  }
  const report = parseReport(id, body);
  if (report?.position && (report.hasDeclaredSize || !isIntact(report))) {
    const { damage } = report;
    const reached = { epoch: report.position.peerEpoch.lo, zxid: report.position.zxid };
    const position = damage?.needsQuorum ? null : reached;
    const members = report.members?.committed ?? null;
    const told = { position, isExact: true, vote: null, lineage, members };
    return { id, place, absence: null, ...told, mayHaveLost: members === null, damage };
  }
  const vote = candidate === undefined ? null : { epoch: body.peerEpoch.lo, zxid: body.zxid };
  const position = candidate === id ? vote : null;
  // Apache's server replies with the result of its last election, if it has had one.
  const isExact = position !== null && lineage !== null;
  const members = parseNotifiedConfig(body.config ?? '');
  return { id, place, absence: null, position, isExact, vote, lineage, members };
}

/**
 * Asks a server at an address for clients, which a server line or the operator has named.
 *
 * @throws CommandError if it serves, because there is a quorum then, or loads its data
 */
export async function askClientPort(
  address: ClientEndpoint & { readonly host: string },
  { machine }: DiskPorts,
): Promise<Answer> {
  const place = formatEndpoint(address);
  const answer = await machine.askServer(address);
  const mode = answer.kind === 'serving' ? answer.facts.role : null;
  if (mode !== null && mode !== 'read-only' && mode !== 'standalone') {
    throw new CommandError(`${place} serves as ${mode}: ${NEEDS_NO_RECOVERY}`);
  }
  if (answer.kind === 'loading') {
    throw new CommandError(`${place} loads its data; run the command again when it has finished`);
  }
  const runs = runsWithoutServing(answer) || mode === 'read-only';
  if (!runs) return { ...UNTOLD, id: null, place, absence: 'NO_ANSWER' };
  const position = parsePosition((await machine.askWord(address, POSITION)) ?? '');
  return { ...UNTOLD, id: null, place, absence: null, position };
}
