import { toServerId } from '../election/membership/server-id.ts';
import { bracketed, type ServerLine } from '../election/membership/server-line.ts';
import { isUndecodable, NOT_UTF8 } from '../lib/decode-text.ts';
import { equalInt64, INT64_ZERO } from '../protocol/int64.ts';
import { type ConfigWarning, Findings, type SourceLocation } from './config-error.ts';
import type { Config } from './config-type.ts';
import { withSecurePort } from './secure-port.ts';

/** Client port of a Config while only `myid` can select it from the server lines. */
export const UNKNOWN_PORT = -1;

/** With extended types, the highest byte of a session id must not be 0xff (EphemeralType). */
const MAX_ID_WITH_EXTENDED_TYPES = 254;

/**
 * Adds the content of `dataDir/myid` to a configuration, and with it the client port of that server
 * line; null if there is no such file. A standalone server does not need it, and ignores one
 * without a number.
 *
 * Throws a ConfigError if a member of an ensemble has no number, or one without a server line, or
 * if that line contradicts `clientPort` or `clientPortAddress`.
 */
export function withMyid(given: Config, text: string | null): Config {
  const config = withJoiningLines(given, Number(firstLineOf(text ?? '')));
  const findings = new Findings();
  const place = placeOfMyid(config);
  if (config.ensemble === null && (text === null || !isId(firstLineOf(text)))) return config;
  if (text === null) {
    const remedy = `write into it which server line is this server’s: ${idsOf(config)}`;
    findings.error('MISSING_KEY', place, 'myid', `there is no such file; ${remedy}`);
    findings.throwIfAny();
  }
  const serverId = readId(text ?? '', place, findings);
  if (config.ensemble !== null) checkMember(config, serverId, place, findings);
  const line = lineOf(config, serverId);
  const client = line?.client ?? null;
  const secured = withSecurePort(config, line, findings);
  const isUnknown = config.clientPort === UNKNOWN_PORT;
  // If zoo.cfg is older than the members, reconfig may have changed the port since.
  const isCurrent = (config.ensemble?.overridden ?? null) === null;
  const address = config.ensemble === null ? null : config.clientPortAddress;
  const inFile = { source: config.file, line: null };
  if (client === null && isUnknown && secured.secureClient === null) {
    const message = `clientPort is missing, and server.${serverId} has no client port; add clientPort=2181`;
    findings.error('MISSING_KEY', inFile, 'clientPort', message);
  } else if (client !== null && isCurrent && !isUnknown && client.port !== config.clientPort) {
    const message = `clientPort=${config.clientPort} but server.${serverId} says ${client.port}; make them equal`;
    findings.error('CONFLICT', inFile, 'clientPort', message);
  } else if (client?.host === null && isCurrent && config.reconfigEnabled && address !== null) {
    // With the first leader the line replaces the key, which would open the port on all addresses.
    // Apache's server does not start either (QuorumPeerConfig.setupClientPort).
    const own = `${bracketed(address)}:${client.port}`;
    const message = `clientPortAddress=${address} but server.${serverId} says all addresses, which counts with reconfigEnabled=true; end that line with ;${own} on every server, or remove clientPortAddress`;
    findings.error('CONFLICT', inFile, 'clientPortAddress', message);
  }
  findings.throwIfAny();
  return {
    ...secured,
    serverId,
    clientPort: client?.port ?? config.clientPort,
    clientPortAddress: client?.host ?? config.clientPortAddress,
  };
}

/**
 * Lets a server that is not among its stored members start, if its zoo.cfg has the lines of their
 * voters and its own. The stored members count like a pending change, so that no leader is elected
 * without a quorum of them.
 */
function withJoiningLines(config: Config, serverId: number): Config {
  const { ensemble, reconfigEnabled } = config;
  const quorum = ensemble?.overridden?.quorum ?? null;
  if (ensemble === null || quorum === null || !reconfigEnabled) return config;
  const isJoining =
    lineOf(config, serverId) === undefined &&
    equalInt64(quorum.version, INT64_ZERO) &&
    [toServerId(serverId), ...ensemble.quorum.voters].every((id) => quorum.servers.has(id));
  if (!isJoining) return config;
  const servers = [...quorum.servers.values()];
  return { ...config, servers, ensemble: { ...ensemble, quorum, proposed: ensemble.quorum } };
}

/**
 * Returns the warnings about a configuration and its `myid`.
 *
 * @param myid content of the file; null if there is none
 */
export function warningsOfMember(config: Config, myid: string | null): readonly ConfigWarning[] {
  const { file, peerType, servers, serverId, ensemble } = config;
  const findings = new Findings();
  // Apache ZooKeeper uses -1 for a server without a number.
  if (ensemble === null && myid !== null && !/^-?\d+$/.test(firstLineOf(myid))) {
    const text = `${describe(firstLineOf(myid))}, and a standalone server does without; remove the file, or write a number`;
    findings.warn('UNKNOWN_KEY', placeOfMyid(config), 'myid', text);
  }
  if (ensemble?.overridden?.quorum === ensemble?.quorum && ensemble !== null) {
    const text = `server ${serverId} is not among the members that it has last learned, and has no vote; add it with okapi member add, or stop it`;
    findings.warn('STORED_MEMBERS', placeOfMyid(config), 'myid', text);
  }
  warnOfOtherPrincipal(config, findings);
  const role = servers.find(({ id }) => id === serverId)?.role;
  if (peerType === null || role === undefined || role === peerType) return findings.warnings;
  const text = `peerType=${peerType} but server.${serverId} is a line of ${role === 'observer' ? 'an observer' : 'a participant'}, which counts; remove peerType, or change the line on every server`;
  findings.warn('OVERRIDDEN_PROPERTY', { source: file, line: null }, 'peerType', text);
  return findings.warnings;
}

/** Finds a JAAS file and keytab that were copied from another member. */
function warnOfOtherPrincipal(config: Config, findings: Findings): void {
  const { ensemble, serverId, sasl } = config;
  const kerberos = ensemble?.sasl?.kerberos;
  const components = kerberos?.server?.principal?.components;
  if (!components || kerberos.canonicalizesHosts || !kerberos.servicePrincipal.includes('_HOST')) {
    return;
  }
  const owners = [...ensemble!.quorum.servers]
    .filter(([, it]) => it.addresses.some(({ host }) => host.toLowerCase() === components[1]))
    .map(([id]): number => id);
  if (owners.length === 0 || owners.includes(serverId!)) return;
  const text = `${components.join('/')} is the principal of server ${owners[0]}, but this is server ${serverId}, so the others will refuse it; use the principal and keytab of this host, or correct myid`;
  findings.warn('AS_APACHE', { source: sasl.jaas!.path, line: null }, 'myid', text);
}

/** Throws a ConfigError if the first line is not a number. */
function readId(text: string, place: SourceLocation, findings: Findings): number {
  const firstLine = firstLineOf(text);
  if (!isId(firstLine)) {
    const remedy = 'write this server’s number from its server line, 1 to 255';
    findings.error('BAD_VALUE', place, 'myid', `${describe(firstLine)}; ${remedy}`);
    findings.throwIfAny();
  }
  return Number(firstLine);
}

/** Throws a ConfigError if this is not the id of a member. */
function checkMember(
  config: Config,
  serverId: number,
  place: SourceLocation,
  findings: Findings,
): void {
  const isMissing = lineOf(config, serverId) === undefined;
  const { quorum, hasServerLinesInFile, overridden } = config.ensemble!;
  if (isMissing && overridden !== null) {
    const text = `server ${serverId} is not among the members that it has last learned (${idsOf(config)}), so it was removed; leave it stopped, or add it again with okapi member add and an empty dataDir`;
    findings.error('CONFLICT', place, 'myid', text);
  } else if (isMissing && !hasServerLinesInFile && !equalInt64(quorum.version, INT64_ZERO)) {
    const text = `reconfig has removed server ${serverId} from the ensemble; to add it again, replace dynamicConfigFile in zoo.cfg by the lines of the members and server.${serverId}, start the server, and send a reconfig`;
    findings.error('CONFLICT', place, 'myid', text);
  } else if (isMissing) {
    const text = `there is no line server.${serverId}; write which one is this server’s (${idsOf(config)}), or add it on every server`;
    findings.error('CONFLICT', place, 'myid', text);
  } else if (config.extendedTypesEnabled && serverId > MAX_ID_WITH_EXTENDED_TYPES) {
    const text = `${serverId} is too large with extendedTypesEnabled=true; take a number up to ${MAX_ID_WITH_EXTENDED_TYPES}, here and in the server line`;
    findings.error('CONFLICT', place, 'myid', text);
  }
  findings.throwIfAny();
}

/**
 * Returns the line of a server. A change that is not known to be committed can have added it, and
 * may need its vote.
 */
function lineOf({ servers, ensemble }: Config, serverId: number): ServerLine | undefined {
  const own = servers.find(({ id }) => id === serverId);
  return own ?? ensemble?.proposed?.servers.get(toServerId(serverId));
}

function placeOfMyid({ dataDir }: Config): SourceLocation {
  return { source: `${dataDir}/myid`, line: null };
}

function firstLineOf(text: string): string {
  return text.split(/\r\n|\r|\n/, 1)[0]!.trim();
}

function isId(text: string): boolean {
  return /^\d{1,15}$/.test(text);
}

function describe(firstLine: string): string {
  if (isUndecodable(firstLine)) return NOT_UTF8;
  return firstLine === '' ? 'is empty' : `${JSON.stringify(firstLine)} is not a number`;
}

function idsOf({ servers }: Config): string {
  return servers.map(({ id }) => id).join(', ');
}
